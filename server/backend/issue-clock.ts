/** A larger lead means that the clock was set back. Keeping it would issue tokens in the server's future. */
const MAX_LEAD_MS = 5_000

/** Orders issue times and the cutoffs of revocations, also within one millisecond. */
export class IssueClock {
  readonly #wallMs: () => number
  #lastMs = 0
  #isLastCutoff = false

  constructor(wallMs: () => number) {
    this.#wallMs = wallMs
  }

  /** A time after every cutoff so far. */
  issueMs(): number {
    let ms = this.wallMs()
    if (this.#isLastCutoff && ms === this.#lastMs) ms++
    // The server multiplies `iat` and rounds down, which can lose a millisecond.
    while ((ms / 1000) * 1000 < ms) ms++
    this.#isLastCutoff = false
    return (this.#lastMs = ms)
  }

  /** A time that covers every issue time so far. */
  cutoffMs(): number {
    this.#isLastCutoff = true
    return (this.#lastMs = this.wallMs())
  }

  /** The time, not before the last one that was handed out. */
  wallMs(): number {
    const nowMs = Math.floor(this.#wallMs())
    return this.#lastMs - nowMs > MAX_LEAD_MS ? nowMs : Math.max(nowMs, this.#lastMs)
  }
}
