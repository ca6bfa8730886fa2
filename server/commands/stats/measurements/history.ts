import { formatPosition } from '../../../../shared/protocol/position.ts'
import {
  RECORDER_STATES,
  workingRecorders,
  type Member,
} from '../../../history/upstream/members.ts'
import { usageOf } from '../../../history/usage.ts'
import type { Measured, Measurement } from './measurement.ts'
import { samplesBy } from './values.ts'

/** The history and its followers. */
export const HISTORY = [
  {
    metric: 'respcast_history_rules',
    type: 'gauge',
    help: 'History rules in effect.',
    info: { section: 'History', name: 'history_rules' },
    read: ({ history }) => history.rules.all.length,
  },
  {
    metric: 'respcast_history_epoch',
    type: 'gauge',
    help: 'The epoch of the newest position. It changes when an unbroken recording ends.',
    info: { section: 'History', name: 'history_epoch' },
    read: ({ history }) => history.head.epoch,
  },
  {
    metric: 'respcast_history_position',
    type: 'gauge',
    help: 'The number of the newest position within its epoch.',
    info: {
      section: 'History',
      name: 'history_position',
      read: ({ history }) => formatPosition(history.head),
    },
    read: ({ history }) => history.head.number,
  },
  {
    metric: 'respcast_history_channels',
    type: 'gauge',
    help: 'Channels in the history, including those whose messages have expired.',
    info: { section: 'History', name: 'history_channels' },
    read: ({ config, history }) => usageOf(history, config).channels,
  },
  {
    metric: 'respcast_history_messages',
    type: 'gauge',
    help: 'Messages kept in this process. On a gateway, those in its cache.',
    info: { section: 'History', name: 'history_messages' },
    read: ({ history }) => history.log.messageCount,
  },
  {
    metric: 'respcast_history_memory_bytes',
    type: 'gauge',
    help: 'Memory that counts against history-max-memory. On a gateway, that in the upstream.',
    info: { section: 'History', name: 'history_memory' },
    read: ({ config, history }) => usageOf(history, config).memoryBytes,
  },
  {
    metric: 'respcast_history_max_memory_bytes',
    type: 'gauge',
    help: 'The history-max-memory in effect.',
    info: { section: 'History', name: 'history_max_memory' },
    read: ({ config, history }) => usageOf(history, config).maxMemoryBytes,
  },
  {
    metric: 'respcast_history_evictions_total',
    type: 'counter',
    help: 'Channels whose history was dropped or shortened for history-max-memory.',
    info: { section: 'History', name: 'history_evictions' },
    read: ({ config, history }) => usageOf(history, config).evictions,
  },
  {
    metric: 'respcast_history_recorded_messages_total',
    type: 'counter',
    help: 'Messages that this server has written to the history.',
    details: 'Sum it over gateways.',
    info: { section: 'History', name: 'history_recorded_messages' },
    read: ({ history }) => history.recordedCount,
  },
  {
    metric: 'respcast_history_followers',
    type: 'gauge',
    help: 'Clients that follow at least one channel with XSUBSCRIBE.',
    info: { section: 'History', name: 'history_followers' },
    read: ({ registry }) => registry.listing.followerCount,
  },
  {
    metric: 'respcast_history_followers_behind',
    type: 'gauge',
    help: 'Followers that are catching up from the history.',
    info: { section: 'History', name: 'history_followers_behind' },
    read: ({ followers }) => followers.counters.behind,
  },
  {
    metric: 'respcast_history_blocked_reads',
    type: 'gauge',
    help: 'Clients that wait in XREAD BLOCK.',
    info: { section: 'History', name: 'history_blocked_reads' },
    read: ({ clients }) => clients.blocked.size,
  },
  {
    metric: 'respcast_history_replayed_messages_total',
    type: 'counter',
    help: 'Messages sent to followers from the history.',
    info: { section: 'History', name: 'history_replayed_messages' },
    read: ({ followers }) => followers.counters.replayedMessages,
  },
  {
    metric: 'respcast_history_gaps_total',
    type: 'counter',
    help: 'Gaps reported to followers with xgap.',
    info: { section: 'History', name: 'history_gaps' },
    read: ({ followers }) => followers.counters.gaps,
  },
] as const satisfies readonly Measurement[]

/** The history in an upstream, as of this gateway's last check-in. */
export const RECORDERS = [
  {
    metric: 'respcast_history_recorders',
    type: 'gauge',
    help: 'Gateways of the namespace that are writing or on standby.',
    details: 'Normally 2, or 1 with a single gateway.',
    info: { section: 'History', name: 'history_recorders' },
    read: ({ history: { shared } }) => shared && workingRecorders(shared),
  },
  {
    metric: 'respcast_history_recorder_state',
    type: 'gauge',
    labels: ['state'],
    help: 'The state of this gateway as a recorder is 1. All are 0 if it does not record.',
    details: 'States: `joining`, `standby`, `writing`.',
    read: (server) => {
      const state = ownRecorder(server)?.state
      return server.history.shared && samplesBy('state', state ? [[state, 1]] : [], RECORDER_STATES)
    },
  },
  {
    metric: 'respcast_history_recorder_lag_seconds',
    type: 'gauge',
    help: 'Age of the oldest message that this gateway has received as a recorder and does not know to be written.',
    read: (server) => server.history.shared && (ownRecorder(server)?.lagMs ?? 0) / 1000,
  },
  {
    metric: 'respcast_history_heartbeat_age_seconds',
    type: 'gauge',
    help: 'Time since a recorder was last known to be alive and able to write. Infinite while no epoch is running.',
    details: 'Normally up to 2 s.',
    info: {
      section: 'History',
      name: 'history_heartbeat_age_ms',
      format: (seconds) => (Number.isFinite(seconds) ? Math.round(seconds * 1000) : -1),
    },
    read: ({ clock, history: { shared } }) =>
      shared && (clock.monotonicMs() - shared.recordedMs) / 1000,
  },
  {
    metric: 'respcast_history_paused',
    type: 'gauge',
    help: '1 while the upstream is reachable but nothing is recorded, so that followers receive no messages.',
    read: ({ history: { shared } }) => shared && Number(shared.isPaused),
  },
  {
    metric: 'respcast_history_rules_differ',
    type: 'gauge',
    help: '1 while this gateway is configured with other history rules than those in effect.',
    details: '`history-max-memory` counts too.',
    info: { section: 'History', name: 'history_rules_differ' },
    read: ({ history: { shared } }) => shared && Number(shared.hasOtherRules),
  },
  {
    metric: 'respcast_history_cache_memory_bytes',
    type: 'gauge',
    help: "Memory of this gateway's history cache.",
    info: { section: 'History', name: 'history_cache_memory' },
    read: ({ history }) => history.shared && history.log.memoryBytes,
  },
] as const satisfies readonly Measurement[]

function ownRecorder({ control, history }: Measured): Member | undefined {
  return history.shared?.recorders.find(({ id }) => id === control.self.id)
}
