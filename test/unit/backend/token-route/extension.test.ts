import { generateKeyPairSync } from 'node:crypto'
import { afterEach, beforeEach, expect, test, vi } from 'vitest'
import { createBackend, defineChannels } from '../../../../server/backend/index.ts'
import { claimsOf } from '../../../../shared/token/decode.ts'
import { grantsOf, printedLines } from '../../../support/application/declared.ts'
import { encodePart } from '../../../support/token/tokens.ts'

const secret = 'x'.repeat(32)
const identityOf = (token) => [
  token.split('.')[0],
  ...['sub', 'iat', 'exp', 'jti'].map((name) => claimsOf(token)[name]),
]
const later = (seconds) => vi.setSystemTime(Date.now() + seconds * 1000)

beforeEach(() => void vi.useFakeTimers({ toFake: ['Date'] }))
afterEach(() => void vi.useRealTimers())

/** Asks a route that is made for this request, as in another process. */
async function ask(
  body,
  { user = 'ann', path = '/token', jwt = { secret }, own = {}, check = (_id) => true } = {},
) {
  const calls = []
  const subscribe = (_user, { id }) => (calls.push(id), check(id))
  const channels = defineChannels({
    'doc:{id}': { presence: true, subscribe, publish: (_user, { id }) => id === '*' },
  })
  const route = createBackend({ env: {}, jwt, channels }).tokenRoute({
    user: () => user,
    grants: () => own,
  })
  const response = await route(
    new Request(`http://test${path}`, { method: 'POST', body: JSON.stringify(body) }),
  )
  return { calls, status: response.status, token: await response.text() }
}

const keyOf = (algorithm, ...args) => ({
  algorithm,
  privateKey: generateKeyPairSync(...args).privateKey.export({ type: 'pkcs8', format: 'pem' }),
})

test.each([
  { algorithm: 'HS256', secret, kid: 'k', claim: 'https://example.test/grants' },
  keyOf('ES256', 'ec', { namedCurve: 'P-256' }),
  keyOf('PS256', 'rsa', { modulusLength: 2048 }),
  keyOf('EdDSA', 'ed25519'),
])(
  'with $algorithm, an extension checks the new names, and keeps all that revokes the token',
  async (jwt) => {
    const options = { jwt, own: { group: 'acme' } }
    const { token } = await ask({ channels: ['doc:*', 'doc:left'] }, options)
    later(60)
    const extended = await ask({ channels: ['doc:*', 'doc:2'], token }, options)
    expect([extended.calls, identityOf(extended.token)]).toEqual([['2'], identityOf(token)])
    expect(claimsOf(extended.token)[jwt.claim ?? 'respcast']).toEqual({
      group: 'acme',
      channels: ['doc:\\*'],
      subscribe: ['doc:2'],
      presence: ['doc:\\*', 'doc:2'],
    })
    expect((await ask({ channels: ['doc:*'], token: token.slice(0, -4) }, options)).calls).toEqual([
      '*',
    ])
  },
)

const withPart = (at, part) => (token) =>
  token
    .split('.')
    .with(at, encodePart(part(token)))
    .join('.')

test.each([
  ['another user', { user: 'bob' }],
  ['another route', { path: '/admin/token' }],
  ['another key', { jwt: { secret: 'y'.repeat(32) } }],
  ['another key id', { jwt: { secret, kid: '2' } }],
  ['another issuer', { jwt: { secret, issuer: 'other' } }],
  ['another audience', { jwt: { secret, audience: 'other' } }],
  ['another group', { own: { group: 'other' } }],
  ['other roles', { own: { roles: ['member'] } }],
  ['another id', { own: { jti: 'session-2' } }],
  ['a longer life', { own: { lifetimeSeconds: 60 } }],
  ['no time left', {}, (token) => (later(900), token)],
  ['changed claims', {}, withPart(1, (token) => ({ ...claimsOf(token), more: 1 }))],
  ['no algorithm', {}, withPart(0, () => ({ alg: 'none' }))],
  ['no route', {}, () => createBackend({ jwt: { secret } }).token('ann', { subscribe: ['doc:1'] })],
  ['no format', {}, () => 'a.b'],
])('nothing is copied from a token with %s', async (_name, options, change = (token) => token) => {
  const token = await change((await ask({ channels: ['doc:1'] })).token)
  const answer = await ask(
    { channels: ['doc:1'], token, check: [] },
    { ...options, check: () => false },
  )
  expect([answer.calls, grantsOf(answer.token).subscribe]).toEqual([['1'], []])
})

test('a token is no session, and a name is not granted by skipping its check', async () => {
  const { token } = await ask({ channels: ['doc:1'] })
  const body = { channels: ['doc:1', 'doc:2'], token, check: [] }
  expect((await ask(body, { user: null })).status).toBe(401)
  expect(grantsOf((await ask(body)).token).subscribe).toEqual(['doc:1'])
})

test('a host extends the token of one whose clock is ahead', async () => {
  const { token } = await ask({ channels: [] })
  later(-6)
  expect(identityOf((await ask({ channels: ['doc:1'], token })).token)).toEqual(identityOf(token))
})

test.each([
  ['kept', true, ['doc:kept', 'doc:new']],
  ['new', false, ['doc:kept']],
])(
  'a full decision in which doc:%s fails has the old times: %s',
  async (failing, isOld, granted) => {
    printedLines()
    const { token } = await ask({ channels: ['doc:kept', 'doc:lost'] })
    later(60)
    const check = (id) =>
      id === failing ? Promise.reject(new Error('no database')) : id !== 'lost'
    const answer = await ask(
      { channels: ['doc:kept', 'doc:lost', 'doc:new'], token, check: true },
      { check },
    )
    expect([
      claimsOf(answer.token).exp === claimsOf(token).exp,
      grantsOf(answer.token).subscribe,
    ]).toEqual([isOld, granted])
  },
)

test("the route's own literal grants and the declared ones are each escaped once", async () => {
  const { token } = await ask(
    { channels: ['doc:?'] },
    { own: { literal: true, subscribe: ['a*'] } },
  )
  expect(grantsOf(token)).toEqual({ subscribe: ['a\\*', 'doc:\\?'], presence: ['doc:\\?'] })
})

test("a name from the route's own grants gains no presence by being copied", async () => {
  const options = { own: { subscribe: ['doc:1'] }, check: () => false }
  const { token } = await ask({ channels: ['doc:1'] }, options)
  expect(grantsOf((await ask({ channels: ['doc:1'], token, check: [] }, options)).token)).toEqual(
    options.own,
  )
})
