/** Messages that an application may have stored, and that pages do not get. */
import { describe, expect, onTestFinished, test, vi } from 'vitest'
import { defineChannels } from '../../../server/backend/index.ts'
import { startApplication } from '../../support/application/declared.ts'
import { connectPages, PAGE_TRANSPORTS } from '../../support/client/fallback-client.ts'

const yes = () => true
const channels = defineChannels({
  'plain:{id}': { subscribe: yes, publish: yes },
  'kept:{id}': { history: true, subscribe: yes, publish: yes },
})

describe.each(PAGE_TRANSPORTS)('over %s', (transport) => {
  /** A page that has loaded one channel. */
  async function start(channel, directives) {
    const application = await startApplication(channels, { directives })
    const token = await application.respcast.token('ann', { channels: ['*'] })
    const tabs = connectPages(transport, `${application.origin}/respcast`, {
      token,
      appDefaults: true,
    })
    onTestFinished(() => tabs.forEach((tab) => tab.close()))
    const onChange = vi.fn<() => void>()
    tabs[0].subscribe(channel, { onChange })
    await expect.poll(() => onChange).toHaveBeenCalledTimes(1)
    return { ...application, onChange }
  }

  test('a message over ws-max-message-out runs onChange', async () => {
    const { respcast, onChange } = await start('plain:1', { 'ws-max-message-out': '1kb' })
    await respcast.publish('plain:1', 'x'.repeat(2_000))
    await expect.poll(() => onChange).toHaveBeenCalledTimes(2)
  })

  test.each(['plain:1', 'kept:1'])('a late hook on %s runs onChange', async (channel) => {
    const { respcast, page, onChange } = await start(channel, { 'publish-hook-timeout': 100 })
    const stored = Promise.withResolvers()
    respcast.onPublish('*', () => stored.promise)
    const { client } = page('bob')
    await client.subscribe(channel).ready
    await expect(client.publish(channel, 1, { retry: false })).rejects.toThrow('TRYAGAIN')
    stored.resolve()
    await expect.poll(() => onChange).toHaveBeenCalledTimes(2)
  })
})
