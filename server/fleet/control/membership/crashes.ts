import type { Heartbeat } from '../store.ts'
import type { NodeRecord } from './node.ts'

/** A longer time between two heartbeats is an outage, in which the other gateways may have been unable to renew their leases. */
export const OUTAGE_MS = 2_500

interface Renewal {
  readonly record: NodeRecord
  /** On the upstream's clock, if the gateway has the same `upstream-lease`. */
  readonly atMs: number
}

/**
 * Tells a gateway that was killed in a rollback from one that crashed in mid-deploy. In mid-deploy, the crashed gateway is outlived by one
 * that it was to replace: that one still runs, or it ended before this gateway started, and so may be this gateway's previous run.
 */
export class Crashes {
  readonly #leaseMs: number
  #renewals = new Map<string, Renewal>()
  /** The records of the first heartbeat that have shown no sign of life since. The registry may drop them. */
  #earlier: Map<string, Renewal> | undefined
  /** The last clean stop before the first heartbeat. */
  #earlierStopMs = 0
  #connectedMs = 0
  #nowMs = -Infinity

  constructor(leaseMs: number) {
    this.#leaseMs = leaseMs
  }

  note({ nodes, timeMs, stopped, lastStopMs = 0 }: Heartbeat): void {
    if (timeMs - this.#nowMs > OUTAGE_MS) this.#connectedMs = timeMs
    this.#nowMs = timeMs
    this.#renewals = new Map(
      nodes.map(({ record, leaseLeftMs }) => [
        record.id,
        { record, atMs: timeMs + leaseLeftMs - this.#leaseMs },
      ]),
    )
    if (this.#earlier === undefined) {
      this.#earlier = new Map(this.#renewals)
      this.#earlierStopMs = lastStopMs
    }
    for (const [id, { atMs }] of this.#earlier) {
      if (stopped.includes(id) || (this.#renewals.get(id)?.atMs ?? atMs) > atMs)
        this.#earlier.delete(id)
    }
  }

  /** Reports whether a gateway has let its lease end, and nothing suggests that its deploy is still in progress. */
  isGone(id: string, self: NodeRecord): boolean {
    const last = this.#renewals.get(id)
    if (last === undefined || this.#isLive(last)) return false
    if (this.#earlier?.has(id) && this.#earlierStopMs > last.atMs) return false
    const live = [...this.#renewals.values()].filter((one) => this.#isLive(one))
    return ![...live, ...(this.#earlier?.values() ?? [])].some(
      ({ record, atMs }) =>
        record.digests.users === self.digests.users &&
        record.startedAtMs < last.record.startedAtMs &&
        atMs > last.atMs,
    )
  }

  #isLive({ atMs }: Renewal): boolean {
    return Math.max(atMs, this.#connectedMs) + this.#leaseMs > this.#nowMs
  }
}
