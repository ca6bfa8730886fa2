/** A call to a busy node takes one to two of its event-loop iterations, so round trips vary by more than this factor. */
const BUSY_FACTOR = 1.5
/** What a round trip may add to that without any queue, in ms. */
const JITTER_MS = 1
/** The fastest round trip expires, because a route can get longer while the connection lasts. */
const FASTEST_LIFETIME_MS = 10_000

/**
 * Decides for one connection whether a batch of ids keeps growing until the call before it is answered. A call costs the node as much as several ids, so
 * this raises what a busy node carries. A node that is idle or merely distant gains nothing, and gets each batch at once.
 */
export class OncePace {
  #inFlight = 0
  #fastestMs = Infinity
  #fastestExpiresMs = 0
  #latestMs = 0

  /** A call is in flight, and the latest one spent much of its round trip in a queue. */
  get shouldWait(): boolean {
    return this.#inFlight > 0 && this.#latestMs > BUSY_FACTOR * this.#fastestMs + JITTER_MS
  }

  sent(): void {
    this.#inFlight++
  }

  answered(sentMs: number, nowMs: number): void {
    this.#inFlight--
    this.#latestMs = nowMs - sentMs
    if (this.#latestMs > this.#fastestMs && nowMs < this.#fastestExpiresMs) return
    this.#fastestMs = this.#latestMs
    this.#fastestExpiresMs = nowMs + FASTEST_LIFETIME_MS
  }
}
