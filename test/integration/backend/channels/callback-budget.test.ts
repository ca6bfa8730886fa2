import { AsyncLocalStorage } from 'node:async_hooks'
import { afterEach, beforeEach, expect, test, vi } from 'vitest'
import { Lane } from '../../../../server/backend/channels/callback-lane.ts'
import { createBackend, defineChannels } from '../../../../server/backend/index.ts'
import { grantsOf, printedLines } from '../../../support/application/declared.ts'
import { variants } from '../../../support/variants.ts'

/** The callbacks that have started, and that end only when a test says so. */
let hung
const hang = (user, _parameters, { signal } = {}) =>
  new Promise((end) => hung.push({ user, signal, end }))
const pass = (seconds) => vi.advanceTimersByTimeAsync(seconds * 1000)
const names = (template, count) => Array.from({ length: count }, (_, at) => `${template}:${at}`)

beforeEach(() => {
  hung = []
  printedLines()
  vi.useFakeTimers({ toFake: ['setTimeout', 'clearTimeout', 'performance'] })
  // Otherwise another thread would decide the order of the requests.
  vi.spyOn(crypto.subtle, 'digest').mockResolvedValue(new ArrayBuffer(32))
})

afterEach(async () => {
  // No request still waits by then.
  await pass(25)
  for (const { end } of hung) end(false)
  await pass(0)
  vi.useRealTimers()
  vi.unstubAllGlobals()
  vi.restoreAllMocks()
})

/** Makes a backend for each request, as serverless code does. */
function ask(user, wanted, { subscribe = hang, body, ...options } = {}) {
  const channels = defineChannels({ 'a:{id}': { subscribe }, 'b:{id}': { subscribe } })
  const backend = createBackend({ env: { RESPCAST_JWT_SECRET: 'x'.repeat(32) }, channels })
  return backend.tokenRoute({ user: () => user, ...options })({
    body: { channels: wanted, ...body },
  })
}

const works = { subscribe: async () => true }
const granted = async (response) => grantsOf(await (await response).text()).subscribe
/** Each user wants names of its own. */
const crowd = (options) =>
  names('user', 40).map((user, at) =>
    ask(user, names('a', 400).slice(10 * at, 10 * at + 10), options),
  )

test.each([32, 100])(
  'with concurrency %s, a template that hangs holds at most half, also after its timeouts, and others work',
  async (concurrency) => {
    void crowd({ concurrency })
    await pass(6)
    const shed = await ask('ann', ['a:1'], { concurrency })
    expect([shed.status, shed.headers.get('retry-after')]).toEqual([503, '2'])
    expect(hung.length).toBeLessThanOrEqual(concurrency / 2)
    expect(new Set(hung.map(({ signal }) => signal.aborted))).toEqual(new Set([true]))
    expect(await granted(ask('ann', ['a:1', 'b:1'], { ...works, concurrency }))).toEqual(['b:1'])
  },
)

test.each(variants([undefined, 8]))(
  'with concurrency %s, a request that has some channels waits no more than 5 s for the others',
  async (concurrency) => {
    const subscribe = (_user, { id }) =>
      id === 'inbox' || new Promise((resolve) => setTimeout(resolve, 200, true))
    let answered = 0
    for (const user of names('user', 1200))
      void ask(user, ['a:1', 'b:inbox'], { concurrency, subscribe }).then(() => answered++)
    await pass(5.5)
    await vi.waitFor(() => expect(answered).toBe(1200), { interval: 1 })
  },
)

test("one user's requests leave room for another user in the same template", async () => {
  for (const _ of names('request', 20)) void ask('eve', names('a', 256))
  await pass(0)
  expect(await granted(ask('ann', names('a', 20), works))).toEqual(names('a', 20))
  expect(hung.length).toBeLessThanOrEqual(8)
})

test.each(['user', 'grants'])('the lookup %s is bounded too', async (name) => {
  const responses = crowd({
    concurrency: 32,
    [name]: () => hang().then(() => (name === 'user' ? null : {})),
    ...works,
  })
  await pass(6)
  expect([hung.length, (await responses[39]).status]).toEqual([16, 503])
})

test('a page that waits for a channel goes before an earlier refresh', async () => {
  const token = await (await ask('bob', ['a:1'], works)).text()
  const verify = vi.spyOn(crypto.subtle, 'verify').mockResolvedValue(true)
  for (const [user, body] of [['eve'], ['bob', { token, check: true }], ['ann']]) {
    void ask(user, ['a:1'], { concurrency: 1, body })
    await pass(0.1)
  }
  hung[0].end(true)
  await pass(0)
  expect(verify).toHaveBeenCalledOnce()
  expect(hung.map(({ user }) => user)).toEqual(['eve', 'ann'])
})

test('a template recovers although its callbacks never end', async () => {
  void crowd({ concurrency: 32 })
  await pass(31)
  expect(await granted(ask('ann', names('a', 3), works))).toEqual(names('a', 3))
})

test('a template that hangs for a day keeps a bounded number of its callbacks', async () => {
  const start = vi.spyOn(Lane.prototype, 'start')
  for (const user of names('user', 1440)) {
    void ask(user, ['a:1'])
    await pass(60)
  }
  const lane = start.mock.contexts.at(-1)
  const kept = ['regular', 'probe', 'lost'].map((kind) => lane.count(kind))
  expect(hung).toHaveLength(1440)
  expect(kept.reduce((sum, count) => sum + count)).toBeLessThan(1100)
})

test('a callback that had to wait runs in the context of its own request', async () => {
  const tenant = new AsyncLocalStorage()
  const subscribe = async (user) => tenant.getStore() === user
  const responses = names('user', 40).map((user) =>
    tenant.run(user, () => ask(user, names('a', 10), { subscribe })),
  )
  expect((await Promise.all(responses.map(granted))).flat()).toHaveLength(400)
})

test("on workerd, no request waits for another's callbacks", async () => {
  vi.stubGlobal('WebSocketPair', {})
  void crowd()
  await pass(0)
  expect(await granted(ask('ann', ['a:1'], works))).toEqual(['a:1'])
})
