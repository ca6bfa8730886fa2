import { inspect } from 'node:util'
import { afterEach, beforeEach, expect, test, vi } from 'vitest'
import { RETRY_AGE_HEADER } from '../../../shared/protocol/retry-window.ts'
import { publishStream } from '../../../web/ai/stream/index.ts'
import {
  after,
  answers,
  backendOf,
  echoes,
  hangs,
  inTurn,
  refuses,
  resets,
  RESULT,
  works,
} from '../../unit/backend/bed.ts'

beforeEach(() => void vi.useFakeTimers())
afterEach(() => void vi.useRealTimers())

test.each([
  ['refuses', refuses, undefined],
  ['has no API', echoes(404), undefined],
  ['resets', resets, '0'],
  ['answers 502', echoes(502), '0'],
  ['is loading', answers('LOADING', true), '0'],
  ['hangs', hangs, '2500'],
])('if the first server %s, a publish and later calls go to the second', async (_, first, age) => {
  const { publish, requests } = backendOf([first, works])
  const hedges = first === hangs ? [[0, '834']] : []
  expect(await after(5000, publish('a', 'x'))).toBe(1)
  expect(await after(5000, publish('a', 'x'))).toBe(1)
  expect(requests.map(({ at, headers }) => [at, headers[RETRY_AGE_HEADER]])).toEqual([
    [0, undefined],
    ...hedges,
    [1, age],
    [1, undefined],
  ])
  const keys = requests.map(({ headers }) => headers['idempotency-key'])
  expect(keys.map((key) => key === keys[0])).toEqual([true, ...hedges.map(() => true), true, false])
})

test.each([
  ['UNREACHABLE', 'ECONNREFUSED', refuses],
  ['UNREACHABLE', 'proxy', echoes(502)],
  ['TIMEOUT', 'timeoutMs', hangs],
  ['NOAPI', 'http-api yes', echoes(404)],
  ['BADRESPONSE', 'admin-hosts', echoes(403)],
  ['BADRESPONSE', 'redirects', echoes(308)],
  ['BADRESPONSE', 'check the URL', echoes(200)],
])(
  'even a long operation fails within the timeout with %s (%s), and without the password',
  async (code, hint, server) => {
    const error = await after(5000, backendOf([server]).eraseHistory('*'))
    expect(error).toMatchObject({
      name: 'BackendError',
      code,
      message: expect.stringContaining(hint),
    })
    expect(inspect(error)).not.toMatch(/hunter2|Basic/)
  },
)

test('a long poll lasts while the server answers probes, and fails over when it freezes', async () => {
  let isFrozen = false
  const { read } = backendOf([
    (init) => (init.method === 'POST' || isFrozen ? hangs : works)(init),
    works,
  ])
  const reading = read({ a: '0' }, { waitMs: 60_000 })
  expect(await after(30_000, reading)).toBe('pending')
  isFrozen = true
  expect(await after(15_000, reading)).toEqual(RESULT)
})

test("a call's own timeout and signal end a long poll", async () => {
  const { read } = backendOf([(init) => (init.method === 'POST' ? hangs : works)(init)])
  expect(await after(300, read({ a: '0' }, { waitMs: 9000, timeoutMs: 300 }))).toMatchObject({
    code: 'TIMEOUT',
  })
  const abort = new AbortController()
  setTimeout(() => abort.abort('enough'), 10)
  expect(await after(10, read({ a: '0' }, { signal: abort.signal }))).toBe('enough')
})

test.each([
  [undefined, 'UNREACHABLE', true, refuses],
  [undefined, 'TRYAGAIN', true, answers('TRYAGAIN', true, 'not published')],
  [undefined, 'UNKNOWN', false, answers('TRYAGAIN', true, 'no reply')],
  [undefined, 'UNKNOWN', false, resets],
  [undefined, 'UNKNOWN', false, inTurn(resets, answers('NOPERM', false))],
  ['mine', 'UNREACHABLE', true, resets],
])('a failed publish with id %s reports %s, and retry %s (%#)', async (id, code, retry, server) => {
  expect(await after(5000, backendOf([server]).publish('a', 'x', { id }))).toMatchObject({
    code,
    retry,
  })
})

