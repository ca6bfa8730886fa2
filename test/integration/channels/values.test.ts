import { runInNewContext } from 'node:vm'
import { expect, onTestFinished, test, vi } from 'vitest'
import { z } from 'zod'
import { createBackend, defineChannels, payload } from '../../../server/backend/index.ts'
import { publishStore } from '../../../web/bindings/store/index.ts'
import { TestServer } from '../../../web/testing/index.ts'
import { startApplication } from '../../support/application/declared.ts'
import { CONTAINERS, LOST, Money } from '../../support/application/lost-values.ts'
import { memoryClient } from '../../support/client/memory-client.ts'

const cycle = {}
cycle.self = cycle

/** Values that arrive, each with the form that its type promises if that differs. */
const KEPT = [
  ...[null, true, 0, 1.5e300, '', 'é\0\u2028😀', '\ud800', [], {}].map((value) => [value, value]),
  [JSON.parse('{"__proto__":1,"":2}'), JSON.parse('{"__proto__":1,"":2}')],
  [Object.create(null), {}],
  [runInNewContext('({ a: [{}] })'), { a: [{}] }],
  [Object.assign(new Money(), { a: 1 }), { a: 1 }],
  [{ a: undefined }, {}],
  [Object(5), 5],
  [
    { type: 'Buffer', data: [1] },
    { type: 'Buffer', data: [1] },
  ],
  [new Date(0), '1970-01-01T00:00:00.000Z'],
  [new URL('http://a.test'), 'http://a.test/'],
]

const asJson = (value) => JSON.parse(JSON.stringify(value))

/** Applications can rely on how `publish` converts these. */
const CONVERTED = [
  [{ method() {}, symbol: Symbol('a') }, {}],
  ...[NaN, -Infinity, Symbol('a'), undefined, new Date(NaN)].map((value) => [[value], [null]]),
  [Array(1), [null]],
  [[Object.assign(new Error('a'), { code: 1 })], [{ code: 1 }]],
]

const PLACES = [
  ['', (value) => value],
  ['a.b', (value) => ({ a: { b: value } })],
  ['rows[1].tags', (value) => ({ rows: [{}, { tags: value }] })],
]

const open = { subscribe: () => true, publish: () => true }
const declare = () =>
  defineChannels({
    free: open,
    checked: { schema: z.any(), ...open },
    'events:{id}': { events: { value: payload() }, ...open },
    transformed: {
      schema: z.array(z.string()).transform((tags) => ({ tags: new Set(tags) })),
      ...open,
    },
  })

const orThrow = (store) => async (sent) => (await sent) || Promise.reject(store.snapshot().cause)

const ENTRANCES = {
  ...Object.fromEntries(
    ['embedded', 'library', 'page'].flatMap((who) => [
      [`${who} publish`, (all, value) => all[who].publish('free', value)],
      [`${who} publish with a schema`, (all, value) => all[who].publish('checked', value)],
      [`${who} emit`, (all, value) => all[who].emit('events:1', 'value', value)],
    ]),
  ),
  ...Object.fromEntries(
    ['embedded', 'library'].flatMap((who) => [
      [
        `${who} batch`,
        (all, value) => all[who].publishBatch([{ channel: 'free', payload: value }]),
      ],
      [
        `${who} emit to a list`,
        (all, value) => all[who].emit(['events:1', 'events:2'], 'value', value),
      ],
      [
        `${who} emit without a declaration`,
        (all, value) => all[who].raw.emit('events:1', 'value', value),
      ],
    ]),
  ),
  'page publish with latest': ({ page }, value) => page.publish('free', value, { latest: true }),
  'binding publish': ({ page }, value, store = publishStore(page, 'free')) =>
    orThrow(store)(store.snapshot().publish(value)),
  'binding emit': ({ page }, value, store = publishStore(page, 'events:1')) =>
    orThrow(store)(store.snapshot().emit('value', value)),
  'test server emit': async ({ memory }, value) => memory.emit('events:1', 'value', value),
}

/** Starts every kind of sender, and readers of what they send. */
async function start() {
  const channels = declare()
  const password = 'p'.repeat(32)
  const directives = { 'http-api': 'yes', user: `backend on >${password} allchannels +@all` }
  const { respcast, page, origin } = await startApplication(channels, { directives })
  const library = createBackend({
    channels,
    url: `${origin}/respcast`,
    username: 'backend',
    password,
  })
  const memory = new TestServer()
  const all = { embedded: respcast, library, memory, page: page().client }
  const readers = [page('bob').client, memoryClient(memory.WebSocket)]
  const arrived = []
  for (const reader of readers) {
    onTestFinished(() => reader.close())
    await Promise.all([
      reader.subscribe(['free', 'checked', 'transformed'], ({ data }) => arrived.push(data)).ready,
      reader.subscribe(['events:1', 'events:2'], { on: { value: (data) => arrived.push(data) } })
        .ready,
      all.page.connect(),
    ])
  }
  return { all, arrived }
}

test.each(Object.keys(ENTRANCES))(
  '%s delivers each kind of value, or names its path',
  async (name) => {
    const { all, arrived } = await start()
    const send = (value) => ENTRANCES[name](all, value)
    const isStrict = name.includes('emit')
    const expected = []
    for (const [path, place] of PLACES) {
      await expect(send(place(cycle))).rejects.toThrow('circular')
      const doubtful = [...LOST, ...CONVERTED.map(([given]) => given)]
      const rejected = isStrict ? doubtful : path ? [] : LOST
      for (const value of [1n, ...CONTAINERS, ...rejected])
        await expect(send(place(value))).rejects.toThrow(path || 'must be a JSON value, got')
      const emptied = (path ? LOST : []).map((each) => [each, asJson(each)])
      for (const [value, result] of [...KEPT, ...(isStrict ? [] : [...CONVERTED, ...emptied])]) {
        await send(place(value))
        expected.push(place(result))
      }
    }
    await expect.poll(() => arrived).toStrictEqual(expected)
  },
)

test("a page's message is rejected if its schema returns a Set", async () => {
  const { all } = await start()
  await expect(all.page.publish('transformed', ['a'])).rejects.toThrow('Set at tags')
})

test('publish rejects a lazy relation, and runs its getter once', async () => {
  const { all } = await start()
  const load = vi.fn<() => Promise<never[]>>(async () => [])
  const entity = Object.defineProperty({}, 'posts', { get: load, enumerable: true })
  await expect(all.embedded.publish('free', entity)).rejects.toThrow('Promise at posts')
  expect(load).toHaveBeenCalledOnce()
})

test('a page without declared channels converts as JSON does', async () => {
  const server = new TestServer()
  const client = memoryClient(server.WebSocket, { token: 'any', codec: 'json', retry: true })
  onTestFinished(() => client.close())
  await client.publish('a', [NaN, undefined, new Date(NaN)])
  await expect(client.publish('a', { tags: new Set('a') })).rejects.toThrow('Set at tags')
  expect(server.published.map((each) => each.text())).toEqual(['[null,null,null]'])
})
