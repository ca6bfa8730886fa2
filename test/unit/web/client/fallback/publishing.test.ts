import { expect, test, vi } from 'vitest'
import type { ConnectOptions, RespcastError } from '../../../../../web/client/index.ts'
import { FakeNetwork } from '../support/fake-network.ts'

type Answer = () => Response

const WINDOW = { 'respcast-retry-window': '300000' }

const json =
  (body: unknown, status = 200, headers: Record<string, string> = WINDOW): Answer =>
  () =>
    Response.json(body, { status, headers })
const error = (status: number, line: string, headers?: Record<string, string>): Answer => {
  const [code, ...words] = line.split(' ')
  return json({ error: { code, message: words.join(' ') } }, status, headers)
}
const proxy =
  (status: number): Answer =>
  () =>
    new Response('<html>', { status })
const broken: Answer = () => {
  throw new TypeError('fetch failed')
}

const PROBED = json({ results: [] })
const ZERO = { 'respcast-retry-window': '0' }
const NO_WINDOW = json({ results: [] }, 200, ZERO)
const UNKNOWN = 'TRYAGAIN unknown whether published'

/**
 * Publishes once over SSE. The last of each list of answers repeats, and messages succeed after theirs.
 *
 * @returns The result, and the `Idempotency-Key` of each attempt.
 */
async function publish(
  probes: Answer[],
  answers: Answer[],
  options: ConnectOptions = { token: 'a.b.c' },
) {
  const network = new FakeNetwork()
  network.socketFault = 'refused'
  const stream = globalThis.fetch
  const keys: (string | undefined)[] = []
  let cookieUser = 'jwt:42'
  vi.stubGlobal('fetch', async (url: string, init: { headers: Record<string, string> }) => {
    if (url.endsWith('/publish')) return (probes.length > 1 ? probes.shift() : probes[0])?.()
    if (url.includes('/events') && cookieUser === 'jwt:42') return stream(url, init)
    if (url.includes('/events')) return streamOf(cookieUser)
    const user = decodeURIComponent(init.headers['respcast-user'] ?? cookieUser)
    if (user !== cookieUser) return error(409, 'OTHERUSER another user', {})()
    keys.push(init.headers['idempotency-key'])
    const answer = answers.shift() ?? json({ receivers: 1 })
    if (answer === SIGNS_IN) cookieUser = 'jwt:7'
    return answer()
  })
  let result: number | string | undefined
  network
    .client(options)
    .publish('c', 'a', { retry: true })
    .then(
      (receivers) => (result = receivers),
      (failure: unknown) => {
        const { prefix, code, mayBePublished } = failure as RespcastError
        result = `${prefix ?? code} ${mayBePublished}`
      },
    )
  await network.pass(15)
  expect(new Set(keys).size).toBe(1)
  return [result, ...keys.map((key) => (key === undefined ? 'plain' : 'key'))]
}

/** A failure during which another user signs in. */
const SIGNS_IN = error(503, 'TRYAGAIN not published')

function streamOf(user: string): Response {
  const text = `retry: 1\n\nevent: token\ndata: {"about":"accepted","user":"${user}","leftMs":99999}\n\n`
  return new Response(new ReadableStream({ start: (stream) => stream.enqueue(Buffer.from(text)) }))
}

test.each<[string, Answer[], Answer[], ...(number | string)[]]>([
  ['a failed fetch', [PROBED], [broken], 1, 'key', 'key'],
  [
    "a proxy's 502, 503 and 504",
    [PROBED],
    [502, 503, 504].map(proxy),
    1,
    'key',
    'key',
    'key',
    'key',
  ],
  ["a portal's 200", [PROBED], [json({}, 200, {})], 1, 'key', 'key'],
  ['a rate limit', [PROBED], [error(429, 'TOOFAST slow down', {})], 1, 'key', 'key'],
  ['a lost upstream', [PROBED], [error(503, UNKNOWN)], 1, 'key', 'key'],
  ['a rejection', [PROBED], [error(422, 'REJECTED spam')], 'REJECTED false', 'key'],
  [
    'a reused key',
    [PROBED],
    [proxy(504), error(422, 'KEYREUSED x')],
    'KEYREUSED true',
    'key',
    'key',
  ],
  ['failed probes', [broken, proxy(502), proxy(429), PROBED], [], 1, 'key'],
  ['one gateway without a window', [PROBED], [error(503, UNKNOWN, ZERO)], 'TRYAGAIN true', 'key'],
  [
    'a reconnect to a gateway without a window',
    [PROBED, NO_WINDOW],
    [broken],
    'ERR_LOST true',
    'key',
  ],
  ['no window and a failed fetch', [NO_WINDOW], [broken], 'ERR_LOST true', 'plain'],
  ["no window and a proxy's 503", [NO_WINDOW], [proxy(503)], 'TRYAGAIN true', 'plain'],
  ['no window and a rate limit', [NO_WINDOW], [proxy(429)], 1, 'plain', 'plain'],
  ['a server that rejects the probe', [error(403, 'FORBIDDEN no', {})], [], 1, 'plain'],
])('retry over SSE with %s', async (_name, probes, answers, ...expected) => {
  expect(await publish(probes, answers)).toEqual(expected)
})

test.each<[string, Answer, ...(number | string)[]]>([
  ['is the same', error(503, 'TRYAGAIN not published'), 1, 'key', 'key'],
  ["has become another user's", SIGNS_IN, 'ERR_DENIED false', 'key'],
])('a resend checks whether the cookie %s', async (_name, failure, ...expected) => {
  expect(await publish([PROBED], [failure], {})).toEqual(expected)
})
