import { CLOSE_NAMES } from '../client/close.ts'
import { Counters, REJECTIONS } from '../stats/counters.ts'
import type { Rejection as RejectedEntry } from '../control/codec.ts'
import type { ControlFigures } from '../control/control.ts'
import { COMPARED_DIGESTS, differsIn } from '../control/membership/mismatches.ts'
import {
  RECORDER_STATES,
  workingRecorders,
  type Member,
  type SharedHistory,
} from '../history/upstream/members.ts'
import { deliveryLagMs } from '../stats/delivery-lag.ts'
import { receivedFromUpstream } from '../stats/received.ts'
import { usageOf } from '../history/usage.ts'
import { HELD_SPACES } from '../pubsub/subscriber.ts'
import { RESPCAST_VERSION } from '../base/version.ts'
import type { LinkFigures } from '../broker/status.ts'
import type { DownCause } from '../upstream/connection.ts'
import { CONNECTION_KINDS, connectionKind, type Census, type Largest } from './census.ts'
import {
  by,
  counted,
  counter,
  gauge,
  sumAndCount,
  summary,
  type Figure,
  type MetricsHost,
  type NumbersOf,
  type Sample,
} from './figure.ts'
import { PUBLISHING_FIGURES } from './publishing.ts'

/** A gauge that is a sum over all clients. */
function ofClients(name: string, help: string, field: NumbersOf<Census>): Figure {
  return gauge(name, help, (_server, census) => census[field])
}

/** A gauge of the client of each transport that holds most. */
function largest(name: string, help: string, field: keyof Largest): Figure {
  return by(
    ['transport'],
    gauge(name, help, (_server, census) =>
      Object.entries(census.largest).map(([transport, held]) => ({
        labels: { transport },
        value: held[field],
      })),
    ),
  )
}

/** Metrics of the server's work: messages, commands, permissions and tokens. */
const SERVER_FIGURES: readonly Figure[] = [
  by(
    ['version', 'node_version'],
    gauge(
      'respcast_build_info',
      'Always 1; the labels give the Respcast and Node.js versions.',
      () => [{ labels: { version: RESPCAST_VERSION, node_version: process.version }, value: 1 }],
    ),
  ),
  gauge(
    'respcast_pubsub_clients',
    'Clients with at least one subscription.',
    ({ registry }) => registry.subscriberCount,
  ),
  gauge('respcast_channels', 'Channels with at least one exact subscriber.', ({ registry }) =>
    registry.listing.channelCount('channel'),
  ),
  gauge(
    'respcast_patterns',
    'Distinct patterns with at least one subscriber.',
    ({ registry }) => registry.patternCount,
  ),
  gauge('respcast_shard_channels', 'Shard channels with at least one subscriber.', ({ registry }) =>
    registry.channelCount('shard'),
  ),
  counted(
    'respcast_messages_published_total',
    'Messages published through this gateway with PUBLISH or SPUBLISH.',
    'messagesPublished',
  ),
  counted(
    'respcast_messages_delivered_total',
    'Messages delivered, counted once per matching subscription.',
    'messagesDelivered',
  ),
  counted(
    'respcast_messages_too_large_total',
    'WebSocket deliveries skipped because the message exceeds ws-max-message-out.',
    'messagesTooLargeForWebSocket',
  ),
  counted(
    'respcast_patterns_dropped_total',
    'WebSocket pattern subscriptions dropped for exceeding ws-pattern-steps.',
    'patternsDropped',
  ),
  counted('respcast_received_bytes_total', 'Command bytes received from clients.', 'bytesIn'),
  counter(
    'respcast_sent_bytes_total',
    'Bytes of replies and pushes written to clients, excluding WebSocket frame headers.',
    ({ counters }) => counters.bytesOut,
  ),
  counted(
    'respcast_commands_processed_total',
    'Commands executed, including those in transactions.',
    'commandsProcessed',
  ),
  counted(
    'respcast_internal_errors_total',
    'Commands that failed with ERR internal error.',
    'internalErrors',
  ),
  by(
    ['code'],
    counter('respcast_error_replies_total', 'Error replies, by error code.', errorReplies),
  ),
  by(
    ['reason'],
    counter(
      'respcast_acl_denials_total',
      'ACL denials of a login, command, key or channel.',
      ({ aclLog }) =>
        Object.entries(aclLog.denied).map(([reason, value]) => ({ labels: { reason }, value })),
    ),
  ),
  by(
    ['result'],
    counter(
      'respcast_token_logins_total',
      'Token logins and refreshes, by result.',
      ({ counters }) => [
        { labels: { result: 'accepted' }, value: counters.tokensAccepted },
        { labels: { result: 'refused' }, value: counters.tokensRefused },
      ],
    ),
  ),
  by(
    ['reason'],
    counter(
      'respcast_login_failures_total',
      'Failed password and token logins, by reason. The reason is not sent to the client.',
      ({ counters }) =>
        [...counters.loginFailures].map(([reason, value]) => ({ labels: { reason }, value })),
    ),
  ),
  gauge(
    'respcast_token_sessions',
    'Clients authenticated with a token.',
    ({ tokens }) => tokens.size,
  ),
  gauge('respcast_revocations', 'Active revocations.', ({ tokens }) => tokens.revocations.size),
  by(
    ['log'],
    gauge(
      'respcast_durable_log_problem',
      '1 while token-log-file (log="revocations") or token-audit-file (log="audit") cannot be written.',
      durableLogProblems,
    ),
  ),
  counter(
    'respcast_log_lines_dropped_total',
    'Log lines dropped because the reader of the log stalled or the log could not be written.',
    ({ log }) => log.droppedLines?.() ?? 0,
  ),
  gauge(
    'respcast_backplane_ready',
    '1 while messages can be published to and received from the upstream; always 1 in standalone mode.',
    ({ brokerStatus }) => Number(brokerStatus.problems.length === 0),
  ),
  gauge(
    'respcast_draining',
    '1 while the server is draining connections before shutdown.',
    ({ drain }) => Number(drain.isDraining),
  ),
]

