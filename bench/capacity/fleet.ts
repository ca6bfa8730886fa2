import { execFileSync } from 'node:child_process'
import { keySlot } from '../../server/foundation/base/key-slot.ts'
import { historyNames } from '../../server/history/upstream/names.ts'
import { freePort } from '../../test/support/network/free-port.ts'
import { waitUntil } from '../../test/support/topologies/ask-node.ts'
import { startStableCluster } from '../../test/support/topologies/cluster.ts'
import type { Node } from '../../test/support/topologies/node.ts'
import { BACKEND_DIRECTIVES } from '../backend/callers.ts'
import { infoOf } from '../network/fleet.ts'
import { LOAD_CPU, publishes, SERVER_CPU, startRespcast, type BenchServer } from '../servers.ts'

const NAMESPACE = 'bench'

export interface FleetOptions {
  readonly gateways: number
  readonly ioThreads: number
  readonly hasReplicas: boolean
  /** Of the inboxes' history, in seconds. */
  readonly age: number
  readonly maxIds: number
}

/** Gateways of one build in front of three primaries. All processes share all cores. */
export interface Fleet {
  /** The first has history, presence and publish ids. */
  readonly primaries: readonly Node[]
  readonly gateways: readonly BenchServer[]
}

/** @param onEnd Registers something to stop, in reverse order. */
export async function startFleet(
  root: string,
  options: FleetOptions,
  onEnd: (stop: () => unknown) => void,
): Promise<Fleet> {
  const { ioThreads, hasReplicas, age, maxIds } = options
  const directives = ['--io-threads', `${ioThreads}`, '--enable-debug-command', 'yes']
  const cluster = await startStableCluster({ hasReplicas, directives })
  onEnd(() => cluster.stop())
  const lines = [
    ...BACKEND_DIRECTIVES,
    `upstream ${cluster.url}`,
    `upstream-namespace ${NAMESPACE}`,
    `history inbox:* age ${age}`,
    'history-max-memory 1gb',
    'presence room:*',
    // Shorter than by default, so that a load's work ends soon after it.
    'presence-grace 1',
    'upstream-linger 1',
    `publish-max-ids ${maxIds}`,
  ]
  const gateways: BenchServer[] = []
  while (gateways.length < options.gateways) {
    const gateway = await startRespcast(await freePort(), await freePort(), root, 0, lines)
    onEnd(() => gateway.stop())
    execFileSync('taskset', ['-acp', `${SERVER_CPU},${LOAD_CPU}`, `${gateway.pid}`])
    await publishes(gateway.port)
    gateways.push(gateway)
  }
  const hasRecorders = async () => (await infoOf(gateways[0], 'history_recorders')) === 2
  await waitUntil('two recorders', hasRecorders)
  const owner = await cluster.ownerOf(keySlot(historyNames(NAMESPACE).state))
  const others = (await cluster.masters()).filter((node) => node !== owner)
  return { primaries: [owner, ...others], gateways }
}
