import { expect, test } from 'vitest'
import { lookUp } from '../../../../../shared/token/text.ts'
import { nodeDigests } from '../../../../../server/commands/stats/node-facts.ts'
import { issuerProblems } from '../../../../../server/access/token/verify/issuer.ts'
import { settingsOf, type Directives } from '../../../../support/core/settings.ts'
import { TestCore } from '../../../../support/core/test-core.ts'
import {
  AUD,
  payload,
  testAuthenticator,
  testIssuer,
  token,
  tokenFor,
} from '../../../../support/token/tokens.ts'

/** The roles of an accepted token, or the code of its rejection. */
async function outcome(directives: Directives, text: string): Promise<readonly string[] | string> {
  const result = await new TestCore(directives).authenticator.authenticate(text)
  return 'ok' in result ? result.ok.roles : result.refused.code
}

test.each([
  [{ aud: undefined, azp: AUD }, []],
  [{ aud: AUD, azp: AUD }, []],
  [{ aud: undefined }, 'no-audience'],
  [{ aud: AUD }, 'no-audience'],
  [{ aud: null, azp: AUD }, 'no-audience'],
  [{ aud: AUD, azp: 'other' }, 'wrong-audience'],
  [{ aud: 'other', azp: AUD }, 'wrong-audience'],
])('with jwt-audience-claim azp, %j gives %j', async (claims, expected) => {
  expect(await outcome({ 'jwt-audience-claim': 'azp' }, token(payload(claims)))).toEqual(expected)
})

test.each<[Directives, string]>([
  [{ 'jwt-audience-claim': '' }, 'jwt-audience-claim must name a claim'],
  [{ 'jwt-audience-claim': 'iss' }, 'jwt-audience-claim must name a claim'],
  [{ 'jwt-default-roles': 'role:a' }, "without the prefix 'role:'"],
])('rejects the configuration %j', (directives, message) => {
  expect(() => new TestCore(directives)).toThrow(message)
})

test("default roles are added to a token's own", async () => {
  const directives = { 'jwt-default-roles': 'a b' }
  expect(await outcome(directives, token())).toEqual(['a', 'b'])
  expect(await outcome(directives, tokenFor({ roles: ['c', 'a'] }))).toEqual(['c', 'a', 'b'])
})

test.each([
  [['read all', 'role:a'], ['a']],
  [['other role:a'], []],
  [['role:a b'], 'grants'],
  [['role:a', 1], 'grants'],
])('the scope array %j gives %j', async (scope, expected) => {
  expect(await outcome({ 'jwt-claims-format': 'scope' }, token(payload({ scope })))).toEqual(
    expected,
  )
})

test.each([
  ['JWT', []],
  ['application/json', []],
  ['other;v=1', 'header'],
  [7, 'header'],
])('a plain token with cty %j gives %j', async (cty, expected) => {
  expect(await outcome({}, token(payload(), { cty }))).toEqual(expected)
})

test.each([
  [{ a: { 'b.c': { d: 1 } } }, { value: 1 }],
  [{ 'a.b': { 'c.d': 1 } }, { value: 1 }],
  [{ a: { b: {}, 'b.c': { d: 1 } } }, { value: 1 }],
  [{ a: { b: { c: { d: 1 } }, 'b.c.d': 2 } }, { value: 1 }],
  [{ a: { 'b.c': 1 } }, 'broken'],
  [{ a: { 'b.c': {} } }, undefined],
])('the path a.b.c.d in %j finds %j', (claims, expected) => {
  expect(lookUp(claims, 'a.b.c.d')).toEqual(expected)
})

test('optional settings count in the digest of the issuers only if they are set', () => {
  const digest = (more: Directives): string =>
    nodeDigests(
      settingsOf({ 'jwt-issuer': 'i', 'jwt-audience': 'a', 'jwt-max-token-size': '8kb', ...more }),
    ).issuers
  // As computed by releases without these settings.
  const released = '02b9bbf72db3a371'
  expect(digest({})).toBe(released)
  expect(digest({ 'jwt-audience-claim': 'aud', 'jwt-jwks-ca-file': 'ca.pem' })).toBe(released)
  expect(digest({ 'jwt-audience-claim': 'azp' })).not.toBe(released)
  expect(digest({ 'jwt-subject-claim': 'sub' })).toBe(released)
  expect(digest({ 'jwt-subject-claim': 'oid' })).not.toBe(released)
  expect(digest({ 'jwt-require-claim': [['azp']] })).not.toBe(released)
  expect(digest({ 'jwt-default-roles': 'a' })).not.toBe(released)
  expect(digest({ 'jwt-max-token-size': '16kb' })).not.toBe(released)
})

test.each([
  ['oid', { oid: 'a1' }, 'jwt:a1'],
  ['oid', { oid: 'a1', sub: undefined }, 'jwt:a1'],
  ['user.id', { user: { id: 'a1' } }, 'jwt:a1'],
  ['oid', {}, "'oid' claim must be a string"],
  ['oid', { oid: 'a 1' }, "'oid' claim must be a string"],
  ['oid', { oid: ['a1'] }, "'oid' claim must be a string"],
  ['user.id', { user: 'a1' }, "'user.id' claim must be a string"],
])('with the subject claim %s, %j gives %s', async (subjectClaim, claims, expected) => {
  const { authenticator } = testAuthenticator({ issuers: [testIssuer({ subjectClaim })] })
  const result = await authenticator.authenticate(token(payload(claims)))
  expect('ok' in result ? result.ok.userName : result.refused.detail).toContain(expected)
})

test.each([
  [{ subjectClaim: '' }, 'jwt-subject-claim must name a claim'],
  [{ subjectClaim: 'iss' }, 'jwt-subject-claim must name a claim'],
  [{ requiredClaims: [{ claim: '', values: [] }] }, 'jwt-require-claim must name a claim'],
  [{ requiredClaims: [{ claim: 'azp', values: [''] }] }, 'jwt-require-claim must name a claim'],
])('rejects an issuer with %j', (changes, message) => {
  expect(issuerProblems([testIssuer(changes)])).toMatchObject([
    { text: expect.stringContaining(message) },
  ])
})