/** A figure of the upstream; without one it has no sample. */
function ofUpstream(
  make: typeof gauge,
  name: string,
  help: string,
  read: (figures: LinkFigures) => number | readonly Sample[],
): Figure {
  return make(name, help, ({ brokerStatus: { figures } }) => (figures ? read(figures) : []))
}

/** Causes that end a connection to the upstream. Their counters begin at 0, since `increase()` does not see one begin at 1. */
const DOWN_CAUSES: Readonly<Record<DownCause, 0>> = {
  closed: 0,
  silent: 0,
  authority: 0,
  refused: 0,
  protocol: 0,
  fenced: 0,
  lag: 0,
}

/** Causes of a gap, from 0 as well. */
const GAP_CAUSES = { ...DOWN_CAUSES, moved: 0, bus: 0 }

/** Reasons for which an entry of the shared log is not taken, from 0 as well. */
const REJECTED_ENTRIES: Readonly<Record<RejectedEntry | 'replayed' | 'unknown', 0>> = {
  unsigned: 0,
  forged: 0,
  broken: 0,
  replayed: 0,
  unknown: 0,
}

/** A sample for each label value that is known before it is counted, and for each that was counted. */
function countsBy(
  label: 'cause' | 'reason',
  known: Readonly<Record<string, number>>,
  counts: ReadonlyMap<string, number>,
): Sample[] {
  return [...new Map([...Object.entries(known), ...counts])].map(([name, value]) => ({
    labels: { [label]: name },
    value,
  }))
}

