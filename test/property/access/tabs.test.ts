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
  ['hangs', () => undefined],
  ['is closed', ({ client }) => client.close()],
])('a tab that %s during its request holds up no other', async (_name, act) => {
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
  await pass(0.5)
  expect(view.status).toBe('live')
})

test("a tab does not inherit another's denial of a publish", async () => {
  const { world, pages } = await start()
  world.forbidden.add('ann form:1')
  await expect(finished(pages[0].client.publish('form:1', 1))).rejects.toThrow('NOPERM')
  world.forbidden.clear()
  expect(await finished(pages[1].client.publish('form:1', 1))).toBe(0)
})

test("one tab's denied channels leave room for another's, which can all be given up at once", async () => {
  const { world, pages } = await start()
  const open = (page, template, length) =>
    Array.from({ length }, (_, at) => page.open(`${template}:n${at}`).statuses)
  for (let at = 0; at < 200; at++) world.forbidden.add(`ann order:n${at}`)
  open(pages[0], 'order', 200)
  await pass(10)
  const histories = open(pages[1], 'doc', 150)
  await pass(10)
  const { length } = world.tokens
  await pass(60)
  expect([new Set(histories.map(String)), world.tokens.length]).toEqual([new Set(['live']), length])
  pages[1].client.close()
  await pass(1)
  expect([...world.core.clients.all()].map(({ subscriptions }) => subscriptions.total)).toEqual([4])
})
