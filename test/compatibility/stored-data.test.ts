import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { describe, expect, test } from 'vitest'
import {
  changeRevocations,
  expectAudit,
  expectChangedRevocations,
  expectOutcomes,
  expectState,
} from './support/expectations.ts'
import { listFixtures, readFixture, releases } from './support/releases.ts'
import { moderationOf, stateOf, type Expected } from './support/state.ts'
import { recordedDirectory, serverForTest } from './support/test-servers.ts'

describe.each(releases())('data written by $name', ({ name, hasGateways }) => {
  describe.each(listFixtures(name, 'standalone'))('a standalone server with %s', (variant) => {
    const expected = readFixture(name, 'standalone', variant, 'expected.json') as Expected

    test('opens with every setting, user, revocation and audit record', async () => {
      const server = await serverForTest({ dir: recordedDirectory(name, 'standalone', variant) })
      const settings = await server.run('CONFIG', 'GET', ...Object.keys(expected.settings))
      expect(settings).toEqual(expected.settings)
      await expectState(server, expected)
      await expectAudit(server, expected)
      await expectOutcomes(server, expected)
    })

    test('keeps all of it when the files are written again', async () => {
      const dir = recordedDirectory(name, 'standalone', variant)
      const auditLog = (): string => readFileSync(join(dir, 'token-audit.log'), 'utf8')
      const recordedAudit = auditLog()
      const first = await serverForTest({ dir })
      await changeRevocations(first, expected)
      await first.run('CONFIG', 'REWRITE')
      await first.stop()

      const second = await serverForTest({ dir })
      await expectChangedRevocations(second, expected)
      const { users, audit } = await stateOf(second)
      expect(users).toEqual(expected.users)
      expect(audit).toMatchObject([{ action: 'unrevoke' }, { action: 'revoke' }, ...expected.audit])
      expect(auditLog().startsWith(recordedAudit)).toBe(true)
      const lines = auditLog().trimEnd().split('\n')
      expect(lines.map((line): unknown => JSON.parse(line)).toReversed()).toMatchObject(
        audit.map(({ action, id }) => ({ action, id })),
      )
      if (expected.moderation)
        expect(await moderationOf(second)).toHaveLength(expected.moderation.length + 2)
    })
  })

  describe.each(hasGateways ? listFixtures(name, 'gateway') : [])(
    'a gateway with %s entries',
    (variant) => {
      const expected = readFixture(name, 'gateway', variant, 'expected.json') as Expected

      test('opens its disk as a standalone server', async () => {
        const server = await serverForTest({ dir: recordedDirectory(name, 'gateway', variant) })
        await expectState(server, expected)
        await expectAudit(server, expected)
        await expectOutcomes(server, expected)
      })
    },
  )
})