/** Metrics of the links to the upstream, with samples only where there is one. */
const UPSTREAM_FIGURES: readonly Figure[] = [
  by(
    ['role', 'address'],
    gauge(
      'respcast_upstream_link_up',
      '1 while the connection to an upstream node is up; the roles are subscriber, command, control and sentinel.',
      ({ brokerStatus }) =>
        brokerStatus.links.map(({ role, address, isUp }) => ({
          labels: { role, address },
          value: Number(isUp),
        })),
    ),
  ),
  by(
    ['cause'],
    ofUpstream(
      counter,
      'respcast_upstream_reconnects_total',
      'Upstream reconnections, by cause.',
      ({ reconnects }) => countsBy('cause', DOWN_CAUSES, reconnects),
    ),
  ),
  ofUpstream(
    gauge,
    'respcast_upstream_wanted',
    'Upstream subscriptions that this gateway needs.',
    ({ wanted }) => wanted,
  ),
  ofUpstream(
    gauge,
    'respcast_upstream_confirmed',
    'Upstream subscriptions that are confirmed.',
    ({ confirmed }) => confirmed,
  ),
  ofUpstream(
    gauge,
    'respcast_upstream_beacon_seconds',
    'Round-trip time of the last liveness probe through the upstream.',
    ({ beaconSeconds }) => (Number.isNaN(beaconSeconds) ? [] : beaconSeconds),
  ),
  gauge(
    'respcast_upstream_lag_seconds',
    'Delivery lag: how long messages wait in the upstream and in this gateway until they are written to subscribers.',
    (server) => {
      const { figures } = server.brokerStatus
      return figures ? deliveryLagMs(server, figures) / 1000 : []
    },
  ),
  ofUpstream(
    counter,
    'respcast_upstream_messages_skipped_total',
    'Messages that subscribers skipped because of upstream-max-lag.',
    ({ skipped }) => skipped,
  ),
  ofUpstream(
    summary,
    'respcast_upstream_publish_seconds',
    'Upstream publish latency.',
    ({ publishes, publishSeconds }) => sumAndCount(publishSeconds, publishes),
  ),
  ofUpstream(
    gauge,
    'respcast_upstream_in_flight_bytes',
    'Bytes of published messages awaiting an upstream reply.',
    ({ inFlightBytes }) => inFlightBytes,
  ),
  counter(
    'respcast_upstream_messages_received_total',
    'Messages received from the upstream, including those that backends published there directly.',
    (server) => receivedFromUpstream(server) ?? [],
  ),
  ofUpstream(
    counter,
    'respcast_upstream_unwanted_bytes_total',
    'Bytes of upstream messages received with no local subscriber.',
    ({ unwantedBytes }) => unwantedBytes,
  ),
  by(
    ['cause'],
    ofUpstream(
      counter,
      'respcast_upstream_gaps_total',
      'Delivery gaps, during which upstream messages may have been lost, by cause.',
      ({ gaps }) => countsBy('cause', GAP_CAUSES, gaps),
    ),
  ),
  ofUpstream(
    summary,
    'respcast_upstream_gap_seconds',
    'Duration of delivery gaps.',
    ({ gaps, gapSeconds }) => {
      const count = [...gaps.values()].reduce((sum, each) => sum + each, 0)
      return sumAndCount(gapSeconds, count)
    },
  ),
]

/** A figure of what gateways agree on; one that is alone has no sample. */
function ofControl(
  make: typeof gauge,
  name: string,
  help: string,
  read: (figures: ControlFigures, server: MetricsHost) => number | readonly Sample[],
): Figure {
  return make(name, help, (server) =>
    server.control.figures ? read(server.control.figures, server) : [],
  )
}

/** Metrics of what gateways agree on, with samples only where they do. */
const CONTROL_FIGURES: readonly Figure[] = [
  ofControl(
    gauge,
    'respcast_control_lag_entries',
    'User changes, revocations and kills from other gateways that are not applied here yet; 1 means one or more.',
    ({ lag }) => lag,
  ),
  ofControl(
    summary,
    'respcast_control_ack_seconds',
    'Time until all other gateways acknowledged an admin command issued here.',
    ({ ackSecondsTotal, acks }) => sumAndCount(ackSecondsTotal, acks),
  ),
  by(
    ['reason'],
    ofControl(
      counter,
      'respcast_control_rejected_total',
      'Rejected shared log entries, by reason.',
      ({ rejected }) => countsBy('reason', REJECTED_ENTRIES, rejected),
    ),
  ),
  by(
    ['outcome'],
    ofControl(
      counter,
      'respcast_control_questions_total',
      'Fleet-wide PUBSUB queries, by outcome: answered fully or partially here, or dropped as too costly to answer for another gateway.',
      ({ questions }) => [...questions].map(([outcome, value]) => ({ labels: { outcome }, value })),
    ),
  ),
  ofControl(
    gauge,
    'respcast_control_lease_seconds',
    'Time remaining on the lease of this gateway.',
    ({ leaseSeconds }) => leaseSeconds,
  ),
  ofControl(
    gauge,
    'respcast_control_clock_skew_seconds',
    "How far the local clock is ahead of the upstream's, which tokens and revocations use.",
    ({ clockSkewSeconds }) => (Number.isNaN(clockSkewSeconds) ? [] : clockSkewSeconds),
  ),
  ofControl(
    counter,
    'respcast_control_namespaces_created_total',
    'Times this gateway created the namespace without stored state. After the first start, that means revocations were lost.',
    ({ namespacesCreated }) => namespacesCreated,
  ),
  ofControl(
    gauge,
    'respcast_control_differing_users',
    "Users whose shared definition overrides this gateway's configuration.",
    (_figures, { control }) => control.self.differingUsers?.count ?? 0,
  ),
  ofControl(
    gauge,
    'respcast_control_mismatched_nodes',
    "Gateways with a valid lease whose token keys, issuers, ACL settings or publish hooks differ from this gateway's.",
    (_figures, { clock, control: { nodes, self } }) =>
      nodes.filter(
        ({ digests, leaseEndsMs }) =>
          leaseEndsMs > clock.monotonicMs() &&
          COMPARED_DIGESTS.some((what) => differsIn(what, self.digests, digests)),
      ).length,
  ),
  ofControl(
    gauge,
    'respcast_cluster_nodes',
    'Gateways with a valid lease as seen by this gateway, including itself.',
    ({ leaseSeconds }, { clock, control }) => {
      const nowMs = clock.monotonicMs()
      const others = control.nodes.filter(({ leaseEndsMs }) => leaseEndsMs > nowMs)
      return others.length + Number(leaseSeconds > 0)
    },
  ),
  ofControl(
    gauge,
    'respcast_fenced',
    '1 while this gateway is fenced: it delivers no messages until revocations are synced.',
    ({ isFenced }) => Number(isFenced),
  ),
]

