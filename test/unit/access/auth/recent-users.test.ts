import { expect, test } from 'vitest'
import { MAX_RECENT_USERS } from '../../../../server/access/auth/recent-users.ts'
import { plain } from '../../../support/wire/ask.ts'
import { replyOf, tryToken } from '../../../support/core/core-replies.ts'
import { TestCore } from '../../../support/core/test-core.ts'
import { compact, hmac, NOW, payload, tokenFor } from '../../../support/token/tokens.ts'

const ask = async (core: TestCore, line: string) => plain(await replyOf(core, ...line.split(' ')))
const ada = (changes = {}) => tokenFor({ roles: ['member'] }, { sub: 'Ada', ...changes })

test.each([
  ['token-expired', 'PING', ada({ iat: NOW - 100, exp: NOW - 50 })],
  ['token-wrong-audience', 'PING', ada({ aud: 'staging' })],
  ['token-revoked', 'TOKEN REVOKE ROLE member', ada()],
  ['token-subject-disabled', 'ACL SETUSER jwt:Ada off', ada()],
])('a login rejected as %s is attributed to its user', async (rejection, setup, token) => {
  const core = new TestCore()
  await ask(core, setup)
  await tryToken(core, token)
  for (const name of ['jwt:Ada', 'Ada']) {
    expect(await ask(core, `RESPCAST USER ${name}`)).toMatchObject({ rejection })
  }
  expect(await ask(core, 'RESPCAST SEEN aD')).toEqual(['jwt:Ada'])
})

test.each([
  ['another signature', compact({ alg: 'HS256' }, payload(), hmac(Buffer.alloc(32)))],
  ['an unknown issuer', ada({ iss: 'other' })],
  ['an invalid subject', ada({ sub: 'a b' })],
  ['no payload', 'nonsense'],
])('a token with %s is attributed to no user', async (_name, token) => {
  const core = new TestCore()
  await tryToken(core, token)
  expect(await ask(core, 'RESPCAST SEEN jwt')).toEqual([])
})

test('a login clears the rejection, and its roles are remembered after the logout', async () => {
  const core = new TestCore()
  await tryToken(core, ada({ aud: 'staging' }))
  const client = await tryToken(core, ada())
  client.send('RESET')
  expect(await ask(core, 'RESPCAST USER jwt:Ada')).toMatchObject({
    rejection: null,
    'seen-at': core.clock.wallMs(),
    tokens: [{ names: expect.arrayContaining(['role member']) }],
  })
})

test('the least recently seen user is evicted, and a search returns 20 at most', async () => {
  const core = new TestCore()
  const { recentUsers } = core.login
  for (const sub of [...Array(MAX_RECENT_USERS).keys(), 0, 'new']) {
    recentUsers.noteRejection(`jwt:${sub}`, 'token-expired')
  }
  expect(recentUsers.names()).toHaveLength(MAX_RECENT_USERS)
  expect(recentUsers.get('jwt:0')).toBeDefined()
  expect(recentUsers.get('jwt:1')).toBeUndefined()
  expect(await ask(core, 'RESPCAST SEEN jwt')).toHaveLength(20)
})

test("the cutoff is the server's time plus the leeway of the user's issuer", async () => {
  const core = new TestCore({ 'jwt-leeway': '30' })
  expect(await ask(core, 'RESPCAST USER jwt:42')).toMatchObject({
    cutoff: core.clock.wallMs() + 30_000,
  })
  expect(await ask(core, 'RESPCAST USER jwt@unknown:42')).toMatchObject({ cutoff: null })
})

test.each([
  ['token expired', (core) => core.clock.advance(86_400_000)],
  ['killed', (core) => ask(core, 'CLIENT KILL USER jwt:Ada')],
  ['token revoked', (core) => ask(core, 'TOKEN REVOKE SUB Ada')],
])('the end of a session is remembered: %s', async (ending, end) => {
  const core = new TestCore()
  await core.connect({ transport: 'websocket', token: ada() }).settled()
  await end(core)
  expect(await ask(core, 'RESPCAST USER Ada')).toMatchObject({ ending })
})
