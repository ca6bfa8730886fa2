import type { Clock, Timer } from '../clock.ts'

/**
 * A publisher that was just answered, and whose messages come to so many `bytes` for all subscribers, has brought more than a
 * millisecond of writing, and after two such bursts it mostly has more. From the second on, a flush lingers for `waitMs` after each, until
 * a write is full, and only in its first `mostMs`. Writes meanwhile would each have to be followed by another.
 */
const BURST = { bytes: 4_194_304, waitMs: 1, mostMs: 10 }

/** Lets subscribers wait for the next {@link BURST} of a publisher. Times are monotonic milliseconds. */
export class Linger {
  readonly #after: Clock['after']
  readonly #onOver: () => void
  /** Start of the first slice of this flush. */
  #beganMs = 0
  /** Bursts since then. */
  #bursts = 0
  /** Bytes that were fanned out before the last slice. */
  #seenBytes = 0
  /** A client was answered within its read since the last slice. */
  #hasAnswered = false
  #timer: Timer | undefined

  /** @param onOver Called when a wait has passed without a burst. */
  constructor(after: Clock['after'], onOver: () => void) {
    this.#after = after
    this.#onOver = onOver
  }

  get isWaiting(): boolean {
    return this.#timer !== undefined
  }

  /** Notes that a client was answered within its read. */
  answered(): void {
    this.#hasAnswered = true
  }

  /**
   * Decides before a slice whether subscribers wait instead.
   *
   * @param isFirst The last slice left no output.
   * @param fannedOutBytes Of all messages since the server's start, each counted for each subscriber.
   * @param isFull More waits for subscribers than one write holds.
   */
  decide(nowMs: number, isFirst: boolean, fannedOutBytes: number, isFull: boolean): boolean {
    const isBurst = this.#hasAnswered && fannedOutBytes - this.#seenBytes >= BURST.bytes
    this.#seenBytes = fannedOutBytes
    this.#hasAnswered = false
    if (isFirst) {
      this.#beganMs = nowMs
      this.#bursts = 0
    }
    if (isBurst) this.#bursts++
    const mayWait = this.#bursts > 1 && nowMs - this.#beganMs < BURST.mostMs && !isFull
    if (mayWait && !isBurst) return this.isWaiting
    this.#timer?.cancel()
    this.#timer = mayWait ? this.#after(BURST.waitMs, this.#end) : undefined
    return mayWait
  }

  readonly #end = (): void => {
    this.#timer = undefined
    this.#onOver()
  }
}