/** Metrics of connections: their number, their coming and going, and their memory. */
const CLIENT_FIGURES: readonly Figure[] = [
  by(
    ['transport', 'listener'],
    gauge('respcast_connected_clients', 'Connected clients.', (_server, census) =>
      CONNECTION_KINDS.map((kind) => ({
        labels: { ...kind },
        value: census.clients.get(connectionKind(kind)) ?? 0,
      })),
    ),
  ),
  gauge(
    'respcast_max_clients',
    'Effective maxclients, capped by the open file limit.',
    ({ config }) => config.integer('maxclients'),
  ),
  ofClients(
    'respcast_clients_not_logged_in',
    'Connected clients that have not logged in.',
    'notLoggedIn',
  ),
  counted(
    'respcast_unauthenticated_evictions_total',
    'Unauthenticated clients evicted to make room for new connections.',
    'unauthenticatedEvicted',
  ),
  by(
    ['listener'],
    gauge(
      'respcast_http_connections',
      'Open HTTP connections, excluding WebSockets.',
      ({ counters }) => ofHttp(counters, 'open'),
    ),
  ),
  by(
    ['listener'],
    counter(
      'respcast_http_connections_evicted_total',
      'HTTP connections evicted by http-max-connections or admin-max-connections.',
      ({ counters }) => ofHttp(counters, 'evicted'),
    ),
  ),
  counted(
    'respcast_turns_yielded_total',
    'Times a connection yielded after using up ws-turn-budget or tcp-turn-budget.',
    'turnsYielded',
  ),
  counted(
    'respcast_reply_waits_total',
    'Times a large reply, replay or snapshot waited for reply-rate-per-user or http-max-unsent-per-user.',
    'replyWaits',
  ),
  ofClients(
    'respcast_blocked_clients',
    'Clients whose socket is not writable (backpressure).',
    'blocked',
  ),
  counted(
    'respcast_connections_received_total',
    'Connection attempts received.',
    'connectionsReceived',
  ),
  by(
    ['reason'],
    counter(
      'respcast_connections_rejected_total',
      'Rejected connections, by reason, such as maxclients, a per-address limit, shutdown or protected mode.',
      ({ counters }) =>
        REJECTIONS.map((reason) => ({
          labels: { reason },
          value: counters.rejections.get(reason) ?? 0,
        })),
    ),
  ),
  counted(
    'respcast_origins_refused_total',
    'WebSocket, event stream and publish requests rejected because of their Origin.',
    'originsRefused',
  ),
  by(
    ['code'],
    counter(
      'respcast_http_failures_total',
      'Failed publish and event stream requests, by error code.',
      ({ counters }) =>
        [...counters.httpFailures].map(([code, value]) => ({ labels: { code }, value })),
    ),
  ),
  by(
    ['cause'],
    counter('respcast_clients_closed_total', 'Closed client connections, by cause.', closes),
  ),
  counted(
    'respcast_output_limit_disconnections_total',
    'Clients disconnected for exceeding client-output-buffer-limit.',
    'outputLimitDisconnections',
  ),
  counted(
    'respcast_query_buffer_disconnections_total',
    'Clients disconnected for too much pending input.',
    'queryBufferDisconnections',
  ),
  counted(
    'respcast_evicted_clients_total',
    'Clients evicted by maxmemory-clients.',
    'evictedClients',
  ),
  ofClients('respcast_held_output_bytes', 'Total output buffered for all clients.', 'heldBytes'),
  ofClients(
    'respcast_held_output_largest_bytes',
    'Largest output buffer of any client.',
    'largestHeldBytes',
  ),
  ofClients(
    'respcast_query_buffer_bytes',
    'Total input buffered for incomplete commands.',
    'queryBytes',
  ),
  ofClients(
    'respcast_client_memory_bytes',
    'Estimated memory used by all clients, as limited by maxmemory-clients.',
    'memoryBytes',
  ),
  by(
    ['space'],
    gauge('respcast_subscriptions', 'Subscriptions of all clients.', (_server, census) =>
      HELD_SPACES.map((space) => ({ labels: { space }, value: census.subscriptions[space] })),
    ),
  ),
  largest(
    'respcast_client_subscriptions_largest',
    'Highest number of channel and shard channel subscriptions of any client.',
    'subscriptions',
  ),
  largest(
    'respcast_client_patterns_largest',
    'Highest number of pattern subscriptions of any client.',
    'patterns',
  ),
]

