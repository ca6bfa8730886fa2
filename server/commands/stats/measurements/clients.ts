import { CLOSE_NAMES } from '../../../access/client/close.ts'
import { HELD_SPACES } from '../../../core/pubsub/subscriber.ts'
import { CONNECTION_KINDS, connectionKind } from '../census.ts'
import { REJECTIONS } from '../counters.ts'
import type { Measured, Measurement, Sample } from './measurement.ts'
import { samplesBy } from './values.ts'

/** Connections, their limits and their memory. */
export const CLIENTS = [
  {
    metric: 'respcast_connected_clients',
    type: 'gauge',
    labels: ['transport', 'listener'],
    help: 'Connected clients.',
    details:
      'Transports: `tcp`, `tls`, `unix`, `websocket`, `sse`, `http`, `api`. Listeners: `resp`, `public`, `admin`.',
    info: { section: 'Clients', name: 'connected_clients', read: ({ clients }) => clients.size },
    readCensus: (census) =>
      CONNECTION_KINDS.map((kind) => ({
        labels: { ...kind },
        value: census.clients.get(connectionKind(kind)) ?? 0,
      })),
  },
  {
    metric: 'respcast_max_clients',
    type: 'gauge',
    help: 'Effective maxclients, capped by the open file limit.',
    info: { section: 'Clients', name: 'maxclients' },
    read: ({ config }) => config.integer('maxclients'),
  },
  {
    metric: 'respcast_clients_not_logged_in',
    type: 'gauge',
    help: 'Connected clients that have not logged in.',
    info: { section: 'Clients', name: 'unauthenticated_clients', read: countUnauthenticated },
    readCensus: (census) => census.notLoggedIn,
  },
  {
    metric: 'respcast_unauthenticated_evictions_total',
    type: 'counter',
    help: 'Unauthenticated clients evicted to make room for new connections.',
    read: ({ counters }) => counters.unauthenticatedEvicted,
  },
  {
    metric: 'respcast_http_connections',
    type: 'gauge',
    labels: ['listener'],
    help: 'Open HTTP connections, excluding WebSockets.',
    info: { section: 'Clients', name: 'http_connections' },
    read: ({ counters }) => fieldBy('listener', counters.http, 'open'),
  },
  {
    metric: 'respcast_http_connections_evicted_total',
    type: 'counter',
    labels: ['listener'],
    help: 'HTTP connections evicted by http-max-connections or admin-max-connections.',
    read: ({ counters }) => fieldBy('listener', counters.http, 'evicted'),
  },
  {
    metric: 'respcast_turns_yielded_total',
    type: 'counter',
    help: 'Times a connection yielded after using up ws-turn-budget or tcp-turn-budget.',
    read: ({ counters }) => counters.turnsYielded,
  },
  {
    metric: 'respcast_reply_waits_total',
    type: 'counter',
    help: 'Times a large reply, replay or snapshot waited for reply-rate-per-user or http-max-unsent-per-user.',
    read: ({ counters }) => counters.replyWaits,
  },
  {
    metric: 'respcast_blocked_clients',
    type: 'gauge',
    help: 'Clients whose socket is not writable (backpressure).',
    readCensus: (census) => census.blocked,
  },
  {
    metric: 'respcast_connections_received_total',
    type: 'counter',
    help: 'Connection attempts received.',
    info: { section: 'Stats', name: 'total_connections_received' },
    read: ({ counters }) => counters.connectionsReceived,
  },
  {
    metric: 'respcast_connections_rejected_total',
    type: 'counter',
    labels: ['reason'],
    help: 'Rejected connections, by reason, such as maxclients, a per-address limit, shutdown or protected mode.',
    details:
      'Reasons: `maxclients`, `address`, `rate`, `shutdown`, `protected-mode`, `proxy-protocol`.',
    info: { section: 'Stats', name: 'rejected_connections' },
    read: ({ counters }) => samplesBy('reason', counters.rejections, REJECTIONS),
  },
  {
    metric: 'respcast_origins_refused_total',
    type: 'counter',
    help: 'WebSocket, event stream and publish requests rejected because of their Origin.',
    read: ({ counters }) => counters.originsRefused,
  },
  {
    metric: 'respcast_http_failures_total',
    type: 'counter',
    labels: ['code'],
    help: 'Failed publish and event stream requests, by error code.',
    read: ({ counters }) => samplesBy('code', counters.httpFailures),
  },
  {
    metric: 'respcast_clients_closed_total',
    type: 'counter',
    labels: ['cause'],
    help: 'Closed client connections, by cause.',
    details:
      'Causes: a [close code name](protocol.md#close-codes), `quit`, `peer-closed`, `idle`, `killed`, `shutdown`, `query-buffer`, `cross-protocol`, `ping-flood`, `bad-frame`, `upstream-gap`, `other`.',
    read: closes,
  },
  {
    metric: 'respcast_output_limit_disconnections_total',
    type: 'counter',
    help: 'Clients disconnected for exceeding client-output-buffer-limit.',
    info: { section: 'Stats', name: 'client_output_buffer_limit_disconnections' },
    read: ({ counters }) => counters.outputLimitDisconnections,
  },
  {
    metric: 'respcast_query_buffer_disconnections_total',
    type: 'counter',
    help: 'Clients disconnected for too much pending input.',
    info: { section: 'Stats', name: 'client_query_buffer_limit_disconnections' },
    read: ({ counters }) => counters.queryBufferDisconnections,
  },
  {
    metric: 'respcast_evicted_clients_total',
    type: 'counter',
    help: 'Clients evicted by maxmemory-clients.',
    info: { section: 'Stats', name: 'evicted_clients' },
    read: ({ counters }) => counters.evictedClients,
  },
  {
    metric: 'respcast_held_output_bytes',
    type: 'gauge',
    help: 'Total output buffered for all clients.',
    readCensus: (census) => census.heldBytes,
  },
  {
    metric: 'respcast_held_output_largest_bytes',
    type: 'gauge',
    help: 'Largest output buffer of any client.',
    readCensus: (census) => census.largestHeldBytes,
  },
  {
    metric: 'respcast_query_buffer_bytes',
    type: 'gauge',
    help: 'Total input buffered for incomplete commands.',
    readCensus: (census) => census.queryBytes,
  },
  {
    metric: 'respcast_client_memory_bytes',
    type: 'gauge',
    help: 'Estimated memory used by all clients, as limited by maxmemory-clients.',
    readCensus: (census) => census.memoryBytes,
  },
  {
    metric: 'respcast_subscriptions',
    type: 'gauge',
    labels: ['space'],
    help: 'Subscriptions of all clients.',
    details:
      'Spaces: `channel`, `pattern`, `shard`, `follow` (`XSUBSCRIBE`), `watch` (`PRESENCE WATCH`).',
    readCensus: (census) =>
      HELD_SPACES.map((space) => ({ labels: { space }, value: census.subscriptions[space] })),
  },
  {
    metric: 'respcast_client_subscriptions_largest',
    type: 'gauge',
    labels: ['transport'],
    help: 'Highest number of channel and shard channel subscriptions of any client.',
    details: 'Watches count too.',
    readCensus: (census) => fieldBy('transport', census.largest, 'subscriptions'),
  },
  {
    metric: 'respcast_client_patterns_largest',
    type: 'gauge',
    labels: ['transport'],
    help: 'Highest number of pattern subscriptions of any client.',
    readCensus: (census) => fieldBy('transport', census.largest, 'patterns'),
  },
] as const satisfies readonly Measurement[]

function countUnauthenticated({ clients }: Measured): number {
  let count = 0
  for (const { authenticated } of clients.all()) if (!authenticated) count++
  return count
}

/** One field of each record, labeled with the record's key. */
function fieldBy<Field extends string>(
  label: string,
  records: Readonly<Record<string, Readonly<Record<NoInfer<Field>, number>>>>,
  field: Field,
): Sample[] {
  return samplesBy(
    label,
    Object.entries(records).map(([key, record]) => [key, record[field]]),
  )
}

function closes({ counters }: Measured): Sample[] {
  const samples = CLOSE_NAMES.map((cause) => ({
    labels: { cause },
    value: counters.closes.get(cause) ?? 0,
  }))
  let other = 0
  for (const [cause, count] of counters.closes) if (!CLOSE_NAMES.includes(cause)) other += count
  return [...samples, { labels: { cause: 'other' }, value: other }]
}
