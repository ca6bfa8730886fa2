/** The least time between the last outage and the report of a loss. It doubles with each loss in a row, up to the longest. */
const FIRST_WAIT_MS = 2000
const LONGEST_WAIT_MS = 60_000

/** A loss after this long without one starts a new row. */
const QUIET_MS = 60_000

/** Spaces the reports of lost publishes, so that a crash loop cannot keep every page reloading. Times are by the shared clock. */
export class LossBackoff {
  #lostMs = 0
  #isCovered = true
  /** The losses in a row that an outage has covered, whichever instance has reported it. */
  #count = 0

  /** Reports whether to report the latest loss now, which the caller then does. @param outageMs The end of the last outage. */
  isDue(lostMs: number, outageMs: number, nowMs: number): boolean {
    if (lostMs !== this.#lostMs) {
      if (lostMs - this.#lostMs >= QUIET_MS) this.#count = 0
      this.#lostMs = lostMs
      this.#isCovered = false
    }
    const waitMs = Math.min(FIRST_WAIT_MS * 2 ** Math.max(this.#count - 1, 0), LONGEST_WAIT_MS)
    const isDue = lostMs > outageMs && nowMs >= Math.max(lostMs, outageMs + waitMs)
    if (!this.#isCovered && (isDue || lostMs <= outageMs)) {
      this.#count++
      this.#isCovered = true
    }
    return isDue
  }
}
