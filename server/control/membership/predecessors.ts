import type { NodeRecord } from './node.ts'
import type { Heartbeat } from '../store.ts'

/**
 * Finds the records that crashed runs of this gateway left in the registry. They have its name and addresses, and were last renewed
 * before its first heartbeat. A gateway that runs beside this one renews its record, and so is never taken for one.
 */
export class Predecessors {
  /** The records of the first heartbeat that have not been renewed since, by id. Lease ends are on the upstream's clock. */
  #silent: Map<string, { readonly record: NodeRecord; readonly endsMs: number }> | undefined

  note({ nodes, timeMs }: Heartbeat): void {
    const before = this.#silent
    this.#silent = new Map()
    for (const { record, leaseLeftMs } of nodes) {
      const endsMs = timeMs + leaseLeftMs
      if (before === undefined || before.get(record.id)?.endsMs === endsMs) {
        this.#silent.set(record.id, { record, endsMs })
      }
    }
  }

  idsFor(self: NodeRecord): string[] {
    return [...(this.#silent?.values() ?? [])]
      .filter(({ record }) => record.id !== self.id && isSamePlace(record, self))
      .map(({ record }) => record.id)
  }
}

function isSamePlace(earlier: NodeRecord, self: NodeRecord): boolean {
  const placeOf = ({ addresses }: NodeRecord): string =>
    `${addresses.resp} ${addresses.http} ${addresses.admin}`.trim()
  // The first heartbeats are sent before the listeners are open.
  return earlier.name === self.name && ['', placeOf(self)].includes(placeOf(earlier))
}
