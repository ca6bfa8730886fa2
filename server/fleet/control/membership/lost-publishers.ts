import type { Heartbeat } from '../store.ts'
import { OUTAGE_MS } from './crashes.ts'

/**
 * Notices embedded gateways whose lease ends without a tombstone. Their application may have committed a change, and died before its publish
 * or recheck. Times are on the upstream's clock.
 */
export class LostPublishers {
  /** No such application has worked since then, as far as the registry shows. 0 if none was lost. */
  lostMs = 0
  readonly #leaseMs: number
  /** The ends of the running leases. A gateway's next run removes its record from the registry before that. */
  readonly #endsMs = new Map<string, number>()
  #nowMs = Infinity

  constructor(leaseMs: number) {
    this.#leaseMs = leaseMs
  }

  note({ nodes, timeMs, stopped }: Heartbeat): void {
    // The others could not renew either. One that dies before it has reconnected may have worked until after this outage.
    if (timeMs - this.#nowMs > OUTAGE_MS)
      for (const id of this.#endsMs.keys()) this.#endsMs.set(id, timeMs + this.#leaseMs)
    this.#nowMs = timeMs
    for (const { record, leaseLeftMs } of nodes) {
      const knownMs = this.#endsMs.get(record.id) ?? 0
      if (record.isPublisher) this.#endsMs.set(record.id, Math.max(knownMs, timeMs + leaseLeftMs))
    }
    for (const id of stopped) this.#endsMs.delete(id)
    for (const [id, endsMs] of this.#endsMs) {
      if (endsMs > timeMs) continue
      this.#endsMs.delete(id)
      this.lostMs = Math.max(this.lostMs, endsMs)
    }
  }
}
