import { expect, test } from 'vitest'
import { decodeNode } from '../../../../../server/fleet/control/codec.ts'
import { Fleet, type FleetGateway } from '../../../../support/upstream/control-fleet.ts'

const serves = ({ control }: FleetGateway): boolean => control.refusal === undefined
const errorsOf = ({ lines }: FleetGateway) => lines.filter(({ level }) => level === 'error')

async function pair(first: string, second: string) {
  const fleet = new Fleet()
  const peer = await fleet.add({ name: 'peer', version: first })
  const joiner = await fleet.add({ name: 'joiner', version: second })
  await fleet.pass(3_000)
  return { fleet, peer, joiner }
}

test.each([
  ['0.7.0', '0.7.9', true],
  ['0.6.0', '0.7.9', true],
  ['0.10.0-rc.1', '0.9.0', true],
  ['0.5.9', '0.7.0', false],
  ['0.9.0', '0.7.9', false],
  ['1.7.0', '0.7.0', false],
  ['', '0.7.0', true],
  ['0.0.0', '0.7.0', true],
  ['0.7.0', '0.0.0', true],
])('beside version %j, a gateway of %j joins: %s', async (first, second, joins) => {
  const { peer, joiner } = await pair(first, second)
  expect([serves(peer), serves(joiner)]).toEqual([true, joins])
})

test('a rejected gateway names the peer, its version and the remedy, and logs that once', async () => {
  const { joiner } = await pair('0.5.0', '0.7.0')
  const problem = /'peer' runs version 0\.5\.0.*one minor version at a time, or stop all gateways/
  expect(joiner.control.problems).toEqual([expect.stringMatching(problem)])
  expect(errorsOf(joiner)).toMatchObject([{ msg: joiner.control.problems[0] }])
})

test('a rejected gateway holds up neither a change nor the start of another gateway', async () => {
  const { fleet, peer } = await pair('0.7.0', '0.9.0')
  expect(await fleet.revoke(peer, 'ann')).toMatchObject({ state: 'committed', missing: [] })
  expect(serves(await fleet.add({ version: '0.6.0' }))).toBe(true)
})

test('a rejected gateway shares its revocations only once the peer has stopped', async () => {
  const { fleet, peer, joiner } = await pair('0.5.0', '0.7.0')
  expect(await fleet.revoke(joiner, 'ann')).toMatchObject({ state: 'unreachable', isSent: false })
  await fleet.pass(3_000)
  const keys = () => fleet.server.readState().registers.map(({ key }) => key)
  expect(keys()).not.toContain('r:ann')
  await fleet.outcome(peer.control.stop())
  await fleet.pass(2_000)
  expect([serves(joiner), joiner.control.problems]).toEqual([true, []])
  expect(keys()).toContain('r:ann')
})

test('a rejected gateway joins when the lease of a crashed peer ends', async () => {
  const { fleet, peer, joiner } = await pair('0.5.0', '0.7.0')
  fleet.kill(peer)
  await fleet.pass(8_000)
  expect(serves(joiner)).toBe(false)
  await fleet.pass(4_000)
  expect(serves(joiner)).toBe(true)
})

test('of two rejected gateways that are too far apart, one joins', async () => {
  const { fleet, peer, joiner } = await pair('0.5.0', '0.7.0')
  const other = await fleet.add({ version: '0.9.0' })
  await fleet.outcome(peer.control.stop())
  await fleet.pass(5_000)
  expect([joiner, other].filter(serves)).toHaveLength(1)
})

test('a gateway that serves keeps its lease, and logs each such peer once', async () => {
  const fleet = new Fleet()
  const gateway = await fleet.add({ version: '0.7.0' })
  // These have no version check.
  for (const id of ['one', 'two'])
    fleet.server.heartbeat(decodeNode(id, 9, '{"version":"0.5.0"}'), 60_000)
  await fleet.pass(30_000)
  expect([gateway.fences, gateway.control.problems]).toEqual([[false], []])
  expect(errorsOf(gateway)).toMatchObject([{ node: 'one' }, { node: 'two' }])
})
