import { describe, expect, test } from 'vitest'
import { defineChannels } from '../../../server/backend/index.ts'
import { startApplication, tokenRequest } from '../../support/application/declared.ts'
import { connectBrowser } from '../../support/client/browser-client.ts'

const yes = () => true

const CALLS = {
  recheckChannel: (backend, name, options) => backend.recheckChannel(name, options),
  removeMember: (backend, channel, options) =>
    backend.removeMember({ channel, user: 'ann', ...options }),
  mute: (backend, name, options) => backend.mute(name, 'ann', options),
  closeChannel: (backend, name, options) => backend.closeChannel(name, options),
}

/** Ann uses `tag:cats` on one page. Her token for another name is not in use. */
async function start(name) {
  const channels = defineChannels({ 'tag:{name}': { subscribe: yes, publish: yes } })
  const { respcast, origin, route, page } = await startApplication(channels)
  const { client } = page('ann')
  await client.subscribe('tag:cats').ready
  const token = await (await route(tokenRequest([name]))).text()
  async function oldTokenPublishes() {
    const other = connectBrowser(`${origin}/respcast/ws`, { token })
    await other.connect()
    return other
      .publish(name, 'x')
      .then(yes, () => false)
      .finally(() => other.close())
  }
  return { respcast, client, oldTokenPublishes }
}

describe.each(Object.keys(CALLS))('%s', (method) => {
  test.each(['tag:c*', 'tag:cat?', 'tag:[c]ats'])('takes %s literally', async (name) => {
    const { respcast, client, oldTokenPublishes } = await start(name)
    await CALLS[method](respcast, name)
    expect([await oldTokenPublishes(), await client.publish('tag:cats', 1)]).toEqual([false, 1])
  })

  test('rejects tag:*, but revokes that very name', async () => {
    const { respcast, client, oldTokenPublishes } = await start('tag:*')
    const error = { code: 'BADREQUEST', argument: 'channel' }
    await expect(CALLS[method](respcast, 'tag:*', { dryRun: true })).rejects.toMatchObject(error)
    expect((await respcast.revocations()).revocations).toEqual([])
    await expect(CALLS[method](respcast, 'tag:*')).rejects.toMatchObject(error)
    expect([await oldTokenPublishes(), await client.publish('tag:cats', 1)]).toEqual([false, 1])
  })

  test('takes a pattern on request, and still rejects an undeclared one', async () => {
    const { respcast } = await start('tag:dogs')
    await expect(CALLS[method](respcast, 't*')).rejects.toMatchObject({ argument: 'channel' })
    expect(await CALLS[method](respcast, 'tag:c*', { pattern: true })).toMatchObject({
      sessions: 1,
    })
  })
})