test('undo is resent only while it cannot have run', async () => {
  const { undo, requests } = backendOf([refuses, resets, works])
  expect(await after(5000, undo('1' as never))).toMatchObject({ code: 'UNKNOWN', retry: false })
  expect(requests).toHaveLength(2)
})

test('a retry waits for Retry-After, and a permanent error has none', async () => {
  const { position } = backendOf([
    inTurn(echoes(429, { 'retry-after': '2' }), answers('NOPERM', false)),
  ])
  const call = position('a')
  expect(await after(1999, call)).toBe('pending')
  expect(await after(3000, call)).toMatchObject({ code: 'NOPERM' })
})

test.each([NaN, Infinity, () => 1, Symbol('s'), new Date(0), new Map()])(
  'a value that JSON would change is not sent (%#)',
  async (value) => {
    const { ban, read, requests } = backendOf([works])
    await expect(ban('42', { seconds: value as never })).rejects.toMatchObject({
      code: 'BADREQUEST',
      argument: 'seconds',
    })
    await expect(read({ a: value as never }, {})).rejects.toMatchObject({ argument: 'channels.a' })
    expect(requests).toEqual([])
  },
)

test('publishStream outlasts an outage with unknown outcomes, but not a permanent error', async () => {
  const backMs = Date.now() + 40_000
  let calls = 0
  const flaky = backendOf([(init) => (calls++ > 0 && Date.now() < backMs ? resets : works)(init)])
  const done = publishStream(flaky, 'a', ['x'])
    .then((stream) => stream.done)
    .then(() => 'done')
  expect(await after(50_000, done)).toBe('done')
  const denied = backendOf([answers('NOPERM', false, 'no permission')])
  expect(await after(100, publishStream(denied, 'a', []))).toMatchObject({
    code: 'ERR_STREAM_PUBLISH',
    cause: { code: 'NOPERM' },
  })
})

/** Each fills a request. */
const LARGE = 'x'.repeat(33_000)

const burstOf = (call) =>
  Promise.all(Array.from({ length: 500 }, (_, at) => call(at).catch(({ code }) => code)))

test('a burst that outlasts the timeout succeeds over few connections', async () => {
  let [open, most] = [0, 0]
  const { publish } = backendOf([
    async (init) => {
      most = Math.max(most, ++open)
      await new Promise((resolve) => setTimeout(resolve, 900))
      open--
      return works(init)
    },
  ])
  expect(
    new Set(
      await after(
        20_000,
        burstOf((at) => publish(`a${at}`, LARGE)),
      ),
    ),
  ).toEqual(new Set([1]))
  expect(most).toBe(32)
})

test('a burst to a silent server fails within the timeout, and only a sent publish is unknown', async () => {
  const { publish, requests } = backendOf([hangs])
  const codes = await after(
    5000,
    burstOf((at) => publish(`a${at}`, LARGE)),
  )
  expect(new Set(codes)).toEqual(new Set(['UNKNOWN', 'TIMEOUT']))
  expect(codes.filter((code) => code === 'UNKNOWN')).toHaveLength(
    new Set(requests.map(({ headers }) => headers['idempotency-key'])).size,
  )
})

test('a slow call blocks no other, and a queued one can be aborted', async () => {
  const { publish, eraseHistory, requests } = backendOf([inTurn(hangs)], { concurrency: 1 })
  void eraseHistory('*').catch(() => {})
  const abort = new AbortController()
  const aborted = publish('a', 'x', { signal: abort.signal })
  abort.abort('stop')
  expect(await after(0, aborted)).toBe('stop')
  expect(await after(1000, publish('a', 'x'))).toBe(1)
  expect(requests).toHaveLength(2)
})

const BANNED = { user: 'jwt:42', subject: '42', sessions: 1, lifted: 1, id: 1 }

