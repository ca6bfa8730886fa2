import { readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { describe, expect, test } from 'vitest'
import { restoreKeys, type DumpedKey } from './support/dump.ts'
import { readFixture, releases, RELEASES_DIR } from './support/releases.ts'
import type { ServerProcess } from './support/server.ts'
import { outcomeOf, runProbes, stateOf, type Expected } from './support/state.ts'
import { recordedDirectory, serverForTest, upstreamForTest } from './support/test-servers.ts'
import { HAS_UPSTREAM } from './support/upstream.ts'

const REVOKED = '-WRONGPASS token revoked'

/** Checks every user and revocation. Replies may gain fields. */
async function expectState(server: ServerProcess, expected: Expected): Promise<void> {
  const { users, revocations } = await stateOf(server)
  expect(users).toEqual(expected.users)
  expect(revocations).toMatchObject(expected.revocations)
}

async function expectAudit(server: ServerProcess, expected: Expected): Promise<void> {
  expect((await stateOf(server)).audit).toMatchObject(expected.audit)
}

/** Checks that each token is accepted or rejected as it was by the release. */
async function expectOutcomes(server: ServerProcess, { probes }: Expected): Promise<void> {
  expect(await runProbes(server, probes)).toEqual(probes)
}

/** Adds a revocation and lifts a recorded one by its recorded id. */
async function changeRevocations(server: ServerProcess, expected: Expected): Promise<void> {
  const banned = expected.revocations.find(({ target }) => target === 'banned')
  await server.run('TOKEN', 'REVOKE', 'SUB', 'after-upgrade', 'HARD', 'PERSIST')
  await server.run('TOKEN', 'UNREVOKE', String(Number(banned?.['id'])))
}

async function expectChangedRevocations(server: ServerProcess, expected: Expected): Promise<void> {
  expect(await outcomeOf(server, { claims: { sub: 'after-upgrade' } })).toBe(REVOKED)
  expect(await outcomeOf(server, { claims: { sub: 'banned' } })).toBe('accepted')
  const { revocations } = await stateOf(server)
  const kept = expected.revocations.filter(({ target }) => target !== 'banned')
  expect(revocations.filter(({ target }) => target !== 'after-upgrade')).toMatchObject(kept)
}

describe.each(releases())('data written by $name', ({ name, hasGateways }) => {
  const variants = (kind: string): string[] => readdirSync(join(RELEASES_DIR, name, kind))

  describe.each(variants('standalone'))('a standalone server with %s', (variant) => {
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
    })
  })

  describe.each(hasGateways ? variants('gateway') : [])('a gateway with %s entries', (variant) => {
    const expected = readFixture(name, 'gateway', variant, 'expected.json') as Expected
    const keys = readFixture(name, 'gateway', variant, 'upstream.json') as readonly DumpedKey[]
    const oldDisk = (): string => recordedDirectory(name, 'gateway', variant)

    /** The configuration and the keys, with no users and no logs. */
    function emptyDisk(): string {
      const dir = oldDisk()
      for (const file of ['token.log', 'token-audit.log']) rmSync(join(dir, file))
      writeFileSync(join(dir, 'users.acl'), '')
      return dir
    }

    test('opens its disk as a standalone server', async () => {
      const server = await serverForTest({ dir: oldDisk() })
      await expectState(server, expected)
      await expectAudit(server, expected)
      await expectOutcomes(server, expected)
    })

    test.runIf(HAS_UPSTREAM)('opens the upstream keys with an empty disk', async () => {
      const upstream = await upstreamForTest()
      await restoreKeys(upstream, keys)
      const gateway = await serverForTest({ dir: emptyDisk(), upstreamPort: upstream.port })
      await expectState(gateway, expected)
      await expectOutcomes(gateway, expected)
    })

    test.runIf(HAS_UPSTREAM)(
      'opens the upstream keys with its disk, and changes them',
      async () => {
        const upstream = await upstreamForTest()
        await restoreKeys(upstream, keys)
        const gateway = await serverForTest({ dir: oldDisk(), upstreamPort: upstream.port })
        await expectState(gateway, expected)
        await expectAudit(gateway, expected)
        await expectOutcomes(gateway, expected)
        await changeRevocations(gateway, expected)
        await expectChangedRevocations(gateway, expected)
      },
    )

    test.runIf(HAS_UPSTREAM)('restores an empty upstream from its disk', async () => {
      const { port: upstreamPort } = await upstreamForTest()
      await serverForTest({ dir: oldDisk(), upstreamPort })
      const joined = await serverForTest({ dir: emptyDisk(), upstreamPort })
      await expectState(joined, expected)
      await expectOutcomes(joined, expected)
    })
  })
})
