import { AsyncLocalStorage } from 'node:async_hooks'
import { afterEach, beforeEach, expect, test, vi } from 'vitest'
import { sharedLoad } from '../../../server/backend/index.ts'
import { seededRandom } from '../../support/model/random.ts'

const pass = (ms) => vi.advanceTimersByTimeAsync(ms)
const sleep = (ms) => new Promise((resolve) => setTimeout(resolve, ms))

beforeEach(() => void vi.useFakeTimers())
afterEach(() => void vi.useRealTimers().unstubAllGlobals())

test.each([2, 50, 300, 3000])(
  'with a query of %i ms, 3,000 calls in 10 s share at most 100, and each sees the writes before it',
  async (queryMs) => {
    const random = seededRandom(queryMs)
    let [version, queries] = [0, 0]
    const load = sharedLoad(async () => {
      const read = version
      queries++
      await sleep(2 * queryMs * random())
      return read
    })
    const calls = Array.from({ length: 3000 }, async () => {
      await sleep(10_000 * random())
      const written = ++version
      return (await load()) >= written
    })
    await pass(20_000)
    expect(new Set(await Promise.all(calls))).toEqual(new Set([true]))
    expect(queries).toBeLessThanOrEqual(100)
    expect(vi.getTimerCount()).toBe(0)
  },
)

test('calls one after the other wait for nothing', async () => {
  const load = sharedLoad((id) => id)
  for (const _ of 'abc') expect(await load(1)).toBe(1)
})

test("the function never runs in a caller's context, and each caller keeps its own", async () => {
  const user = new AsyncLocalStorage()
  const load = sharedLoad(() => sleep(10).then(() => user.getStore() ?? 'startup'))
  const calls = ['admin', 'guest', 'ann'].map((name) =>
    user.run(name, async () => [await load(), user.getStore()].join(' ')),
  )
  await pass(1000)
  expect(await Promise.all(calls)).toEqual(['startup admin', 'startup guest', 'startup ann'])
})

test('arguments that differ in any way share nothing', async () => {
  const all = [
    ...[1, '1', 1n, 0, -0, NaN, null, undefined, 'null', true, 'a","b', [], {}, [undefined]].map(
      (each) => [each],
    ),
    ...[Array(1), [null], { 0: undefined }, { a: undefined }, { a: 1, b: 2 }, { b: 2, a: 1 }].map(
      (each) => [each],
    ),
    ...[[], ['a', 'b'], [['a', 'b']], [Object.assign([], { a: 1 })], [undefined, undefined]],
  ]
  let queries = 0
  const load = sharedLoad((...args) => (queries++, sleep(10).then(() => args)))
  const calls = [...all, ...all].map((args) => load(...args))
  expect(queries).toBe(all.length)
  await pass(1000)
  expect(await Promise.all(calls)).toStrictEqual([...all, ...all])
})

test('neither a caller nor the function can change the arguments or the result of another call', async () => {
  const load = sharedLoad(async (filter) => {
    await sleep(10)
    const rows = [{ org: filter.org, at: new Date(0) }]
    filter.org = 'spoiled'
    return rows
  })
  const filter = { org: 'a' }
  const calls = [filter, { org: 'a' }, { org: 'a' }].map(async (each) => {
    const rows = await load(each)
    return rows.splice(0)
  })
  filter.org = 'b'
  await pass(1000)
  expect(await Promise.all(calls)).toEqual(calls.map(() => [{ org: 'a', at: new Date(0) }]))
})

const cycle = {}
cycle.self = cycle

test.each([
  [new URLSearchParams('a=b'), 'URLSearchParams at arguments[0]'],
  [{ since: [new Date()] }, 'Date at arguments[0].since[0]'],
  [new Set('a'), 'Set'],
  [() => 1, 'Function'],
  [Symbol('a'), 'Symbol'],
  [{ [Symbol.for('or')]: [{ owner: 'guest' }] }, 'Symbol at arguments[0].Symbol(or)'],
  [Object.create({ inherited: 1 }), 'at arguments[0]'],
  [cycle, 'cycle'],
])('rejects the argument %o', async (argument, cause) => {
  await expect(sharedLoad(() => 1)(argument)).rejects.toThrow(cause)
})

test('rejects a result whose copy would have other JSON', async () => {
  await expect(sharedLoad(() => [{ id: Buffer.of(1) }])()).rejects.toThrow('Buffer in "id"')
})

test.each([
  ['hangs', () => new Promise(() => {})],
  ['fails', () => Promise.reject(new Error('down'))],
  ['throws', () => JSON.parse('')],
])('a query that %s does not affect later calls', async (_name, first) => {
  const load = sharedLoad(vi.fn<() => unknown>(() => 'rows').mockImplementationOnce(first))
  const outcomes = []
  for (const _ of 'ab')
    load().then(
      (rows) => outcomes.push(rows),
      () => undefined,
    )
  await pass(2000)
  expect(outcomes).toEqual(['rows'])
})

test('nothing is shared where I/O belongs to a request', async () => {
  vi.stubGlobal('WebSocketPair', {})
  const query = vi.fn<() => number>(() => 1)
  const load = sharedLoad(query)
  expect([await Promise.all([load(), load(), load()]), query.mock.calls.length]).toEqual([
    [1, 1, 1],
    3,
  ])
})
