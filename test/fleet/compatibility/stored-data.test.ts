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
  oldDisk,
  oldUpstream,
  recordedGateways,
} from '../../compatibility/support/recorded-gateway.ts'
import { stateOf } from '../../compatibility/support/state.ts'
import { newDirectory, serverForTest } from '../../compatibility/support/test-servers.ts'
import { upstreamForTest } from '../../compatibility/support/upstream.ts'

describe.each(recordedGateways())('a gateway on the $variant entries of $release', (recorded) => {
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

  // Commands have changed `role:member`. Only its digest shows that the file has no edit of it.
  test('applies only the edited user of a configuration on a new disk', async () => {
    const { port: upstreamPort } = await oldUpstream(recorded)
    const dir = newDirectory({ signed: recorded.variant === 'signed', hasHistory: true })
    const edit = (rules: string): string => rules.replace('+@all', '+@all -publish')
    const file = join(dir, 'users.acl')
    writeFileSync(file, edit(readFileSync(file, 'utf8')))
    const { users } = await stateOf(await serverForTest({ dir, upstreamPort }))
    expect(users).toEqual(expected.users.map(edit))
  })
})
