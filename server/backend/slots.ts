import { monotonicMs, sleep } from '../../shared/base/clock.ts'

/** A slot ends by itself, so that slow calls block no others. */
const LEASE_MS = 1_000

/** With more calls than this waiting for each slot, a bulk job is running. A short lease would let it overload the server. */
const BULK_PER_SLOT = 8

interface Slot {
  takenMs: number
  wake?: AbortController
}

/** Limits the calls in flight. `fetch` opens a connection for each, so a burst would exceed the server's connection limits. */
export class Slots {
  readonly #size: number
  readonly #usualLeaseMs: number
  readonly #taken = new Set<Slot>()
  /** Oldest first. */
  readonly #waiting = new Set<Slot>()
  /** The waiting call that knows that it is the first. */
  #watching: Slot | undefined

  /** @param leaseMs A shorter lease, except during a bulk job. */
  constructor(size: number, leaseMs = LEASE_MS) {
    this.#size = size
    this.#usualLeaseMs = leaseMs
  }

  /**
   * Runs a call once it has a slot.
   *
   * @param deadlineMs Returns the end of the wait, which may move.
   * @param late Runs instead of the call at that time.
   * @throws The reason of the signal.
   */
  async run<Result>(
    call: () => Promise<Result>,
    deadlineMs: () => number,
    late: () => Result,
    signal: AbortSignal | undefined,
  ): Promise<Result> {
    const slot: Slot = { takenMs: 0 }
    const wake = (): void => slot.wake?.abort()
    this.#waiting.add(slot)
    signal?.addEventListener('abort', wake)
    try {
      for (this.#grant(); this.#waiting.has(slot); this.#grant()) {
        signal?.throwIfAborted()
        slot.wake = new AbortController()
        await sleep(
          Math.min(this.#nextLookMs(slot), deadlineMs() - monotonicMs()),
          slot.wake.signal,
        )
        if (monotonicMs() >= deadlineMs()) return late()
      }
      return await call()
    } finally {
      signal?.removeEventListener('abort', wake)
      this.#waiting.delete(slot)
      this.#taken.delete(slot)
      this.#grant()
    }
  }

  get #leaseMs(): number {
    return this.#waiting.size > BULK_PER_SLOT * this.#size ? LEASE_MS : this.#usualLeaseMs
  }

  /** Only the first waiting call watches the leases, since there may be thousands. */
  #nextLookMs(slot: Slot): number {
    const [[first], [oldest]] = [this.#waiting, this.#taken]
    return slot === first && oldest ? oldest.takenMs + this.#leaseMs - monotonicMs() : LEASE_MS
  }

  #grant(): void {
    const nowMs = monotonicMs()
    for (const slot of this.#taken) {
      if (slot.takenMs + this.#leaseMs > nowMs) break
      this.#taken.delete(slot)
    }
    for (const slot of this.#waiting) {
      if (this.#taken.size >= this.#size) {
        if (slot !== this.#watching) slot.wake?.abort()
        this.#watching = slot
        return
      }
      this.#waiting.delete(slot)
      this.#taken.add(slot)
      slot.takenMs = nowMs
      slot.wake?.abort()
    }
  }
}
