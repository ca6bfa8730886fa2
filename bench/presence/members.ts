import { itemsOf } from '../../server/fleet/upstream/replies.ts'
import { askNode, waitUntil } from '../../test/support/topologies/ask-node.ts'
import { runLoad, withTokens, type LoadResult } from '../load.ts'
import type { BenchServer } from '../servers.ts'
import { benchToken } from '../tokens.ts'
import { ROOM } from './servers.ts'

/** Connections that are open at one time. */
const WAVE = 10_000

let users = 0

/** The load generator's arguments for WebSockets that each log in as a new user and subscribe to the room. */
export function newUsers(count: number): string[] {
  const tokens = Array.from({ length: count }, () => benchToken('HS256', { sub: `u${users++}` }))
  const load = ['--subs', `${count}`, '--pipeline', '1', '--messages', '1']
  return [...load, ...withTokens(`${tokens.join('\n')}\n`)]
}

/** New users log in, subscribe and disconnect. */
export function visit(server: BenchServer, count: number): LoadResult {
  const result = runLoad('respcast ws', server, newUsers(count))
  if (result === undefined) throw new Error('the load generator failed')
  return result
}

/** Fills an empty room with members in their grace period. @returns The result of each wave. */
export async function fill(server: BenchServer, count: number): Promise<LoadResult[]> {
  const waves: LoadResult[] = []
  for (let left = count; left > 0; left -= WAVE) waves.push(visit(server, Math.min(WAVE, left)))
  await untilCount(server, count)
  return waves
}

export async function countAt(server: BenchServer): Promise<number> {
  return Number(itemsOf(await askNode(server, 'PRESENCE', 'COUNT', ROOM))[0])
}

export function untilCount(server: BenchServer, count: number): Promise<void> {
  return waitUntil(`${count} members`, async () => (await countAt(server)) === count, 60_000)
}
