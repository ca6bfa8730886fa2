import type { Client } from './client.ts'

const SPACES = ['channel', 'follow', 'shard', 'pattern', 'watch'] as const

/**
 * The channel that occurs most often in a client's queued output, or else its first subscription. A byte string. It walks the queue,
 * so it is only for a client that is being closed.
 */
export function backlogChannel({ output, subscriptions }: Client): string | undefined {
  const counts = new Map<string, number>()
  let busiest: string | undefined
  let most = 0
  output.dropQueued((_kind, _name, channel) => {
    const count = (counts.get(channel) ?? 0) + 1
    counts.set(channel, count)
    if (count > most) [busiest, most] = [channel, count]
    return false
  })
  if (busiest !== undefined) return busiest
  for (const space of SPACES) for (const name of subscriptions.names(space).keys()) return name
  return undefined
}
