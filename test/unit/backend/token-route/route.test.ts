import { Readable } from 'node:stream'
import { expect, onTestFinished, test, vi } from 'vitest'
import { createBackend, defineChannels } from '../../../../server/backend/index.ts'
import { claimsOf } from '../../../../shared/token/decode.ts'
import { grantsOf, printedLines, tokenRequest } from '../../../support/application/declared.ts'

const env = { RESPCAST_JWT_SECRET: 'x'.repeat(32) }
const user = (request) => (request.request ?? request.req?.raw ?? request).headers.get('user')
const routeOf = (definitions, options = {}) =>
  createBackend({ env, channels: defineChannels(definitions) }).tokenRoute({ user, ...options })
const ask = async (route, names) => (await route(tokenRequest(names))).text()
const jobs = (count) => Array.from({ length: count }, () => `job:${crypto.randomUUID()}`)
const yes = () => true

test('grants the literal names whose callbacks return true, and no others', async () => {
  const printed = printedLines()
  const route = routeOf({
    'read:{id}': {
      presence: true,
      subscribe: async (id, params) => params.id !== 'no' && id === 'ann',
    },
    'write:{id}': { presence: true, publish: yes },
    both: { subscribe: yes, publish: yes },
    closed: {},
    row: { subscribe: async () => ({ id: 1 }) },
  })
  const names = ['read:*', 'read:no', 'read:a:b', 'write:[a]', 'both', 'both', 'closed', 'row', '*']
  const token = await ask(route, names)
  expect(grantsOf(token)).toEqual({
    channels: ['both'],
    subscribe: ['read:\\*'],
    presence: ['read:\\*'],
    publish: ['write:\\[a]'],
  })
  await ask(route, names)
  expect(printed).toEqual([
    expect.stringContaining("subscribe of 'row' returned a value of type object"),
    expect.stringMatching(/matches no declared channel.*"read:a:b"/),
  ])
})

test('a token without channels has an empty list, and grants add to it', async () => {
  expect(grantsOf(await ask(routeOf({}), []))).toEqual({ subscribe: [] })
  const grants = async (_user, request) => ({ subscribe: ['news:*'], info: await request.json() })
  expect(grantsOf(await ask(routeOf({ a: { subscribe: yes } }, { grants }), ['a']))).toEqual({
    subscribe: ['news:*', 'a'],
    info: { channels: ['a'] },
  })
  const asText = routeOf({}, { grants: () => ({ subscribe: 'news:*' }) })
  await expect(ask(asText, [])).rejects.toThrow('must be an array')
})

test('a callback that throws or hangs fails only its own channel, for now', async () => {
  const printed = printedLines()
  vi.useFakeTimers({ toFake: ['setTimeout', 'clearTimeout'] })
  onTestFinished(() => void vi.useRealTimers())
  const hangs = vi.fn<() => Promise<boolean>>(
    () => new Promise((end) => onTestFinished(() => end(false))),
  )
  const fails = () => Promise.reject(new Error('no database'))
  const route = routeOf({
    good: { subscribe: yes },
    throws: { subscribe: yes, publish: fails },
    hangs: { subscribe: hangs },
  })
  const asked = ask(route, ['throws', 'hangs', 'good'])
  await vi.waitUntil(() => hangs.mock.calls.length > 0)
  await vi.advanceTimersByTimeAsync(5000)
  expect(claimsOf(await asked)).toMatchObject({
    respcast: { subscribe: ['good'] },
    respcast_status: { retry: 'throws hangs' },
  })
  expect(printed.join()).toMatch(/'throws' failed.*no database.*'hangs' failed/)
})

test('runs at most 8 callbacks of a user at once, for at most 256 names', async () => {
  printedLines()
  const seen = { running: 0, most: 0, calls: 0 }
  const subscribe = async () => {
    seen.calls++
    seen.most = Math.max(seen.most, ++seen.running)
    await new Promise(setImmediate)
    seen.running--
    return false
  }
  const token = await ask(routeOf({ 'job:{id}': { subscribe } }), jobs(1000))
  expect([seen.most, seen.calls, claimsOf(token).respcast_status.limit]).toEqual([8, 256, 256])
})

test.each([
  ['declared channels', () => routeOf({ 'job:{id}': { presence: true, subscribe: yes } })],
  [
    'grants',
    () =>
      createBackend({ env }).tokenRoute({
        user,
        async grants(_user, request) {
          const { channels } = await request.json()
          return { subscribe: channels, presence: channels }
        },
      }),
  ],
])('with %s, a full token has the first names, and says how many', async (_kind, makeRoute) => {
  const printed = printedLines()
  const names = jobs(100)
  const token = await ask(makeRoute(), names)
  const { limit } = claimsOf(token).respcast_status
  expect(8192 - token.length).toBeOneOf(Array.from({ length: 115 }, (_, at) => at))
  expect(grantsOf(token)).toEqual({
    subscribe: names.slice(0, limit),
    presence: names.slice(0, limit),
  })
  expect(printed).toEqual([expect.stringContaining('jwt-max-token-size')])
})

test.each([
  [undefined, 200],
  ['{"channels":[]}', 200],
  ['{', 400],
  ['["a"]', 400],
  ['{"channels":[1]}', 400],
  [JSON.stringify({ channels: jobs(1001) }), 413],
  [' '.repeat(1_000_000), 413],
])('body %#: status %i', async (body, status) => {
  const request = new Request('http://test', { method: 'POST', headers: { user: 'ann' }, body })
  expect((await routeOf({})(request)).status).toBe(status)
})

/** As h3 1 wraps the request of Node.js. */
const h3Event = ({ body }) => ({
  node: { req: Object.assign(Readable.fromWeb(body), { httpVersion: '1.1', headers: {} }) },
  headers: new Headers({ user: 'ann' }),
})

test.each([
  (request) => ({ request }),
  (raw) => ({ req: { raw }, body() {} }),
  (req) => ({ req, headers: req.headers }),
  h3Event,
  () => ({ ...h3Event(new Response('')), body: { channels: ['a'] } }),
  (req) => (void req.text(), { req, headers: req.headers, body: { channels: ['a'] } }),
])('finds the request in the context of a framework (%#)', async (wrap) => {
  const response = await routeOf({ a: { subscribe: yes } })(wrap(tokenRequest(['a'])))
  expect(grantsOf(await response.text()).subscribe).toEqual(['a'])
})

test('no callback runs without a user', async () => {
  const subscribe = vi.fn<() => boolean>()
  const response = await routeOf({ a: { subscribe } })(tokenRequest(['a'], ''))
  expect([response.status, subscribe.mock.calls]).toEqual([401, []])
})

test.each([
  ['declared channels', true, undefined, true],
  ['declared channels that opt out', true, false, false],
  ['fixed grants', false, undefined, true],
  ['fixed grants that opt out', false, false, false],
])('whether the token of a route with %s settles', async (_route, isDeclared, given, claim) => {
  const grants = () => (given === undefined ? {} : { claims: { respcast_settle: given } })
  const route = isDeclared
    ? routeOf({}, { grants })
    : createBackend({ env }).tokenRoute({ user, grants })
  expect(claimsOf(await ask(route, [])).respcast_settle).toBe(claim)
})
