import { expect, test } from 'vitest'
import { effectOf, effectText } from '../../../../../../web/console/model/access/effect.ts'
import {
  EMPTY_FORM,
  parseRevocation,
  restrictionOf,
} from '../../../../../../web/console/model/access/revocations.ts'
import { showDate } from '../../../../../../web/console/model/format.ts'
import { listOf } from '../../../../../../web/console/model/reply.ts'
import { replyOf } from '../../../../../support/core/core-replies.ts'
import { TestCore } from '../../../../../support/core/test-core.ts'

async function listed(words: string) {
  const core = new TestCore()
  await replyOf(core, 'TOKEN', 'REVOKE', ...words.split(' '))
  const [record = null] = listOf(await replyOf(core, 'TOKEN', 'REVOCATIONS'))
  return parseRevocation(record)
}

const NOW_MS = new TestCore().clock.wallMs()
const at = (seconds: number): string => showDate(NOW_MS + seconds * 1000)

test.each([
  [
    'SUB 42 PERSIST',
    'Signed out',
    `jwt:42 (from any issuer) can connect only with a token issued after ${at(5)}.`,
  ],
  ['SUB jwt:42 HARD TTL 3600', 'Banned', `jwt:42 cannot connect until ${at(3600)},`],
  ['ROLE member HARD PERSIST', 'Banned', 'the role member cannot connect until this is undone'],
  ['KID k1', 'Revoked', 'the key ID k1 cannot connect until this is undone'],
  ['CHANNEL a TTL 60', 'Closed', `Token users cannot read or publish to a until ${at(60)}.`],
  ['CHANNEL a FOR SUB jwt:42 ONLY PUBLISH PERSIST', 'Muted', 'jwt:42 cannot publish to a until'],
  ['CHANNEL a FOR GROUP g ONLY SUBSCRIBE PERSIST', 'Blocked', 'the group g cannot read a until'],
  [`CHANNEL a FOR SUB 42 BEFORE ${NOW_MS}`, 'Removed', `issued up to ${at(0)}. A newer token can`],
])('%s is listed as %s', async (words, label, sentence) => {
  const effect = effectOf(await listed(words), NOW_MS)
  expect([effect.label, effectText(effect)]).toEqual([label, expect.stringContaining(sentence)])
})

test('a ban that is over says so while its record lasts', async () => {
  expect(effectOf(await listed('SUB 42 HARD TTL 60'), NOW_MS + 60_000).label).toBe('Ban ended')
})

test.each([
  [{ lasts: 'persist' }, 'jwt:42 can connect only with a token issued after'],
  [{ hard: true, lasts: 'ttl' }, `jwt:42 cannot connect until ${at(3600)}`],
] as const)('the general form with %o says what it would do', (fields, sentence) => {
  const restriction = restrictionOf({ ...EMPTY_FORM, target: 'jwt:42', ...fields }, NOW_MS)
  expect(effectText(effectOf(restriction, NOW_MS))).toContain(sentence)
})
