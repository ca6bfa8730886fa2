import type { Clock } from '../../foundation/base/clock.ts'

/** The next large reply waits while more than this is unsent of those before it. */
const MAX_UNSENT_BYTES = 65_536

/** The rate is asked again after this long at the latest, since it may have been raised. */
export const LONGEST_WAIT_MS = 1_000

/**
 * Paces what one client asks for: large replies, replays and snapshots. Replies go out one after the other at the speed of the socket,
 * and all three count against a byte rate.
 */
export class RequestedOutput {
  /** Unsent bytes of large replies. The output limits disregard them, because pacing bounds them. */
  exemptBytes = 0
  readonly #clock: Pick<Clock, 'after'>
  readonly #take: (bytes: number) => number
  #whenSent: (() => void) | undefined
  #whenEarned: Promise<void> | undefined

  /** @param take Charges bytes to the rate, and returns the milliseconds until it allows more. */
  constructor(clock: Pick<Clock, 'after'>, take: (bytes: number) => number) {
    this.#clock = clock
    this.#take = take
  }

  /** The rate allows nothing more for now. */
  get isSpent(): boolean {
    return this.#take(0) > 0
  }

  /** Counts a part of a replay, or a snapshot. */
  charge(bytes: number): void {
    this.#take(bytes)
  }

  addReply(bytes: number): void {
    this.exemptBytes += bytes
    this.#take(bytes)
  }

  /** Called after writes, with all that the output still holds. */
  noteHeld(heldBytes: number): void {
    this.exemptBytes = Math.min(this.exemptBytes, heldBytes)
    if (this.exemptBytes > MAX_UNSENT_BYTES) return
    this.#whenSent?.()
    this.#whenSent = undefined
  }

  /** Settles when the rate may allow more. Undefined if it does now. */
  whenEarned(): Promise<void> | undefined {
    const waitMs = this.#take(0)
    if (waitMs === 0) return undefined
    return (this.#whenEarned ??= new Promise((resolve) => {
      this.#clock.after(Math.min(waitMs, LONGEST_WAIT_MS), () => {
        this.#whenEarned = undefined
        resolve()
      })
    }))
  }

  /** Settles when it is worth asking again. Undefined if a command with a large reply may run now. Only one command may wait. */
  whenReady(): Promise<void> | undefined {
    if (this.exemptBytes <= MAX_UNSENT_BYTES) return this.whenEarned()
    return new Promise((resolve) => (this.#whenSent = resolve))
  }
}
