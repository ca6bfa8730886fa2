import type { DownCause } from '../../../fleet/upstream/connection.ts'
import { receivedFromUpstream } from '../received.ts'
import type { Measured, Measurement } from './measurement.ts'
import {
  countsText,
  decimalSeconds,
  samplesBy,
  sumAndCount,
  total,
  wholeMicroseconds,
} from './values.ts'

const DOWN_CAUSES = Object.keys({
  closed: 0,
  silent: 0,
  authority: 0,
  refused: 0,
  protocol: 0,
  fenced: 0,
  lag: 0,
} satisfies Record<DownCause, 0>)

/** The links to the upstream. */
export const UPSTREAM = [
  {
    metric: 'respcast_upstream_link_up',
    type: 'gauge',
    labels: ['role', 'address'],
    help: '1 while the connection to an upstream node is up; the roles are subscriber, command, control and sentinel.',
    read: ({ brokerStatus }) =>
      brokerStatus.links.map(({ role, address, isUp }) => ({
        labels: { role, address },
        value: Number(isUp),
      })),
  },
  {
    metric: 'respcast_upstream_reconnects_total',
    type: 'counter',
    labels: ['cause'],
    help: 'Upstream reconnections, by cause.',
    details:
      'Causes: `closed`, `silent` (no reply or liveness probe), `authority` (wrong node), `refused`, `protocol`, `fenced`, `lag` (`upstream-max-lag`).',
    info: {
      section: 'Upstream',
      name: 'upstream_reconnects',
      read: ({ brokerStatus: { figures } }) => figures && countsText(figures.reconnects),
    },
    read: ({ brokerStatus: { figures } }) =>
      figures && samplesBy('cause', figures.reconnects, DOWN_CAUSES),
  },
  {
    metric: 'respcast_upstream_wanted',
    type: 'gauge',
    help: 'Upstream subscriptions that this gateway needs.',
    info: { section: 'Upstream', name: 'upstream_names_wanted' },
    read: ({ brokerStatus }) => brokerStatus.figures?.wanted,
  },
  {
    metric: 'respcast_upstream_confirmed',
    type: 'gauge',
    help: 'Upstream subscriptions that are confirmed.',
    info: { section: 'Upstream', name: 'upstream_names_confirmed' },
    read: ({ brokerStatus }) => brokerStatus.figures?.confirmed,
  },
  {
    metric: 'respcast_upstream_beacon_seconds',
    type: 'gauge',
    help: 'Round-trip time of the last liveness probe through the upstream.',
    details: 'One is sent at least every second.',
    info: { section: 'Upstream', name: 'upstream_beacon_usec', format: wholeMicroseconds },
    read: ({ brokerStatus }) => brokerStatus.figures?.beaconSeconds,
  },
  {
    metric: 'respcast_upstream_lag_seconds',
    type: 'gauge',
    help: 'Delivery lag: how long messages wait in the upstream and in this gateway until they are written to subscribers.',
    info: { section: 'Upstream', name: 'upstream_lag_usec', format: wholeMicroseconds },
    read: deliveryLagSeconds,
  },
  {
    metric: 'respcast_upstream_messages_skipped_total',
    type: 'counter',
    help: 'Messages that subscribers skipped because of upstream-max-lag.',
    info: { section: 'Upstream', name: 'upstream_messages_skipped' },
    read: ({ brokerStatus }) => brokerStatus.figures?.skipped,
  },
  {
    metric: 'respcast_upstream_publish_seconds',
    type: 'summary',
    help: 'Upstream publish latency.',
    info: [
      { section: 'Upstream', name: 'upstream_publishes', only: 'count' },
      {
        section: 'Upstream',
        name: 'upstream_usec_per_publish',
        read: ({ brokerStatus: { figures } }) =>
          figures && wholeMicroseconds(figures.publishSeconds / figures.publishes),
      },
    ],
    read: ({ brokerStatus: { figures } }) =>
      figures && sumAndCount(figures.publishSeconds, figures.publishes),
  },
  {
    metric: 'respcast_upstream_in_flight_bytes',
    type: 'gauge',
    help: 'Bytes of published messages awaiting an upstream reply.',
    info: { section: 'Upstream', name: 'upstream_in_flight_bytes' },
    read: ({ brokerStatus }) => brokerStatus.figures?.inFlightBytes,
  },
  {
    metric: 'respcast_upstream_messages_received_total',
    type: 'counter',
    help: 'Messages received from the upstream, including those that backends published there directly.',
    read: receivedFromUpstream,
  },
  {
    metric: 'respcast_upstream_unwanted_bytes_total',
    type: 'counter',
    help: 'Bytes of upstream messages received with no local subscriber.',
    details: 'They come from lingering subscriptions and widened patterns.',
    info: { section: 'Upstream', name: 'upstream_unwanted_bytes' },
    read: ({ brokerStatus }) => brokerStatus.figures?.unwantedBytes,
  },
  {
    metric: 'respcast_upstream_gaps_total',
    type: 'counter',
    labels: ['cause'],
    help: 'Delivery gaps, during which upstream messages may have been lost, by cause.',
    details:
      'Causes: those of reconnections, `moved` (Cluster slot), `bus` (Cluster master failed or replaced).',
    info: {
      section: 'Upstream',
      name: 'upstream_gaps',
      read: ({ brokerStatus: { figures } }) => figures && countsText(figures.gaps),
    },
    read: ({ brokerStatus: { figures } }) =>
      figures && samplesBy('cause', figures.gaps, [...DOWN_CAUSES, 'moved', 'bus']),
  },
  {
    metric: 'respcast_upstream_gap_seconds',
    type: 'summary',
    help: 'Duration of delivery gaps.',
    info: {
      section: 'Upstream',
      name: 'upstream_gap_seconds',
      only: 'sum',
      format: decimalSeconds,
    },
    read: ({ brokerStatus: { figures } }) =>
      figures && sumAndCount(figures.gapSeconds, total(figures.gaps.values())),
  },
] as const satisfies readonly Measurement[]

/** How long a message waits in the upstream, on the slowest link, and then for its write to a subscriber. */
function deliveryLagSeconds({
  brokerStatus: { figures },
  flusher,
  history,
}: Measured): number | undefined {
  if (figures === undefined) return undefined
  return (Math.max(figures.readLagMs, history.shared?.readLagMs ?? 0) + flusher.delayMs) / 1000
}
