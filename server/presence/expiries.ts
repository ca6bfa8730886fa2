import type { Clock, Timer } from '../foundation/base/clock.ts'
import { SortedList } from '../foundation/base/sorted-list.ts'
import type { LocalMember } from './store.ts'

/** States that expire in one event-loop iteration. The rest wait for the next timer. */
const BATCH_EXPIRIES = 200

interface Expiry {
  readonly member: LocalMember
  /** Monotonic milliseconds. */
  readonly atMs: number
}

/** The TTLs of a standalone server's states, under one timer. */
export class Expiries {
  readonly #clock: Clock
  readonly #expired: (member: LocalMember) => void
  readonly #byMember = new Map<LocalMember, Expiry>()
  readonly #byTime = new SortedList<Expiry>(
    (a, b) => a.atMs - b.atMs || a.member.serial - b.member.serial,
  )
  #timer: Timer | undefined
  /** The expiry that the timer waits for. */
  #next: Expiry | undefined
  #isStopped = false

  constructor(clock: Clock, expired: (member: LocalMember) => void) {
    this.#clock = clock
    this.#expired = expired
  }

  /** Replaces a member's TTL. @param ttlMs Undefined removes it. */
  set(member: LocalMember, ttlMs: number | undefined): void {
    this.#delete(member)
    if (ttlMs !== undefined) {
      const expiry = { member, atMs: this.#clock.monotonicMs() + ttlMs }
      this.#byMember.set(member, expiry)
      this.#byTime.add(expiry)
    }
    this.#schedule()
  }

  stop(): void {
    this.#isStopped = true
    this.#timer?.cancel()
  }

  #delete(member: LocalMember): void {
    const expiry = this.#byMember.get(member)
    if (expiry === undefined) return
    this.#byMember.delete(member)
    this.#byTime.delete(expiry)
  }

  #schedule(): void {
    const next = this.#byTime.first
    if (next === this.#next || this.#isStopped) return
    this.#next = next
    this.#timer?.cancel()
    if (next === undefined) return
    const delayMs = Math.max(0, next.atMs - this.#clock.monotonicMs())
    this.#timer = this.#clock.after(delayMs, () => this.#expireDue())
  }

  #expireDue(): void {
    const nowMs = this.#clock.monotonicMs()
    this.#next = undefined
    try {
      for (let count = 0; count < BATCH_EXPIRIES; count++) {
        const first = this.#byTime.first
        if (first === undefined || first.atMs > nowMs) return
        this.#delete(first.member)
        this.#expired(first.member)
      }
    } finally {
      this.#schedule()
    }
  }
}
