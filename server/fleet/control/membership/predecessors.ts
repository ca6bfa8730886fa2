import type { NodeRecord } from './node.ts'
import type { Heartbeat } from '../store.ts'

/** A running gateway renews its record within this time. */
const RENEWAL_MS = 2_000

/** A record, with times on the upstream's clock. */
interface Observed {
  readonly record: NodeRecord
  readonly endsMs: number
  /** The heartbeat that first listed it. */
  readonly firstMs: number
  /** The heartbeat that first listed this end of its lease. */
  readonly renewedMs: number
}

/**
 * Finds the records that crashed runs of a gateway left in the registry. They have its name and addresses, and were last renewed before
 * its new run appeared. A gateway that runs beside another renews its record, and so is never taken for one.
 */
export class Predecessors {
  #observed = new Map<string, Observed>()
  #firstMs: number | undefined
  #nowMs = 0

  note({ nodes, timeMs }: Heartbeat): void {
    const before = this.#observed
    this.#observed = new Map()
    this.#firstMs ??= timeMs
    this.#nowMs = timeMs
    for (const { record, leaseLeftMs } of nodes) {
      const endsMs = timeMs + leaseLeftMs
      const known = before.get(record.id)
      const renewedMs = known?.endsMs === endsMs ? known.renewedMs : timeMs
      const firstMs = known?.firstMs ?? timeMs
      this.#observed.set(record.id, { record, endsMs, firstMs, renewedMs })
    }
  }

  /** The crashed runs of this gateway. */
  idsFor(self: NodeRecord): string[] {
    return [...this.#observed.values()]
      .filter(({ record, renewedMs }) => renewedMs === this.#firstMs && precedes(record, self))
      .map(({ record }) => record.id)
  }

  /** Reports whether a record is a crashed run of any gateway, and that gateway has been running again for a while. */
  isReplaced(id: string, self: NodeRecord): boolean {
    const earlier = this.#observed.get(id)
    // Nearly every record is being renewed, and needs no search.
    if (earlier === undefined || this.#nowMs - earlier.renewedMs < RENEWAL_MS) return false
    const own = { record: self, firstMs: this.#firstMs ?? this.#nowMs, renewedMs: this.#nowMs }
    return [own, ...this.#observed.values()].some(
      ({ record, firstMs, renewedMs }) =>
        earlier.renewedMs <= firstMs &&
        renewedMs - firstMs >= RENEWAL_MS &&
        precedes(earlier.record, record),
    )
  }
}

/** Reports whether two records are different runs in the same place. */
function precedes(earlier: NodeRecord, later: NodeRecord): boolean {
  const placeOf = ({ addresses }: NodeRecord): string =>
    `${addresses.resp} ${addresses.http} ${addresses.admin}`.trim()
  // The first heartbeats are sent before the listeners are open.
  return (
    earlier.id !== later.id &&
    earlier.name === later.name &&
    ['', placeOf(later)].includes(placeOf(earlier))
  )
}
