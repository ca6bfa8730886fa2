import type { Clock } from '../../../foundation/base/clock.ts'
import type { PeerLog } from '../../../foundation/base/log.ts'
import type { Broker } from '../broker.ts'
import type { Flight } from './flight.ts'
import type { Interest } from './interest.ts'
import type { DownCause, LinkHost, Connection } from '../../upstream/connection.ts'
import type { Tenant } from '../../upstream/hazards.ts'
import type { Node } from '../../upstream/node.ts'
import type { NodeRejections } from './node-rejections.ts'
import type { Source } from './source.ts'
import type { SubscriberLink } from './subscriber-link.ts'
import type { UpstreamLine } from './upstream-line.ts'

/** What all nodes of an upstream count together. */
export interface Traffic {
  inFlightBytes: number
  publishes: number
  publishSeconds: number
  beaconSeconds: number
  received: number
  skipped: number
  unwantedBytes: number
}

/** Everything that the links to one node depend on. */
export interface NodeHost {
  readonly clock: Clock
  readonly links: LinkHost
  readonly tenant: Tenant
  /** Takes the fields of a node's INFO, at each connect and each poll. */
  readonly noteInfo: (node: Node | undefined, info: ReadonlyMap<string, string>) => void
  /** For lines that a client can cause. */
  readonly peerLog: PeerLog
  readonly broker: Pick<Broker, 'deliver'>
  readonly interest: Interest
  readonly traffic: Traffic
  /** `upstream-max-lag`; 0 is no limit. */
  readonly limits: { readonly maxLagMs: number }
  /** The monotonic time before which no message of any node is missing without a reported gap. */
  readonly provenMs: () => number
  /** Messages of these sources were skipped until now. */
  readonly skipped: (provenMs: number, sources: readonly Source[]) => void
  /** Names the beacons of this gateway: unique among all gateways. */
  readonly gatewayId: string
  /** Called when bytes have left {@link Traffic.inFlightBytes}. */
  readonly landed: () => void
  /** The subscriber link is up, and its sources are out. */
  readonly subscriberUp: () => void
  /**
   * The subscriber link has ended.
   *
   * @param provenMs Monotonic milliseconds until which nothing was lost.
   * @param lost Its sources that were in effect.
   */
  readonly subscriberDown: (cause: DownCause, provenMs: number, lost: readonly Source[]) => void
  /** A source is in effect again, or will not be. */
  readonly settled: (source: Source) => void
  /** The node refuses a source, for good as it seems. */
  readonly refused: (source: Source) => void
  /** A source has gone out by itself. */
  readonly lost: (source: Source) => void
  /** The node sends a publish elsewhere: MOVED. @returns False if nobody takes it over. */
  readonly redirected: (flight: Flight, line: string) => boolean
  /** The node does not take a source now, which may belong elsewhere: MOVED, CLUSTERDOWN. */
  readonly misplaced: (source: Source, line: string) => void
  /** It is asked each second whether the cluster is up. */
  readonly isCluster: boolean
  /** The place of the control plane, whose channels come before all other names. */
  readonly control: UpstreamLine | undefined
}

/** What publishing, liveness and subscribing share of one node. */
export interface NodeConnections {
  readonly command: Connection
  readonly subscriber: SubscriberLink
  readonly rejections: NodeRejections
}
