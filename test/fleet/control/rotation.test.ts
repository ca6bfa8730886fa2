import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, test } from 'vitest'
import { folderWith } from '../../support/folder.ts'
import { eventually, fieldsOf, RealFleet, tokenOf } from '../../support/upstream/real-fleet.ts'
import { TEST_SECRET } from '../../support/server.ts'

const [OLD, NEW] = ['a'.repeat(32), 'b'.repeat(32)]

/** Two gateways that read the same secret file. */
async function twoWith(directive: string, env = {}) {
  const path = join(folderWith({ secret: OLD }), 'secret')
  const fleet = await RealFleet.start()
  const options = { directives: { [directive]: path }, env }
  const [one, two] = [await fleet.add('one', options), await fleet.add('two', options)]
  return { fleet, path, options, one, two }
}

test('reloads rotate the control key in three steps without losing a revocation', async () => {
  const { fleet, path, options, one, two } = await twoWith('upstream-control-key-file')
  const steps = [`${OLD}\n${NEW}`, `${NEW}\n${OLD}`, NEW]
  for (const [step, keys] of steps.entries()) {
    writeFileSync(path, keys)
    one.reload()
    await two.ask(`TOKEN REVOKE SUB ${step} HARD PERSIST`)
    two.reload()
  }
  for (const member of [one, two, await fleet.add('three', options)]) {
    for (const step of steps.keys()) {
      const token = await tokenOf(`${step}`)
      await eventually(() => member.ask(`AUTH jwt ${token}`)).toMatch(/^-WRONGPASS/)
    }
  }
})

test('a gateway that reloads the control key late applies the changes that it rejected', async () => {
  const { path, one, two } = await twoWith('upstream-control-key-file')
  const auth = `AUTH jwt ${await tokenOf('ann')}`
  writeFileSync(path, NEW)
  one.reload()
  await one.ask('TOKEN REVOKE SUB ann HARD PERSIST')
  await eventually(() =>
    two.metric('respcast_control_rejected_total{reason="forged"}'),
  ).toBeGreaterThan(0)
  expect(await two.ask(auth)).toBe('OK')
  two.reload()
  await eventually(() => two.ask(auth)).toMatch(/^-WRONGPASS/)
})

test('a gateway reconnects with its old password while the password file is empty', async () => {
  const path = join(folderWith({ secret: OLD }), 'secret')
  const fleet = await RealFleet.start()
  await fleet.upstream.ask('ACL', 'SETUSER', 'gateway', 'on', `>${OLD}`, '~*', '&*', '+@all')
  const one = await fleet.add('one', {
    directives: { 'upstream-user': 'gateway', 'upstream-password-file': path },
  })
  writeFileSync(path, '')
  one.reload()
  expect(one.warnings(/reload failed/)).toHaveLength(1)
  await fleet.upstream.ask('CLIENT', 'KILL', 'USER', 'gateway')
  await eventually(() => one.ask('PUBLISH news hello')).toBe(0)
})

test('a gateway that misses a secret rotation is reported until it reloads', async () => {
  const { path, one, two } = await twoWith('jwt-secret-file', { RESPCAST_CONF_JWT_SECRET: '' })
  const auth = `AUTH jwt ${await tokenOf('ann')}`
  const expectMismatches = async (count: number): Promise<void> => {
    for (const member of [one, two]) {
      await eventually(() => member.metric('respcast_control_mismatched_nodes')).toBe(count)
      const keys = Object.values(await member.nodes()).map(
        (node) => fieldsOf(node['digests']!)['keys'],
      )
      expect(new Set(keys).size).toBe(count + 1)
    }
  }
  writeFileSync(path, TEST_SECRET)
  one.reload()
  expect([await one.ask(auth), await two.ask(auth)]).toEqual(['OK', '-WRONGPASS invalid token'])
  await expectMismatches(1)
  await eventually(() => one.warnings(/mismatch/)).toMatchObject([{ node: 'two', what: 'keys' }])
  two.reload()
  expect(await two.ask(auth)).toBe('OK')
  await expectMismatches(0)
})
