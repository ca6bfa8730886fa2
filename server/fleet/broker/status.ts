import type { LinkState } from '../upstream/connection.ts'
import type { Hazard } from '../upstream/hazards.ts'

/** Counters of the links since the start. Seconds are sums. */
export interface LinkFigures {
  /** Reconnects by cause: `closed`, `silent`, `authority`, `refused`, `protocol`, `fenced`, `lag`. */
  readonly reconnects: ReadonlyMap<string, number>
  /** Names that local subscriptions need upstream, and those of them that are confirmed. */
  readonly wanted: number
  readonly confirmed: number
  /** Seconds that the last beacon took from the command link to the subscriber link; NaN before the first. */
  readonly beaconSeconds: number
  /** How long messages wait until they are read, at the slowest node. */
  readonly readLagMs: number
  /** Messages discarded because of `upstream-max-lag`. */
  readonly skipped: number
  /** Publishes that were answered, and the seconds that they took. */
  readonly publishes: number
  readonly publishSeconds: number
  readonly inFlightBytes: number
  /** Application messages that came from the upstream. */
  readonly received: number
  /** Bytes of messages that came for names without a local subscriber. */
  readonly unwantedBytes: number
  /** Gaps by cause, as `reconnects`, and `moved`. */
  readonly gaps: ReadonlyMap<string, number>
  readonly gapSeconds: number
}

/** The health of a broker, for `/readyz`, INFO, metrics and the console. */
export interface BrokerStatus {
  /** One sentence for each reason why messages cannot be passed on now. */
  readonly problems: readonly string[]
  readonly links: readonly LinkState[]
  /** Undefined without an upstream. */
  readonly figures: LinkFigures | undefined
  /** Messages published in the last so many milliseconds may be missing without a reported gap. */
  readonly lagMs: number
  /** Asks all nodes of the upstream, if there is one. */
  checkHazards?(): Promise<Hazard[]>
}

/** The status of a broker without an upstream. */
export const LOCAL_STATUS: BrokerStatus = { problems: [], links: [], figures: undefined, lagMs: 0 }
