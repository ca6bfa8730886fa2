// Tabs that share a connection, and so its token.

import { expect, test } from 'vitest'
import { finished, pass, sleep, World } from './world.ts'

/** Five tabs with a channel each, and no request so far in `world.tokens`. */
async function start(options) {
  const world = new World(options)
  const pages = []
  for (let at = 0; at < 5; at++) {
    pages.push(world.page('ann', { share: 'tabs' }))
    pages[at].open(`doc:${at}`)
    await pass(1)
  }
  Object.assign(world, { tokens: [], calls: [] })
  const views = () => pages.flatMap((page) => [...page.views.values()])
  return { world, pages, views, statuses: () => new Set(views().map(({ status }) => status)) }
}

test.each([
  ['a dropped socket', 0, ({ world }) => world.cut()],
  ['a recheck', 1, ({ world }) => finished(world.hosts[0].recheck('ann'))],
  ['a recheck of a channel', 1, ({ world }) => finished(world.hosts[0].recheckChannel('doc:1'))],
  [
    'a new channel in each tab',
    1,
    ({ pages }) => pages.map((page, at) => page.open(`order:${at}`)),
  ],
])('after %s, all tabs are live with %i token requests', async (_name, count, act) => {
  for (const seed of [1, 2, 3]) {
    const tabs = await start({ seed, directives: { 'ws-revocation': 'unsubscribe' } })
    await act(tabs)
    await pass(5)
    expect([tabs.statuses(), tabs.world.tokens.length]).toEqual([new Set(['live']), count])
    expect(tabs.views().flatMap(({ statuses }) => statuses)).not.toContain('denied')
    await tabs.world.end()
  }
})

test("a tab's token keeps the channels that the others publish to, or are denied", async () => {
  const { world, pages } = await start()
  world.forbidden.add('ann order:0').add('ann order:1')
  const denied = [0, 1].map((at) => pages[at].open(`order:${at}`))
  for (const at of [0, 1, 0, 1]) await finished(pages[at].client.publish(`form:${at}`, 1))
  await pass(60)
  expect([new Set(world.calls).size, world.calls.length]).toEqual([4, 4])
  world.forbidden.clear()
  await finished(pages[4].client.refreshToken())
  await pass(1)
  expect(denied.map(({ statuses }) => statuses.join())).toEqual(['denied,live', 'denied,live'])
})

test.each([
  ['hangs', 6, () => undefined],
  ['is closed', 1, ({ client }) => client.close()],
])('a tab that %s during its request holds up no other for %i s', async (_name, seconds, act) => {
  const { world } = await start()
  const hanging = world.page('ann', {
    share: 'tabs',
    authorize: ({ reason, channels }) =>
      reason === 'initial'
        ? world.post('ann', { channels }).then(({ text }) => text)
        : sleep(20_000),
  })
  hanging.client.on('error', () => undefined)
  await pass(1)
  hanging.open('order:1')
  await pass(1)
  const view = world.page('ann', { share: 'tabs' }).open('order:2')
  act(hanging)
  await pass(seconds)
  expect(view.status).toBe('live')
})
