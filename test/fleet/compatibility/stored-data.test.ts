import { appendFileSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { describe, expect, test } from 'vitest'
import {
  changeRevocations,
  expectAudit,
  expectChangedRevocations,
  expectOutcomes,
  expectState,
} from '../../compatibility/support/expectations.ts'
import {
  emptyDisk,
  isInGate,
  oldDisk,
  oldUpstream,
  recordedGateways,
} from '../../compatibility/support/recorded-gateway.ts'
import { newDirectory, serverForTest } from '../../compatibility/support/test-servers.ts'
import { upstreamForTest } from '../../compatibility/support/upstream.ts'
import { variants } from '../../support/variants.ts'

describe.each(variants(recordedGateways(), isInGate))(
  'a gateway on the $variant entries of $release',
  (recorded) => {
    const { expected } = recorded

    test('opens the upstream keys with an empty disk', async () => {
      const { port: upstreamPort } = await oldUpstream(recorded)
      const gateway = await serverForTest({ dir: emptyDisk(recorded), upstreamPort })
      await expectState(gateway, expected)
      await expectOutcomes(gateway, expected)
    })

    test('opens the upstream keys with its disk, and changes them', async () => {
      const { port: upstreamPort } = await oldUpstream(recorded)
      const gateway = await serverForTest({ dir: oldDisk(recorded), upstreamPort })
      await expectState(gateway, expected)
      await expectAudit(gateway, expected)
      await expectOutcomes(gateway, expected)
      await changeRevocations(gateway, expected)
      await expectChangedRevocations(gateway, expected)
    })

    test('restores an empty upstream from its disk', async () => {
      const { port: upstreamPort } = await upstreamForTest()
      const dir = oldDisk(recorded)
      // The disk knows a second gateway, which never returns.
      appendFileSync(join(dir, 'respcast.conf'), 'upstream-rejoin-wait 1\n')
      await serverForTest({ dir, upstreamPort })
      const joined = await serverForTest({ dir: emptyDisk(recorded), upstreamPort })
      await expectState(joined, expected)
      await expectOutcomes(joined, expected)
    })

    if (!recorded.hasUserDigests) return

    // Commands have changed `role:member`, so only its digests show whether a file has an edit of it.
    test.each([
      ['keeps a shared user that its file has unchanged', '&room:*', '&room:* &user:{sub}:*'],
      ['applies a user that its file has edited', '&edited', '&edited'],
    ])('on a new disk, %s', async (_name, configured, applied) => {
      const { port: upstreamPort } = await oldUpstream(recorded)
      const dir = newDirectory({ signed: recorded.variant === 'signed', hasHistory: true })
      const file = join(dir, 'users.acl')
      writeFileSync(file, readFileSync(file, 'utf8').replace('&room:*', configured))
      const gateway = await serverForTest({ dir, upstreamPort })
      expect(await gateway.run('ACL', 'GETUSER', 'role:member')).toMatchObject({
        channels: applied,
      })
    })
  },
)