/** Metrics of the history and its followers. */
const HISTORY_FIGURES: readonly Figure[] = [
  gauge(
    'respcast_history_rules',
    'History rules in effect.',
    ({ history }) => history.rules.all.length,
  ),
  gauge(
    'respcast_history_epoch',
    'The epoch of the newest position. It changes when an unbroken recording ends.',
    ({ history }) => history.head.epoch,
  ),
  gauge(
    'respcast_history_position',
    'The number of the newest position within its epoch.',
    ({ history }) => history.head.number,
  ),
  gauge(
    'respcast_history_channels',
    'Channels in the history, including those whose messages have expired.',
    ({ config, history }) => usageOf(history, config).channels,
  ),
  gauge(
    'respcast_history_messages',
    'Messages kept in this process. On a gateway, those in its cache.',
    ({ history }) => history.log.messageCount,
  ),
  gauge(
    'respcast_history_memory_bytes',
    'Memory that counts against history-max-memory. On a gateway, that in the upstream.',
    ({ config, history }) => usageOf(history, config).memoryBytes,
  ),
  gauge(
    'respcast_history_max_memory_bytes',
    'The history-max-memory in effect.',
    ({ config, history }) => usageOf(history, config).maxMemoryBytes,
  ),
  counter(
    'respcast_history_evictions_total',
    'Channels whose history was dropped for history-max-memory.',
    ({ config, history }) => usageOf(history, config).evictions,
  ),
  counter(
    'respcast_history_recorded_messages_total',
    'Messages that this server has written to the history.',
    ({ history }) => history.recordedCount,
  ),
  gauge(
    'respcast_history_followers',
    'Clients that follow at least one channel with XSUBSCRIBE.',
    ({ registry }) => registry.listing.followerCount,
  ),
  gauge(
    'respcast_history_followers_behind',
    'Followers that are catching up from the history.',
    ({ followers }) => followers.counters.behind,
  ),
  gauge(
    'respcast_history_blocked_reads',
    'Clients that wait in XREAD BLOCK.',
    ({ clients }) => clients.blocked.size,
  ),
  counter(
    'respcast_history_replayed_messages_total',
    'Messages sent to followers from the history.',
    ({ followers }) => followers.counters.replayedMessages,
  ),
  counter(
    'respcast_history_gaps_total',
    'Gaps reported to followers with xgap.',
    ({ followers }) => followers.counters.gaps,
  ),
]

/** Reads a metric that has samples only on a gateway with history rules. `own` is undefined unless this gateway records. */
function ofSharedHistory(
  read: (
    shared: SharedHistory,
    server: MetricsHost,
    own: Member | undefined,
  ) => ReturnType<Figure['read']>,
): Figure['read'] {
  return (server) => {
    const { shared } = server.history
    const own = shared?.recorders.find(({ id }) => id === server.control.self.id)
    return shared ? read(shared, server, own) : []
  }
}

