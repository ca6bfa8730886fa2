const FIRST_MS = 100
const LONGEST_MS = 30_000

/** A worker that served for this long was healthy, so its exit starts a new series. */
const STABLE_MS = 30_000

/** The delays between restarts of one worker. */
export class Backoff {
  #nextMs = FIRST_MS

  /** @param servedMs How long the worker had been ready; 0 if it failed to start. */
  next(servedMs: number): number {
    const delayMs = servedMs >= STABLE_MS ? FIRST_MS : this.#nextMs
    this.#nextMs = Math.min(2 * delayMs, LONGEST_MS)
    return delayMs
  }
}
