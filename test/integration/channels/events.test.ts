import { expect, onTestFinished, test, vi } from 'vitest'
import { z } from 'zod'
import { createBackend, defineChannels, payload } from '../../../server/backend/index.ts'
import { publishStore } from '../../../web/bindings/store/index.ts'
import { printedLines, startApplication, tokenRequest } from '../../support/application/declared.ts'
import { connectPages, PAGE_TRANSPORTS } from '../../support/client/fallback-client.ts'

const open = { subscribe: () => true, publish: () => true }
const toCents = vi.fn<(value: number) => number>((value) => value * 100)
const Price = z.object({ price: z.number().transform(toCents) })
const Dated = z.object({ at: z.date() })
const Broken = z.number().refine(() => Promise.reject(new Error('no database')))
const events = { moved: z.number(), priced: Price, cleared: payload(), broken: Broken }
const channels = defineChannels({
  'board:{id}': { events, history: true, ...open },
  'public:{id}': { events, history: { count: 0 }, guests: true, ...open },
  'plain:{id}': { events, ...open },
  'anonymous:{id}': { events, history: { sender: false }, ...open },
  'open:{id}': open,
  'scene:{id}': { bytes: true, history: true, ...open },
  'inbox:{id}': { encoded: true, subscribe: (user, { id }) => id === `google:${user} 1` },
  price: { schema: Price, ...open },
  dated: { schema: Dated, ...open },
  broken: { schema: Broken, ...open },
})

/** Collects the events `moved`. */
async function listen(client, names) {
  const seen = []
  await client.subscribe(names, { on: { moved: (data) => seen.push(data) } }).ready
  return seen
}
const kept = async (respcast, name) =>
  (await respcast.history(name, { order: 'asc' })).messages.map((each) => JSON.parse(each.payload))

test.each(['board:1', 'plain:1'])(
  'only the tab that caused an event on %s skips it',
  async (name) => {
    const { respcast, page } = await startApplication(channels)
    const tabs = [page(), page(), page('bob')].map(({ client }) => client)
    const except = tabs[0].socketId
    const seen = await Promise.all(tabs.map((tab) => listen(tab, name)))
    await respcast.emit(name, 'moved', 1, { except })
    await tabs[0].emit(name, 'moved', 2)
    await respcast.raw.publish(name, JSON.stringify({ event: 'moved', data: 3, socket: except }))
    await respcast.emit(name, 'moved', 4, { except: 'x'.repeat(10_000) })
    await expect.poll(() => seen).toEqual([[4], [1, 2, 3, 4], [1, 2, 3, 4]])
  },
)

test.each(PAGE_TRANSPORTS)(
  'over %s, a member cannot hide an event from a tab where no sender is recorded',
  async (transport) => {
    const { respcast, origin, route, page } = await startApplication(channels)
    const names = ['plain:1', 'anonymous:1', 'open:1']
    const token = await (await route(tokenRequest(names))).text()
    const tabs = connectPages(transport, `${origin}/respcast`, { token, appDefaults: true })
    onTestFinished(() => tabs.forEach((tab) => tab.close()))
    const { client: member } = page('bob')
    const bearer = await respcast.token('bob', { channels: names })
    for (const name of names) {
      const seen = await Promise.all(tabs.map((tab) => listen(tab, name)))
      const copies = []
      await member.subscribe(name, (message) => copies.push(message.text())).ready
      await tabs[0].emit(name, 'moved', 1)
      await respcast.emit(name, 'moved', 2, { except: tabs[0].socketId })
      const marked = (data) => ({ event: 'moved', data, socket: tabs[0].socketId })
      await expect.poll(() => copies).toEqual([1, 2].map((data) => JSON.stringify(marked(data))))
      await member.publish(name, marked(3))
      await member.publish(name, { ...marked(4), unverified: false }, { retry: true })
      await fetch(`${origin}/respcast/publish/${name}`, {
        method: 'POST',
        headers: { authorization: `Bearer ${bearer}` },
        body: JSON.stringify({ ...marked(5), proof: tabs[0].socketId }),
      })
      await expect
        .poll(() => seen)
        .toEqual([
          [3, 4, 5],
          [1, 2, 3, 4, 5],
        ])
    }
  },
)

