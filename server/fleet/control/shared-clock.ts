import type { Clock, Timer } from '../../foundation/base/clock.ts'

/**
 * The clock for tokens and revocations. On a gateway its wall time is the upstream's, so that all gateways agree on when a token or a
 * revocation ends. On a standalone server it is the local clock.
 */
export class SharedClock implements Clock {
  readonly #local: Clock
  readonly #isShared: boolean
  readonly #listeners: (() => void)[] = []
  /** Upstream time minus monotonic time; undefined before the first heartbeat. */
  #offsetMs: number | undefined
  #assumedLagMs = 0

  constructor(local: Clock, isShared: boolean) {
    this.#local = local
    this.#isShared = isShared
  }

  /** False on a gateway that has not reached its upstream yet. */
  get isSet(): boolean {
    return !this.#isShared || this.#offsetMs !== undefined
  }

  /** How far the local clock is ahead of the upstream's, in ms; undefined while that is unknown. */
  get skewMs(): number | undefined {
    return this.#offsetMs === undefined ? undefined : this.#local.wallMs() - this.wallMs()
  }

  wallMs(): number {
    if (this.#offsetMs === undefined) return this.#local.wallMs() + this.#assumedLagMs
    return Math.floor(this.#local.monotonicMs() + this.#offsetMs)
  }

  monotonicMs(): number {
    return this.#local.monotonicMs()
  }

  after(delayMs: number, callback: () => void): Timer {
    return this.#local.after(delayMs, callback)
  }

  every(periodMs: number, callback: () => void): Timer {
    return this.#local.every(periodMs, callback)
  }

  /** Calls the listener when the upstream's time first becomes known. */
  onSet(listener: () => void): void {
    this.#listeners.push(listener)
  }

  /**
   * Uses the skew of the previous run until the first heartbeat. Only a slow clock is corrected: the skew may have been fixed since, and a
   * revocation that is dated too late is safe, while one that is dated too early misses tokens.
   */
  assume(skewMs: number): void {
    this.#assumedLagMs = Math.max(0, -skewMs)
  }

  /**
   * Takes the time from a heartbeat reply. The upstream read it between `sentMs` and `receivedMs` (monotonic), so the clock moves only as far
   * as needed to fit that interval. A slow reply therefore cannot make it jump.
   */
  observe(timeMs: number, sentMs: number, receivedMs: number): void {
    const isFirst = this.#offsetMs === undefined
    const currentMs = this.#offsetMs ?? this.#local.wallMs() - receivedMs
    this.#offsetMs = Math.min(Math.max(currentMs, timeMs - receivedMs), timeMs + 1 - sentMs)
    if (isFirst) for (const listener of this.#listeners) listener()
  }
}
