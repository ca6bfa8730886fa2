import { inspect } from 'node:util'
import { afterEach, beforeEach, expect, test, vi } from 'vitest'
import { createBackend, type BackendOptions } from '../../../../shared/backend/index.ts'
import { RETRY_AGE_HEADER } from '../../../../shared/retry-window.ts'
import { publishStream } from '../../../../web/stream/index.ts'

beforeEach(() => void vi.useFakeTimers())
afterEach(() => void vi.useRealTimers())

type Server = (init: RequestInit) => Promise<Response>

const RESULT = { receivers: 1, position: '1-1', messages: [], channels: {} }
const works: Server = async () => Response.json(RESULT)
const hangs: Server = () => new Promise(() => {})
const fails =
  (code: string): Server =>
  () =>
    Promise.reject(new TypeError('fetch failed', { cause: { code } }))
const [refuses, resets] = [fails('ECONNREFUSED'), fails('ECONNRESET')]
const echoes =
  (status: number, headers = {}): Server =>
  async (init) =>
    Response.json(init.headers, { status, headers })
const answers =
  (code: string, retry: boolean, message = ''): Server =>
  async () =>
    Response.json({ error: { code, message, retry } }, { status: retry ? 503 : 400 })
const inTurn =
  (...servers: Server[]): Server =>
  (init) =>
    (servers.shift() ?? works)(init)

/** A backend whose `fetch` calls these functions, one for each URL. */
function backendOf(servers: Server[], options?: BackendOptions) {
  const requests: { at: number; headers: Record<string, string> }[] = []
  const backend = createBackend({
    url: servers.map((_, at) => `http://127.0.0.1/${at}`),
    password: 'hunter2',
    fetch: (url, init) => {
      const at = Number(url.split('/')[3])
      if (init.method === 'POST')
        requests.push({ at, headers: init.headers as Record<string, string> })
      return servers[at]!(init)
    },
    ...options,
  })
  return { ...backend, requests }
}

/** The result or error after this much fake time. */
async function after(ms: number, call: Promise<unknown>): Promise<unknown> {
  const settled = call.catch((error: unknown) => error)
  await vi.advanceTimersByTimeAsync(ms)
  return Promise.race([settled, Promise.resolve('pending')])
}

test.each([
  ['refuses', refuses, undefined],
  ['has no API', echoes(404), undefined],
  ['resets', resets, '0'],
  ['answers 502', echoes(502), '0'],
  ['is loading', answers('LOADING', true), '0'],
  ['hangs', hangs, '2500'],
])('if the first server %s, a publish and later calls go to the second', async (_, first, age) => {
  const { publish, requests } = backendOf([first, works])
  expect(await after(5000, publish('a', 'x'))).toBe(1)
  expect(await after(5000, publish('a', 'x'))).toBe(1)
  expect(requests.map(({ at, headers }) => [at, headers[RETRY_AGE_HEADER]])).toEqual([
    [0, undefined],
    [1, age],
    [1, undefined],
  ])
  const keys = requests.map(({ headers }) => headers['idempotency-key'])
  expect(keys.map((key) => key === keys[0])).toEqual([true, true, false])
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

const burstOf = (call) =>
  Promise.all(Array.from({ length: 500 }, () => call().catch(({ code }) => code)))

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
        burstOf(() => publish('a', 'x')),
      ),
    ),
  ).toEqual(new Set([1]))
  expect(most).toBe(32)
})

test('a burst to a silent server fails within the timeout, and only a sent publish is unknown', async () => {
  const { publish, requests } = backendOf([hangs])
  const codes = await after(
    5000,
    burstOf(() => publish('a', 'x')),
  )
  expect(new Set(codes)).toEqual(new Set(['UNKNOWN', 'TIMEOUT']))
  expect(codes.filter((code) => code === 'UNKNOWN')).toHaveLength(requests.length)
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
