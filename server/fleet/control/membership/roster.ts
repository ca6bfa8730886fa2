import { LRUCache } from 'lru-cache'
import type { Clock } from '../../../foundation/base/clock.ts'
import type { KnownNode } from './node.ts'
import type { SeenNode } from '../store.ts'

/** A gateway whose lease ended this long ago is not listed. The upstream reserves its number for longer. */
const LISTED_MS = 300_000

/** Stopped gateways that are remembered. */
const MOST_STOPPED = 4_096

/** The other gateways of the namespace, as far as this one knows. */
export class Roster {
  readonly #clock: Clock
  readonly #ownId: string
  #nodes = new Map<string, KnownNode>()
  /** A reply in flight, or a promoted replica, may still list them. */
  readonly #stopped = new LRUCache<string, true>({ max: MOST_STOPPED })

  constructor(clock: Clock, ownId: string) {
    this.#clock = clock
    this.#ownId = ownId
  }

  get all(): KnownNode[] {
    return [...this.#nodes.values()]
  }

  /** Those whose lease has not ended. */
  get live(): KnownNode[] {
    const nowMs = this.#clock.monotonicMs()
    return this.all.filter(({ leaseEndsMs }) => leaseEndsMs > nowMs)
  }

  /** All but those that announced their stop and then fell silent. */
  get remaining(): KnownNode[] {
    const nowMs = this.#clock.monotonicMs()
    return this.all.filter(({ isDraining, leaseEndsMs }) => !isDraining || leaseEndsMs > nowMs)
  }

  /** Takes the registry as the upstream has it. */
  note(seen: readonly SeenNode[]): void {
    const nowMs = this.#clock.monotonicMs()
    const nodes = new Map<string, KnownNode>()
    for (const { record, leaseLeftMs } of seen) {
      if (record.id === this.#ownId || this.#stopped.has(record.id)) continue
      if (leaseLeftMs < -LISTED_MS) continue
      nodes.set(record.id, { ...record, leaseEndsMs: nowMs + leaseLeftMs })
    }
    // A failover loses registrations and renewals. Their gateways may serve until their leases end.
    for (const [id, node] of this.#nodes) {
      const known = nodes.get(id)
      if (known === undefined) {
        if (node.leaseEndsMs > nowMs) nodes.set(id, { ...node, isJoining: undefined })
      } else if (known.isJoining && !node.isJoining) {
        nodes.set(id, { ...node, leaseEndsMs: Math.max(known.leaseEndsMs, node.leaseEndsMs) })
      } else if (known.leaseEndsMs < node.leaseEndsMs && known.applied === node.applied) {
        nodes.set(id, { ...known, leaseEndsMs: node.leaseEndsMs })
      }
    }
    this.#nodes = nodes
  }

  /** Drops a gateway that has left a tombstone. */
  remove(id: string): void {
    this.#nodes.delete(id)
    this.#stopped.set(id, true)
  }
}