test('the same holds for a shard channel and a pattern, and a hook never sees the proof', async () => {
  const { respcast, page } = await startApplication(
    channels,
    {},
    { grants: () => ({ subscribe: ['open:*'] }) },
  )
  const [{ client }, { client: member }] = [page(), page('bob')]
  const hooked = []
  respcast.onPublish('open:{id}', (message) => void hooked.push(JSON.parse(message.payload)))
  const seen = []
  const on = { moved: (data) => seen.push(data) }
  await client.ssubscribe('open:1', { on }).ready
  await client.psubscribe('open:*', { on }).ready
  await listen(member, 'open:1')
  const marked = (data) => ({ event: 'moved', data, socket: client.socketId })
  await client.emit('open:1', 'moved', 1)
  await member.spublish('open:1', marked(2))
  await member.publish('open:1', marked(3))
  await expect.poll(() => seen).toEqual([2, 3])
  expect(hooked).toEqual([1, 2, 3].map(marked))
})

test.each(PAGE_TRANSPORTS.flatMap((each) => ['zoë', ''].map((user) => [each, user])))(
  "over %s, a member cannot hide an event from a tab of the user '%s'",
  async (transport, user) => {
    const { respcast, origin, route, page } = await startApplication(channels)
    const name = 'public:1'
    const token = await (await route(tokenRequest([name], user))).text()
    const tabs = connectPages(transport, `${origin}/respcast`, { token, appDefaults: true })
    onTestFinished(() => tabs.forEach((tab) => tab.close()))
    const seen = await Promise.all(tabs.map((tab) => listen(tab, name)))
    const marked = (data) => ({ event: 'moved', data, socket: tabs[0].socketId })
    await tabs[0].emit(name, 'moved', 1)
    await respcast.emit(name, 'moved', 2, { except: tabs[0].socketId })
    // A backend that publishes with the user's token.
    await fetch(`${origin}/respcast/publish/${name}`, {
      method: 'POST',
      headers: { authorization: `Bearer ${token}` },
      body: JSON.stringify(marked(3)),
    })
    for (const [at, { client }] of [page('bob'), page('')].entries()) {
      await listen(client, name)
      await client.publish(name, marked(4 + at))
    }
    await expect
      .poll(() => seen)
      .toEqual([
        [4, 5],
        [1, 2, 3, 4, 5],
      ])
  },
)

test("a replay skips the tab's own events, and the copies for other channels", async () => {
  const { respcast, page } = await startApplication(channels)
  const { client } = page()
  const names = ['board:1', 'board:2']
  const seen = await listen(client, names)
  client.disconnect()
  await respcast.emit(names, 'moved', 1, { except: client.socketId })
  for (const data of [2, 2]) await respcast.emit(names, 'moved', data)
  for (const _ of 'ab') await respcast.emit(names.reverse(), 'moved', 3, { id: 'once' })
  for (const name of names) await respcast.emit(name, 'moved', 4)
  await client.connect()
  await expect.poll(() => seen.toSorted((a, b) => a - b)).toEqual([2, 2, 3, 4, 4])
})

test('an event passes its schema once, and calls that are not awaited keep their order', async () => {
  const { respcast, page } = await startApplication(channels)
  const { client } = page()
  toCents.mockClear()
  void respcast.emit(['board:1', 'plain:1', 'board:1'], 'priced', { price: 5, secret: 1 })
  void respcast.emit('board:1', 'cleared')
  await client.emit('board:1', 'priced', { price: 6 })
  await client.publish('board:1', { event: 'moved', data: 1, id: 'forged', socket: {}, more: 1 })
  expect(await kept(respcast, 'board:1')).toEqual([
    { event: 'priced', data: { price: 500 }, id: expect.any(String) },
    { event: 'cleared' },
    { event: 'priced', data: { price: 600 }, socket: client.socketId },
    { event: 'moved', data: 1 },
  ])
  expect(toCents).toHaveBeenCalledTimes(2)
})

