import type { Client, ClientOrigin, TransportName } from '../../access/client/client.ts'
import { clientMemory } from '../../access/client/describe.ts'
import { HELD_SPACES, type HeldSpace } from '../../core/pubsub/subscriber.ts'
import type { Scheduler } from '../../foundation/base/scheduler.ts'

/** The transports and listeners that go together. */
export const CONNECTION_KINDS: readonly {
  readonly transport: TransportName
  readonly listener: ClientOrigin['listener']
}[] = [
  { transport: 'tcp', listener: 'resp' },
  { transport: 'tls', listener: 'resp' },
  { transport: 'unix', listener: 'resp' },
  { transport: 'websocket', listener: 'public' },
  { transport: 'websocket', listener: 'admin' },
  { transport: 'sse', listener: 'public' },
  { transport: 'http', listener: 'public' },
  { transport: 'api', listener: 'public' },
  { transport: 'api', listener: 'admin' },
]

/** The most that one client of a transport holds. */
export interface Largest {
  /** Channels, followed or not, shard channels and presence watches. */
  subscriptions: number
  patterns: number
}

/** Sums over all clients of values that only they keep. Sizes are bytes. */
export interface Census {
  /** Clients by `transport listener`. */
  readonly clients: Map<string, number>
  notLoggedIn: number
  /** Clients whose socket is full. */
  blocked: number
  readonly subscriptions: Record<HeldSpace, number>
  readonly largest: Record<TransportName, Largest>
  heldBytes: number
  largestHeldBytes: number
  queryBytes: number
  memoryBytes: number
}

/**
 * Visits each client once a scrape, so that nothing has to be counted per message. Many are visited in slices: 100,000 take 90 ms.
 */
export function takeCensus(clients: Iterable<Client>, scheduler: Scheduler): Promise<Census> {
  const census = emptyCensus()
  return new Promise((resolve) => {
    scheduler.forEach(
      clients,
      (client) => count(client, census),
      () => resolve(census),
    )
  })
}

/** The census of nobody. */
export function emptyCensus(): Census {
  return {
    clients: new Map(),
    notLoggedIn: 0,
    blocked: 0,
    subscriptions: { channel: 0, pattern: 0, shard: 0, follow: 0, watch: 0 },
    largest: {
      tcp: none(),
      tls: none(),
      unix: none(),
      websocket: none(),
      sse: none(),
      http: none(),
      api: none(),
    },
    heldBytes: 0,
    largestHeldBytes: 0,
    queryBytes: 0,
    memoryBytes: 0,
  }
}

/** The key of {@link Census.clients}. */
export function connectionKind({
  transport,
  listener,
}: Pick<ClientOrigin, 'transport' | 'listener'>): string {
  return `${transport} ${listener}`
}

function none(): Largest {
  return { subscriptions: 0, patterns: 0 }
}

function count(client: Client, census: Census): void {
  const { origin } = client
  const { heldBytes, isBlocked } = client.output
  const kind = connectionKind(origin)
  census.clients.set(kind, (census.clients.get(kind) ?? 0) + 1)
  if (!client.authenticated) census.notLoggedIn++
  if (isBlocked) census.blocked++
  census.heldBytes += heldBytes
  census.largestHeldBytes = Math.max(census.largestHeldBytes, heldBytes)
  census.queryBytes += client.queryBytes
  census.memoryBytes += clientMemory(client)
  if (client.subscriptions.any) countSubscriptions(client, census)
}

function countSubscriptions({ origin, subscriptions }: Client, census: Census): void {
  const held = { channel: 0, pattern: 0, shard: 0, follow: 0, watch: 0 }
  for (const space of HELD_SPACES) {
    held[space] = subscriptions.names(space).size
    census.subscriptions[space] += held[space]
  }
  const largest = census.largest[origin.transport]
  largest.subscriptions = Math.max(
    largest.subscriptions,
    held.channel + held.shard + held.follow + held.watch,
  )
  largest.patterns = Math.max(largest.patterns, held.pattern)
}
