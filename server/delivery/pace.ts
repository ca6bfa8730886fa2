/**
 * A slice lasts this part of the publishers' silence, the present one or the last if that was longer, up to `mostMs`.
 * While they send fast, the loop reads them after each write, and subscribers that were not written yet get the next messages in the
 * same write: against slices of 0.1 ms, 50 subscribers of a publisher that waits for each reply need a seventh of the writes. Where
 * they are slow or silent, a break only delays subscribers.
 */
const SILENCE = { part: 1 / 32, mostMs: 0.25 }

/** It also lasts this part of the break before it, up to the same bound: a loop that is busy reading must not starve subscribers. */
const BREAK_PART = 1 / 4

/** Decides how long the flusher writes to subscribers before the loop reads again. Times are monotonic milliseconds. */
export class Pace {
  /** Bytes of the turn at the end of the last slice. */
  #seenBytes = 0
  /** Start of the last slice that found new messages. */
  #publishedMs = 0
  /** Time between that slice and the one before that found some. */
  #lastSilenceMs = 0
  /** End of the last slice. */
  #sliceEndMs = 0

  /**
   * Begins a slice.
   *
   * @param isFirst The last slice left no output.
   * @param bytes Of the messages of this turn.
   * @returns Its length.
   */
  begin(nowMs: number, isFirst: boolean, bytes: number): number {
    const breakMs = nowMs - this.#sliceEndMs
    if (isFirst || bytes !== this.#seenBytes) {
      this.#lastSilenceMs = nowMs - this.#publishedMs
      this.#publishedMs = nowMs
    }
    const silenceMs = Math.max(nowMs - this.#publishedMs, this.#lastSilenceMs)
    const byBreakMs = isFirst ? 0 : breakMs * BREAK_PART
    return Math.min(Math.max(silenceMs * SILENCE.part, byBreakMs), SILENCE.mostMs)
  }

  /** Ends a slice. @param bytes Of the messages of the turn that goes on; 0 if it has ended. */
  end(nowMs: number, bytes: number): void {
    this.#sliceEndMs = nowMs
    this.#seenBytes = bytes
  }
}