test.each([
  ['ban', '42'],
  ['signOut', '42'],
  ['unban', '42'],
  ['undo', 1],
])('%s does not queue behind publishes or reads', async (name, argument) => {
  const backend = backendOf([
    async (init) => (init.body?.includes('channel') ? hangs(init) : Response.json(BANNED)),
  ])
  void burstOf(() => backend.publish('a', LARGE))
  void burstOf(() => backend.position('a'))
  expect(await after(0, backend[name](argument))).toEqual(BANNED)
})

test('TOOFAST is retried although its Retry-After exceeds the timeout', async () => {
  const error = { code: 'TOOFAST', message: '', retry: true }
  const tooFast = async () =>
    Response.json({ error }, { status: 429, headers: { 'retry-after': '5' } })
  expect(await after(1000, backendOf([inTurn(tooFast, tooFast)]).publish('a', 'x'))).toBe(1)
})

const slowly = (ms, server) => (init) =>
  new Promise((resolve) => setTimeout(resolve, ms)).then(() => server(init))
const posts = (server) => (init) => (init.method === 'POST' ? server : works)(init)
const unpublished = answers('TRYAGAIN', true, 'not published')

test.each([
  ['the first is lost', hangs, works, 1],
  ['both are slow', slowly(4500, works), slowly(4500, works), 1],
  ['the server has no ids', slowly(4000, works), answers('UNKNOWN', false), 1],
  ['the second is refused', slowly(4000, works), refuses, 1],
  ['the second is denied', hangs, answers('NOPERM', false), 'NOPERM'],
  ['only the second may have run', slowly(4950, unpublished), hangs, 'UNKNOWN'],
])('a publish with two copies in flight, when %s', async (_, first, second, outcome) => {
  const { publish, requests } = backendOf([posts(inTurn(first, second))])
  expect(
    await after(
      5000,
      publish('a', 'x').catch(({ code }) => code),
    ),
  ).toBe(outcome)
  const key = { 'idempotency-key': requests[0].headers['idempotency-key'] }
  expect(requests).toMatchObject([{}, { headers: { ...key, [RETRY_AGE_HEADER]: '1667' } }])
})

test.each([
  ['ban', '42', 2],
  ['unban', '42', 1],
  ['undo', 1, 1],
])(
  '%s that waits for a gateway has the result of its first copy',
  async (name, argument, copies) => {
    const first = slowly(8000, async () => Response.json(BANNED))
    const second = slowly(6300, async () => Response.json({ ...BANNED, sessions: 0 }))
    const backend = backendOf([posts(inTurn(first, second))])
    expect(await after(9000, backend[name](argument))).toEqual(BANNED)
    expect(backend.requests).toHaveLength(copies)
  },
)

test('an overloaded server gets few second copies', async () => {
  const { position, requests } = backendOf([slowly(2500, works)])
  await after(2500, Promise.all(Array.from({ length: 32 }, () => position('a'))))
  expect(requests).toHaveLength(32 + 4)
})

test('revocations that wait for a stalled gateway do not hold up the next', async () => {
  const confirmsLate = async ({ method }) => {
    if (method === 'POST') await new Promise((resolve) => setTimeout(resolve, 10_000))
    return Response.json(BANNED)
  }
  const { signOut, requests } = backendOf([confirmsLate], { timeoutMs: 60_000 })
  const calls: Promise<unknown>[] = []
  for (let at = 0; at < 200; at++) {
    calls.push(signOut(`${at}`))
    await vi.advanceTimersByTimeAsync(20)
    expect(requests).toHaveLength(at + 1)
  }
  expect(await after(11_000, Promise.all(calls))).toHaveLength(200)
})

test('a bulk job of revocations succeeds at the pace of a slow server', async () => {
  let freeMs = 0
  const slow = async ({ method }) => {
    if (method === 'POST') {
      freeMs = Math.max(freeMs, Date.now()) + 400
      await new Promise((resolve) => setTimeout(resolve, freeMs - Date.now()))
    }
    return Response.json(BANNED)
  }
  const { signOut } = backendOf([slow], { concurrency: 1 })
  const calls = Array.from({ length: 80 }, (_, at) => signOut(`${at}`))
  expect(await after(60_000, Promise.all(calls))).toHaveLength(80)
})