test('a wrong event is rejected from a backend and from a page, and reaches no channel', async () => {
  const { respcast, page, warnings } = await startApplication(channels)
  const { client } = page()
  for (const [args, text] of [
    [['move', 1], 'undeclared event "move"'],
    [['constructor', 1], 'undeclared event'],
    [['moved', '1'], 'invalid moved'],
    [['gap', 1], 'cannot be named gap'],
    [[{ id: 1 }], 'must be a name'],
    [['moved', 1, () => 'acknowledged'], 'option'],
    [['moved', 1, { x: 2 }], 'option'],
  ]) {
    for (const sender of [respcast, client])
      await expect(sender.emit('board:1', ...Array.from(args))).rejects.toThrow(text)
  }
  for (const sender of [respcast, client])
    await expect(sender.publish('board:1', 1)).rejects.toThrow('use emit')
  for (const other of ['price', 'scene:1', 'bord:1', undefined])
    await expect(respcast.emit(['board:1', other], 'moved', 1)).rejects.toMatchObject({
      code: 'BADREQUEST',
    })
  expect(await respcast.emit([], 'moved', 1)).toBe(0)
  expect([await kept(respcast, 'board:1'), warnings]).toEqual([[], []])
})

test('a template carries bytes beside the JSON of the others', async () => {
  const { respcast, page } = await startApplication(channels)
  const { client } = page()
  const seen = []
  await client.subscribe(['scene:1', 'price'], ({ data }) => seen.push(data)).ready
  await respcast.publish('scene:1', Buffer.of(255, 0))
  await client.publish('scene:1', Uint8Array.of(49).buffer, { latest: true })
  await client.publish('price', { price: 1 })
  await expect
    .poll(() => seen.map((each) => each.price ?? [...each]))
    .toEqual([[255, 0], [49], 100])
  expect([...(await client.history('scene:1'))[0].data]).toEqual([49])
  for (const sender of [respcast, client])
    await expect(sender.publish('scene:1', { a: 1 })).rejects.toThrow('bytes')
})

test('an encoded parameter can have a colon and a space', async () => {
  const { respcast, page } = await startApplication(channels)
  const name = `inbox:${encodeURIComponent('google:ann 1')}`
  const seen = await listen(page().client, name)
  await expect(listen(page('bob').client, name)).rejects.toThrow('NOPERM')
  await respcast.emit(name, 'moved', 1)
  await expect.poll(() => seen).toEqual([1])
  await expect(respcast.publish('inbox:google:1', 1)).rejects.toThrow('encoded: true')
})

// Vitest fails the run on an unhandled rejection.
test.each([
  ['publish', 'inbox:google:123', 1],
  ['publishBatch', [{ channel: 'inbox:google:123', payload: 1 }]],
  ['emit', 'inbox:google:123', 'moved', 1],
])('a failed %s that is not awaited is logged', async (method, ...args) => {
  const printed = printedLines()
  const { respcast, warnings } = await startApplication(channels)
  for (const sender of [respcast, createBackend({ channels })]) void sender[method](...args)
  const lines = [expect.stringContaining('inbox:google:123')]
  await expect.poll(() => [printed, warnings]).toEqual([lines, lines])
})

test("an asynchronous check that throws fails a page's message, and not the process", async () => {
  const { page, warnings } = await startApplication(channels)
  const { client } = page()
  await client.connect()
  await expect(client.publish('broken', 1)).rejects.toThrow('TRYAGAIN')
  await expect(client.emit('board:1', 'broken', 1, { retry: false })).rejects.toThrow('TRYAGAIN')
  expect(warnings.join()).toContain('no database')
})

test.each([
  ['price', Price, { price: 5 }, ['changed a message on price']],
  ['dated', Dated, { at: new Date() }, ['dates arrive as strings']],
  ['dated', z.object({ at: z.coerce.date() }), { at: new Date() }, []],
])('a page is told once if it repeats the schema of %s (%#)', async (name, schema, data, texts) => {
  const printed = printedLines()
  const { respcast, page } = await startApplication(channels)
  const { client } = page()
  const plain = vi.fn<() => void>()
  client.subscribe(name, { schema })
  await client.subscribe(name, plain).ready
  for (const _ of 'ab') await respcast.publish(name, data)
  await expect.poll(() => plain).toHaveBeenCalledTimes(2)
  expect(printed).toEqual(texts.map((text) => expect.stringContaining(text)))
})

test('a message that is too large names its directive, also through a binding', async () => {
  const printed = printedLines()
  const { client } = (await startApplication(channels)).page()
  const scene = new Uint8Array(72_000)
  for (const options of [{ retry: true }, { latest: true }, {}])
    await expect(client.publish('scene:1', scene, options)).rejects.toThrow('ws-max-payload')
  expect(await publishStore(client, 'scene:1').snapshot().publish(scene)).toBe(false)
  expect(printed).toEqual([expect.stringContaining('ws-max-payload')])
})