/** Metrics of the history in an upstream, as of this gateway's last check-in. */
const SHARED_HISTORY_FIGURES: readonly Figure[] = [
  gauge(
    'respcast_history_recorders',
    'Gateways of the namespace that are writing or on standby.',
    ofSharedHistory(workingRecorders),
  ),
  by(
    ['state'],
    gauge(
      'respcast_history_recorder_state',
      'The state of this gateway as a recorder is 1. All are 0 if it does not record.',
      ofSharedHistory((_shared, _server, own) =>
        RECORDER_STATES.map((state) => ({
          labels: { state },
          value: Number(own?.state === state),
        })),
      ),
    ),
  ),
  gauge(
    'respcast_history_recorder_lag_seconds',
    'Age of the oldest message that this gateway has received as a recorder and does not know to be written.',
    ofSharedHistory((_shared, _server, own) => (own?.lagMs ?? 0) / 1000),
  ),
  gauge(
    'respcast_history_heartbeat_age_seconds',
    'Time since a recorder was last known to be alive and able to write. Infinite while no epoch is running.',
    ofSharedHistory(({ recordedMs }, { clock }) => (clock.monotonicMs() - recordedMs) / 1000),
  ),
  gauge(
    'respcast_history_paused',
    '1 while the upstream is reachable but nothing is recorded, so that followers receive no messages.',
    ofSharedHistory(({ isPaused }) => Number(isPaused)),
  ),
  gauge(
    'respcast_history_rules_differ',
    '1 while this gateway is configured with other history rules than those in effect.',
    ofSharedHistory(({ hasOtherRules }) => Number(hasOtherRules)),
  ),
  gauge(
    'respcast_history_cache_memory_bytes',
    "Memory of this gateway's history cache.",
    ofSharedHistory((_shared, { history }) => history.log.memoryBytes),
  ),
]

/** Metrics of this server's members and watchers. */
const PRESENCE_FIGURES: readonly Figure[] = [
  gauge(
    'respcast_presence_rules',
    'Configured presence rules.',
    ({ presence }) => presence.ruleCount,
  ),
  gauge(
    'respcast_presence_members',
    'Members at this server, including those in their grace period. A user counts once for each room.',
    ({ presence }) => presence.members.size,
  ),
  gauge(
    'respcast_presence_rooms',
    'Rooms with a member at this server.',
    ({ presence }) => presence.members.roomCount,
  ),
  gauge(
    'respcast_presence_watchers',
    'Presence watches. A client counts once for each room.',
    ({ presence }) => presence.watchers.size,
  ),
  gauge(
    'respcast_presence_available',
    '0 while presence commands answer TRYAGAIN, otherwise 1.',
    ({ presence }) => Number(presence.store.isAvailable),
  ),
]

/** All metrics of this server's own. */
export const FIGURES: readonly Figure[] = [
  ...SERVER_FIGURES,
  ...UPSTREAM_FIGURES,
  ...CONTROL_FIGURES,
  ...CLIENT_FIGURES,
  ...PUBLISHING_FIGURES,
  ...PRESENCE_FIGURES,
  ...HISTORY_FIGURES,
  ...SHARED_HISTORY_FIGURES,
]

/** Bounded as INFO's errorstats are: beyond so many codes all replies are one sample. */
function errorReplies({ counters }: MetricsHost): Sample[] {
  const { errors, errorReplies: total } = counters
  if (errors.has(Counters.CODES_DISABLED)) return [{ labels: { code: 'other' }, value: total }]
  return [...errors].map(([code, value]) => ({ labels: { code }, value }))
}

function ofHttp({ http }: Counters, field: 'open' | 'evicted'): Sample[] {
  return Object.entries(http).map(([listener, tally]) => ({
    labels: { listener },
    value: tally[field],
  }))
}

function durableLogProblems({ tokens }: MetricsHost): Sample[] {
  const { revocations, audit } = tokens.revocation.broken
  return [
    { labels: { log: 'revocations' }, value: Number(revocations) },
    { labels: { log: 'audit' }, value: Number(audit) },
  ]
}

function closes({ counters }: MetricsHost): Sample[] {
  const samples = CLOSE_NAMES.map((cause) => ({
    labels: { cause },
    value: counters.closes.get(cause) ?? 0,
  }))
  let other = 0
  for (const [cause, count] of counters.closes) if (!CLOSE_NAMES.includes(cause)) other += count
  return [...samples, { labels: { cause: 'other' }, value: other }]
}
