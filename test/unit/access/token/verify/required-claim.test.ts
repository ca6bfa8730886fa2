import { expect, test } from 'vitest'
import { payload, testAuthenticator, testIssuer, token } from '../../../../support/token/tokens.ts'

test.each([
  ['azp', { azp: 'any' }, 'accepted'],
  ['azp', {}, "missing required claim 'azp'"],
  ['azp', { azp: null }, "missing required claim 'azp'"],
  ['toString', {}, "missing required claim 'toString'"],
  ['azp web app', { azp: 'app' }, 'accepted'],
  ['azp web', { azp: 'Web' }, `'azp' claim mismatch: the token has "Web", expected "web"`],
  ['azp web', { azp: 'my web' }, `'azp' claim mismatch: the token has "my web", expected "web"`],
  ['azp web', { azp: [['web']] }, `'azp' claim mismatch: the token has none, expected "web"`],
  ['scp chat', { scp: 'openid chat' }, 'accepted'],
  ['scope chat', { scope: 'chat openid' }, 'accepted'],
  ['scp chat', { scp: ['openid', 'chat'] }, 'accepted'],
  ['scp chat', { scp: 'chats' }, `'scp' claim mismatch: the token has "chats", expected "chat"`],
  ['guest false', { guest: false }, 'accepted'],
  [
    'guest false',
    { guest: true },
    `'guest' claim mismatch: the token has "true", expected "false"`,
  ],
  ['o.id 7', { o: { id: 7 } }, 'accepted'],
  ['o.id 7', { o: 7 }, "missing required claim 'o.id'"],
])('with the required claim %s, %j gives: %s', async (rule, claims, expected) => {
  const [claim = '', ...values] = rule.split(' ')
  const issuers = [testIssuer({ requiredClaims: [{ claim, values }] })]
  const result = await testAuthenticator({ issuers }).authenticator.authenticate(
    token(payload(claims)),
  )
  expect('ok' in result ? 'accepted' : result.refused.detail).toBe(expected)
})
