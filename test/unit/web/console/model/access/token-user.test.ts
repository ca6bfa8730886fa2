import { expect, test } from 'vitest'
import { parseRevocation } from '../../../../../../web/console/model/access/revocations.ts'
import { concerns, mergeTokenUser } from '../../../../../../web/console/model/access/token-user.ts'
import { listOf } from '../../../../../../web/console/model/reply.ts'
import { replyOf, tryToken } from '../../../../../support/core/core-replies.ts'
import { TestCore } from '../../../../../support/core/test-core.ts'
import { tokenFor } from '../../../../../support/token/tokens.ts'

test.each([
  // The revocation, and whether it is shown with and without a known token.
  ['SUB 42', true, true],
  ['SUB jwt:42', true, true],
  ['SUB 43', false, false],
  ['ROLE member', true, true],
  ['ROLE member BEFORE 1000000000000', false, true],
  ['ROLE guest', false, true],
  ['GROUP acme', true, true],
  ['JTI one', true, false],
  ['ISSUER default', true, true],
  ['ALL', true, true],
  ['CHANNEL a PERSIST', true, true],
  ['CHANNEL a FOR ROLE member PERSIST', true, true],
  ['CHANNEL a FOR SUB jwt:43 PERSIST', false, false],
])("%s is on a member's page: %s", async (words, withToken, without) => {
  const core = new TestCore()
  await tryToken(core, tokenFor({ roles: ['member'], group: 'acme' }, { sub: '42', jti: 'one' }))
  await replyOf(core, 'TOKEN', 'REVOKE', ...words.split(' '))
  const rows = listOf(await replyOf(core, 'TOKEN', 'REVOCATIONS')).map(parseRevocation)
  const { tokens } = mergeTokenUser([await replyOf(core, 'RESPCAST', 'USER', 'jwt:42')])
  const subject = { sub: '42', issuer: 'default' }
  expect(
    rows.flatMap((row) => [concerns(row, subject, tokens), concerns(row, subject, [])]),
  ).toEqual([withToken, without])
})

test.each([
  [['issuer', 'partner', 'target', '42'], '42', 'default', false],
  [['target', 'jwt:42'], '42', 'default', false],
  [['target', 'jwt:42', 'user', 'jwt:42'], '42', 'partner', false],
  [['target', 'jwt:42', 'user', 'jwt:42'], 'jwt:42', 'partner', true],
])('the record %j concerns %s of %s: %s', (fields, sub, issuer, expected) => {
  expect(concerns(parseRevocation(['kind', 'sub', ...fields]), { sub, issuer }, [])).toBe(expected)
})

test('the latest rejection on any gateway is shown', () => {
  const replies = [null, 9, 5].map((at) => ['rejected-at', at, 'rejection', `r${at}`, 'tokens', []])
  expect(mergeTokenUser(replies).rejection).toEqual({ atMs: 9, reason: 'r9' })
})
