/** A round trip may exceed twice the fastest one by this much without any queue, in ms. */
const JITTER_MS = 1

/**
 * Decides for one connection whether a batch of ids keeps growing until the call before it is answered. A call costs the node as much as several ids, so
 * this raises what a busy node carries. A node that is idle or merely distant gains nothing, and gets each batch at once.
 */
export class OncePace {
  #inFlight = 0
  #fastestMs = Infinity
  #latestMs = 0

  /** A call is in flight, and the latest one spent most of its round trip in a queue. */
  get shouldWait(): boolean {
    return this.#inFlight > 0 && this.#latestMs > 2 * this.#fastestMs + JITTER_MS
  }

  sent(): void {
    this.#inFlight++
  }

  answered(roundTripMs: number): void {
    this.#inFlight--
    this.#latestMs = roundTripMs
    this.#fastestMs = Math.min(this.#fastestMs, roundTripMs)
  }
}
