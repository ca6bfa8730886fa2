import type { Rejection } from '../../../fleet/control/codec.ts'
import type { Control } from '../../../fleet/control/control.ts'
import { COMPARED_DIGESTS } from '../../../fleet/control/membership/mismatches.ts'
import type { Measured, Measurement } from './measurement.ts'
import { countsText, decimalSeconds, samplesBy, sumAndCount, wholeMicroseconds } from './values.ts'

const REJECTED_ENTRIES = Object.keys({
  unsigned: 0,
  forged: 0,
  broken: 0,
  replayed: 0,
  unknown: 0,
} satisfies Record<Rejection | 'replayed' | 'unknown', 0>)

/** The state that gateways share. */
export const CONTROL = [
  {
    metric: 'respcast_control_lag_entries',
    type: 'gauge',
    help: 'User changes, revocations and kills from other gateways that are not applied here yet; 1 means one or more.',
    info: { section: 'Control', name: 'control_lag' },
    read: ({ control }) => control.figures?.lag,
  },
  {
    metric: 'respcast_control_ack_seconds',
    type: 'summary',
    help: 'Time until all other gateways acknowledged an admin command issued here.',
    details: 'The INFO field has the latest time.',
    info: {
      section: 'Control',
      name: 'control_ack_usec',
      read: ({ control: { figures } }) => figures && wholeMicroseconds(figures.ackSeconds),
    },
    read: ({ control: { figures } }) =>
      figures && sumAndCount(figures.ackSecondsTotal, figures.acks),
  },
  {
    metric: 'respcast_control_rejected_total',
    type: 'counter',
    labels: ['reason'],
    help: 'Rejected shared log entries, by reason.',
    details:
      'Reasons: `unsigned`, `forged`, `broken`, `replayed`, `unknown` (from a newer version; the gateway stops following the log).',
    info: {
      section: 'Control',
      name: 'control_rejected',
      read: ({ control: { figures } }) => figures && countsText(figures.rejected),
    },
    read: ({ control: { figures } }) =>
      figures && samplesBy('reason', figures.rejected, REJECTED_ENTRIES),
  },
  {
    metric: 'respcast_control_questions_total',
    type: 'counter',
    labels: ['outcome'],
    help: 'Fleet-wide PUBSUB queries, by outcome: answered fully or partially here, or dropped as too costly to answer for another gateway.',
    details:
      'Outcomes: `whole`, `partial` (a gateway or the upstream never answered, or too many names), `dropped`.',
    info: {
      section: 'Control',
      name: 'control_questions',
      read: ({ control: { figures } }) => figures && countsText(figures.questions),
    },
    read: ({ control: { figures } }) => figures && samplesBy('outcome', figures.questions),
  },
  {
    metric: 'respcast_control_lease_seconds',
    type: 'gauge',
    help: 'Time remaining on the lease of this gateway.',
    details: 'It fences itself 1 s before expiry.',
    info: { section: 'Control', name: 'control_lease_seconds', format: decimalSeconds },
    read: ({ control }) => control.figures?.leaseSeconds,
  },
  {
    metric: 'respcast_control_clock_skew_seconds',
    type: 'gauge',
    help: "How far the local clock is ahead of the upstream's, which tokens and revocations use.",
    read: ({ control }) => control.figures?.clockSkewSeconds,
  },
  {
    metric: 'respcast_control_namespaces_created_total',
    type: 'counter',
    help: 'Times this gateway created the namespace without stored state. After the first start, that means revocations were lost.',
    read: ({ control }) => control.figures?.namespacesCreated,
  },
  {
    metric: 'respcast_control_differing_users',
    type: 'gauge',
    help: "Users whose shared definition overrides this gateway's configuration.",
    read: ({ control }) => control.figures && (control.self.differingUsers?.count ?? 0),
  },
  {
    metric: 'respcast_control_mismatched_nodes',
    type: 'gauge',
    help: "Gateways with a valid lease whose token keys, issuers, ACL settings or publish hooks differ from this gateway's.",
    read: (server) => {
      if (server.control.figures === undefined) return undefined
      const { self } = server.control
      return livePeers(server).filter(({ digests }) =>
        COMPARED_DIGESTS.some((what) => self.digests[what] !== digests[what]),
      ).length
    },
  },
  {
    metric: 'respcast_cluster_nodes',
    type: 'gauge',
    help: 'Gateways with a valid lease as seen by this gateway, including itself.',
    info: { section: 'Control', name: 'control_nodes' },
    read: (server) => {
      const { figures } = server.control
      return figures && livePeers(server).length + Number(figures.leaseSeconds > 0)
    },
  },
  {
    metric: 'respcast_fenced',
    type: 'gauge',
    help: '1 while this gateway is fenced: it delivers no messages until revocations are synced.',
    info: { section: 'Control', name: 'control_fenced' },
    read: ({ control: { figures } }) => figures && Number(figures.isFenced),
  },
] as const satisfies readonly Measurement[]

function livePeers({ clock, control }: Measured): Control['nodes'] {
  const nowMs = clock.monotonicMs()
  return control.nodes.filter(({ leaseEndsMs }) => leaseEndsMs > nowMs)
}
