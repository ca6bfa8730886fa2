import { RESPCAST_VERSION } from '../../../foundation/base/version.ts'
import { QUOTAS } from '../../../access/token/revoke/revocation.ts'
import { Counters } from '../counters.ts'
import type { Measurement } from './measurement.ts'
import { samplesBy } from './values.ts'

/** Messages, commands, permissions and tokens. */
export const SERVER = [
  {
    metric: 'respcast_build_info',
    type: 'gauge',
    labels: ['version', 'node_version'],
    help: 'Always 1; the labels give the Respcast and Node.js versions.',
    read: () => [
      { labels: { version: RESPCAST_VERSION, node_version: process.version }, value: 1 },
    ],
  },
  {
    metric: 'respcast_pubsub_clients',
    type: 'gauge',
    help: 'Clients with at least one subscription.',
    info: { section: 'Clients', name: 'pubsub_clients' },
    read: ({ registry }) => registry.subscriberCount,
  },
  {
    metric: 'respcast_channels',
    type: 'gauge',
    help: 'Channels with at least one exact subscriber.',
    details: 'Followers count too.',
    info: { section: 'Stats', name: 'pubsub_channels' },
    read: ({ registry }) => registry.listing.channelCount('channel'),
  },
  {
    metric: 'respcast_patterns',
    type: 'gauge',
    help: 'Distinct patterns with at least one subscriber.',
    info: { section: 'Stats', name: 'pubsub_patterns' },
    read: ({ registry }) => registry.patternCount,
  },
  {
    metric: 'respcast_shard_channels',
    type: 'gauge',
    help: 'Shard channels with at least one subscriber.',
    info: { section: 'Stats', name: 'pubsubshard_channels' },
    read: ({ registry }) => registry.channelCount('shard'),
  },
  {
    metric: 'respcast_messages_published_total',
    type: 'counter',
    help: 'Messages published through this gateway with PUBLISH or SPUBLISH.',
    info: { section: 'Stats', name: 'pubsub_messages_published' },
    read: ({ counters }) => counters.messagesPublished,
  },
  {
    metric: 'respcast_messages_delivered_total',
    type: 'counter',
    help: 'Messages delivered, counted once per matching subscription.',
    info: { section: 'Stats', name: 'pubsub_messages_delivered' },
    read: ({ counters }) => counters.messagesDelivered,
  },
  {
    metric: 'respcast_messages_too_large_total',
    type: 'counter',
    help: 'WebSocket deliveries skipped because the message exceeds ws-max-message-out.',
    read: ({ counters }) => counters.messagesTooLargeForWebSocket,
  },
  {
    metric: 'respcast_patterns_dropped_total',
    type: 'counter',
    help: 'WebSocket pattern subscriptions dropped for exceeding ws-pattern-steps.',
    info: { section: 'Stats', name: 'pubsub_patterns_dropped' },
    read: ({ counters }) => counters.patternsDropped,
  },
  {
    metric: 'respcast_received_bytes_total',
    type: 'counter',
    help: 'Command bytes received from clients.',
    info: { section: 'Stats', name: 'total_net_input_bytes' },
    read: ({ counters }) => counters.bytesIn,
  },
  {
    metric: 'respcast_sent_bytes_total',
    type: 'counter',
    help: 'Bytes of replies and pushes written to clients, excluding WebSocket frame headers.',
    details: 'Output after a close is not counted.',
    info: { section: 'Stats', name: 'total_net_output_bytes' },
    read: ({ counters }) => counters.bytesOut,
  },
  {
    metric: 'respcast_commands_processed_total',
    type: 'counter',
    help: 'Commands executed, including those in transactions.',
    info: { section: 'Stats', name: 'total_commands_processed' },
    read: ({ counters }) => counters.commandsProcessed,
  },
  {
    metric: 'respcast_internal_errors_total',
    type: 'counter',
    help: 'Commands that failed with ERR internal error.',
    info: { section: 'Stats', name: 'unexpected_error_replies' },
    read: ({ counters }) => counters.internalErrors,
  },
  {
    metric: 'respcast_error_replies_total',
    type: 'counter',
    labels: ['code'],
    help: 'Error replies, by error code.',
    details: `After ${Counters.MAX_ERROR_CODES} distinct codes, all are \`other\`.`,
    info: { section: 'Stats', name: 'total_error_replies' },
    read: ({ counters: { errors, errorReplies } }) =>
      samplesBy('code', errors.has(Counters.CODES_DISABLED) ? [['other', errorReplies]] : errors),
  },
  {
    metric: 'respcast_acl_denials_total',
    type: 'counter',
    labels: ['reason'],
    help: 'ACL denials of a login, command, key or channel.',
    details: 'Reasons: `auth`, `command`, `key`, `channel`.',
    info: [
      { section: 'Stats', name: 'acl_access_denied_auth', only: 'auth' },
      { section: 'Stats', name: 'acl_access_denied_cmd', only: 'command' },
      { section: 'Stats', name: 'acl_access_denied_key', only: 'key' },
      { section: 'Stats', name: 'acl_access_denied_channel', only: 'channel' },
    ],
    read: ({ aclLog }) => samplesBy('reason', Object.entries(aclLog.denied)),
  },
  {
    metric: 'respcast_token_logins_total',
    type: 'counter',
    labels: ['result'],
    help: 'Token logins and refreshes, by result.',
    details: 'Results: `accepted`, `refused`.',
    info: [
      { section: 'Stats', name: 'jwt_logins_accepted', only: 'accepted' },
      { section: 'Stats', name: 'jwt_logins_refused', only: 'refused' },
    ],
    read: ({ counters }) =>
      samplesBy('result', [
        ['accepted', counters.tokensAccepted],
        ['refused', counters.tokensRefused],
      ]),
  },
  {
    metric: 'respcast_login_failures_total',
    type: 'counter',
    labels: ['reason'],
    help: 'Failed password and token logins, by reason. The reason is not sent to the client.',
    details:
      'Each appears at its first failure: `unknown-user`, `wrong-password`, `user-disabled`, `not-allowed` (valid password, not permitted there), `throttled` (inside `EXEC`), `too-many-connections`, `token-*`.',
    read: ({ counters }) => samplesBy('reason', counters.loginFailures),
  },
  {
    metric: 'respcast_token_sessions',
    type: 'gauge',
    help: 'Clients authenticated with a token.',
    read: ({ tokens }) => tokens.size,
  },
  {
    metric: 'respcast_revocations',
    type: 'gauge',
    help: 'Active revocations.',
    read: ({ tokens }) => tokens.revocations.size,
  },
  {
    metric: 'respcast_revocations_usage_ratio',
    type: 'gauge',
    labels: ['quota'],
    help: 'Active revocations as a share of their limit, for each quota: routine, channels, bans and keys.',
    read: ({ tokens }) =>
      samplesBy(
        'quota',
        QUOTAS.map((quota) => [quota, tokens.revocations.usageOf(quota)]),
      ),
  },
  {
    metric: 'respcast_durable_log_problem',
    type: 'gauge',
    labels: ['log'],
    help: '1 while token-log-file (log="revocations") or token-audit-file (log="audit") cannot be written.',
    read: ({ tokens }) => {
      const { revocations, audit } = tokens.revocation.broken
      return samplesBy('log', [
        ['revocations', Number(revocations)],
        ['audit', Number(audit)],
      ])
    },
  },
  {
    metric: 'respcast_log_lines_dropped_total',
    type: 'counter',
    help: 'Log lines dropped because the reader of the log stalled or the log could not be written.',
    info: { section: 'Stats', name: 'log_lines_dropped' },
    read: ({ log }) => log.droppedLines?.() ?? 0,
  },
  {
    metric: 'respcast_backplane_ready',
    type: 'gauge',
    help: '1 while messages can be published to and received from the upstream; always 1 in standalone mode.',
    info: { section: 'Upstream', name: 'upstream_ready' },
    read: ({ brokerStatus }) => Number(brokerStatus.problems.length === 0),
  },
  {
    metric: 'respcast_draining',
    type: 'gauge',
    help: '1 while the server is draining connections before shutdown.',
    info: { section: 'Server', name: 'respcast_draining' },
    read: ({ drain }) => Number(drain.isDraining),
  },
] as const satisfies readonly Measurement[]
