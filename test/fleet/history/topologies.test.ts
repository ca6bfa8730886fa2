import { describe, expect, onTestFinished, test } from 'vitest'
import { historyNames } from '../../../server/history/upstream/names.ts'
import { keySlot } from '../../../server/foundation/base/key-slot.ts'
import type { RespValue } from '../../../shared/protocol/resp/types.ts'
import { LineConnection } from '../../support/wire/line-connection.ts'
import { eventually, tokenOf } from '../../support/upstream/real-fleet.ts'
import { askNode, textOf } from '../../support/topologies/ask-node.ts'
import { startStableCluster } from '../../support/topologies/cluster.ts'
import { GatewayProcess } from '../../support/topologies/gateway.ts'
import type { Node } from '../../support/topologies/node.ts'
import { startStableTrio } from '../../support/topologies/sentinel.ts'
import type { Topology } from '../../support/topologies/topology.ts'
import { variant } from '../../support/variants.ts'

const STATE = historyNames('default').state
const SLOT = keySlot(STATE)

/** Checks native and gateway publishes and a deletion, then the fault, then that a gap was announced and recording goes on. */
async function survives(topology: Topology, fault: () => Promise<void>): Promise<string[]> {
  const options = { upstream: topology.url, directives: ['--history', 'room:*', 'sender', 'yes'] }
  const [a, b] = await Promise.all([GatewayProcess.start(options), GatewayProcess.start(options)])
  onTestFinished(async () => {
    await Promise.all([a.stop(), b.stop()])
  })
  const follower = await LineConnection.follow(a.port, 'room:1')
  const atB = await LineConnection.follow(b.port, 'room:2')
  const session = await LineConnection.open(b.port, await tokenOf('ann'))
  await askNode({ port: await topology.portFor('room:1') }, 'PUBLISH', 'room:1', 'native')
  await eventually(() => follower.events).toEqual(['native'])
  await session.ask('PUBLISH', 'room:1', 'signed')
  await eventually(() => follower.pushes('xmessage')[1]?.[4]).toBe('jwt:ann')
  const admin = await LineConnection.open(a.port)
  await admin.ask('PUBLISH', 'room:2', 'deleted')
  expect(await admin.ask('XSCAN', '0', 'MATCH', '*2')).toEqual(['0', 'room:2', '0'])
  expect(await admin.ask('XDEL', 'room:2', ...(await admin.ask('XPOSITION')))).toEqual(['1'])
  expect((await LineConnection.follow(b.port, 'room:2', '0')).events).toEqual([])

  await fault()
  // Until gateway b has noticed too, it may publish to the old master.
  for (const one of [follower, atB]) await eventually(() => one.events).toContain('gap')
  await eventually(async () => (await session.ask('PUBLISH', 'room:1', 'after'))[0]).toMatch(
    /^\d+$/,
  )
  await eventually(() => follower.events.at(-1)).toBe('after')
  return (await LineConnection.follow(b.port, 'room:1', '0')).events
}

describe('history continues in a new epoch', () => {
  test('after a failover by Sentinel', async () => {
    const trio = await startStableTrio()
    onTestFinished(() => trio.stop())
    expect(await survives(trio, () => trio.failOver())).toEqual(['native', 'signed', 'after'])
  })

  variant('after a bus link to its master has broken', async () => {
    const cluster = await startStableCluster()
    onTestFinished(() => cluster.stop())
    const owner = await cluster.ownerOf(SLOT)
    const other = (await cluster.masters()).find((node) => node !== owner) as Node
    const polls = async () =>
      textOf(await owner.ask('INFO', 'commandstats')).match(/cluster\|links:calls=(\d+)/)?.[1]
    const breakLinks = async () => {
      // Both gateways have to know the links from before.
      await eventually(async () => Number(await polls())).toBeGreaterThanOrEqual(3)
      const id = textOf(await other.ask('CLUSTER', 'MYID'))
      const created = async () => {
        const links = (await owner.ask('CLUSTER', 'LINKS')) as RespValue[][]
        return links.find((link) => textOf(link[1]) === 'from' && textOf(link[3]) === id)?.[5]
      }
      const before = await created()
      await other.ask('CONFIG', 'SET', 'cluster-link-sendbuf-limit', '1')
      await eventually(async () => {
        // Redis 7.0 frees only a link that has something to send.
        await other.ask('PUBLISH', 'filler', 'x'.repeat(100_000))
        return created()
      }).not.toBe(before)
      await other.ask('CONFIG', 'SET', 'cluster-link-sendbuf-limit', '0')
      // Each gateway ends the epoch when it sees the new link. A publish before the last one has could fall into that gap.
      await eventually(created).toBeDefined()
      const polled = Number(await polls())
      await eventually(async () => Number(await polls())).toBeGreaterThanOrEqual(polled + 6)
      await eventually(async () => textOf(await owner.ask('HGET', STATE, 'broken'))).toBe('0')
    }
    expect(await survives(cluster, breakLinks)).toEqual(['native', 'signed', 'after'])
  })

  test('after a failover in a cluster', async () => {
    const cluster = await startStableCluster()
    onTestFinished(() => cluster.stop())
    const failOver = async () => cluster.failOver(await cluster.ownerOf(SLOT))
    expect(await survives(cluster, failOver)).toEqual(['native', 'signed', 'after'])
  })
})
