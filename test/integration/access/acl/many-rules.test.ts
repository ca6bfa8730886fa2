import { describe, expect, test } from 'vitest'
import { describeUser } from '../../../../server/access/acl/describe.ts'
import { parseAclFile } from '../../../../server/access/acl/file.ts'
import { mayGain, mayLoseSubscriptions } from '../../../../server/access/acl/impact.ts'
import { MAX_SHARED_RULE_BYTES } from '../../../../server/access/acl/shared-limit.ts'
import type { User } from '../../../../server/access/acl/user.ts'
import { encodeEntry, problemOfEntry } from '../../../../server/fleet/control/codec.ts'
import { CommandSets } from '../../../../server/access/token/grant/token-commands.ts'
import { countOperations } from '../../../support/core/count-operations.ts'
import { coreWithControl } from '../../../support/upstream/fake-control.ts'
import { command, TestCore } from '../../../support/core/test-core.ts'
import { catalog, newTable, userOf } from '../../../unit/access/acl/support.ts'

const times = (count: number, make: (i: number) => string): string =>
  Array.from({ length: count }, (_, i) => make(i)).join(' ')

const KINDS: Readonly<Record<string, (count: number) => string>> = {
  channels: (count) => times(count, (i) => `&room:${i}`),
  keys: (count) => times(count, (i) => `%R~key:${i} %W~key:${i}`),
  passwords: (count) => times(count, (i) => `>secret${i}`),
  'removed passwords': (count) =>
    `${times(count, (i) => `>secret${i}`)} ${times(count, (i) => `<secret${i}`)}`,
  'first arguments': (count) => times(count, (i) => `+subscribe|room:${i}`),
  'commands after first arguments': (count) =>
    `${times(count, (i) => `+select|${i}`)} ${times(count, () => '+ping -echo')}`,
  selectors: (count) => times(count, (i) => `(&room:${i} +subscribe)`),
  'channels of one selector': (count) => `(+subscribe ${times(count, (i) => `&room:${i}`)})`,
}

const identityOf = (user: User) => ({ user, ceilings: [], token: undefined })

/** Each step prepares its input, and returns the work to count. */
const STEPS: Readonly<Record<string, (rules: string) => () => unknown>> = {
  'applying and describing': (rules) => () => describeUser(userOf(rules)),
  'reading an ACL file': (rules) => () =>
    parseAclFile(catalog, `user u ${rules}\n`, 'users.acl', newTable().ruleOptions),
  'comparing two versions of a user': (rules) => {
    const [before, after] = [userOf(`(&first +ping) ${rules}`), userOf(rules)]
    return () => [
      mayLoseSubscriptions(before, after),
      mayGain(identityOf(before), identityOf(after)),
    ]
  },
  'compiling a role for tokens': (rules) => {
    const { selectors } = userOf(rules)
    const sets = new CommandSets(catalog)
    return () => selectors.map((selector) => sets.of(sets.restrict(selector)))
  },
}

describe.each(Object.entries(STEPS))('The work of %s', (_step, prepare) => {
  test.each(Object.entries(KINDS))('is linear in the number of %s', (_kind, rulesOf) => {
    const [few, many] = [500, 2_000].map((count) => countOperations(prepare(rulesOf(count))))
    expect(many).toBeLessThanOrEqual(4.5 * (few as number))
  })
})

test('sessions that share their selectors are compared once', () => {
  const [before, after] = [userOf(`&old ${KINDS['channels']?.(2_000)}`), userOf('&room:1')]
  const compare = (): unknown => mayGain(identityOf({ ...before }), identityOf({ ...after }))
  expect(countOperations(compare)).toBeGreaterThan(2_000)
  expect(countOperations(compare)).toBeLessThan(10)
})

describe('A user with many selectors', () => {
  const rules = times(1_000, (i) => `(&room:${i} &all +subscribe)`)
  const gains = (after: string): boolean =>
    mayGain(identityOf(userOf(rules)), identityOf(userOf(after)))

  test('gains nothing when a selector is removed or narrowed', () => {
    expect(gains(rules.replace('(&room:0 &all +subscribe) ', ''))).toBe(false)
    expect(gains(rules.replace('&room:7 &all', '&room:7'))).toBe(false)
  })

  test('gains when a selector is widened', () => {
    expect(gains(rules.replace('&room:7 &all', '&room:7 &room:8'))).toBe(true)
  })
})

describe('ACL SETUSER above the size that gateways can share', () => {
  const rules = times(40_000, (i) => `&room:${i}`).split(' ')
  const setUser = (name: string, words: readonly string[]): Buffer =>
    command('ACL', 'SETUSER', name, ...words)

  test('is rejected before a rule is applied, and nothing is committed', () => {
    const { server, control } = coreWithControl({})
    const admin = server.connect()
    // Applying the first rule would fail with another error.
    admin.write(setUser('role:x', ['+no-such-command', ...rules]))
    expect(admin.read()).toMatch(/^-ERR not committed: the rules of a user exceed 262144 bytes/)
    expect(control.requests).toEqual([])
  })

  test('counts a repeated rule once', () => {
    const { server, control } = coreWithControl({})
    server.connect().write(setUser('role:x', Array<string>(40_000).fill('&room:1234')))
    expect(control.requests).toHaveLength(1)
  })

  test('is accepted by a standalone server, and for a local user', async () => {
    const local = coreWithControl({ 'upstream-local-users': 'ops' }).server
    for (const server of [new TestCore(), local]) {
      const admin = server.connect()
      admin.write(setUser('ops', rules))
      await admin.settled()
      expect(admin.read()).toBe('+OK\r\n')
      expect(server.users.get('ops')?.selectors[0].channels).toHaveLength(40_000)
    }
  })

  test('has the limit of the shared log', () => {
    const problemOf = (bytes: number): string | undefined => {
      const uuid = '0'.repeat(16)
      const registers = [{ key: 'u:x', version: 1, uuid, value: 'x'.repeat(bytes) }]
      const entry = { uuid, origin: { node: uuid, user: '', address: '' }, atMs: 1, registers }
      return problemOfEntry(entry, encodeEntry(entry))
    }
    expect(problemOf(MAX_SHARED_RULE_BYTES)).toBeUndefined()
    expect(problemOf(MAX_SHARED_RULE_BYTES + 1)).toMatch(/cannot be shared/)
  })
})
