import type { BufferLimit } from '../../foundation/config/values.ts'

/**
 * Judges a client by the output that it does not read (redis.conf, `client-output-buffer-limit`). The soft clock starts when
 * the soft bound is passed and is forgotten as soon as the client is below it again.
 */
export class OutputLimiter {
  #overSoftSinceMs: number | undefined

  /** Reports whether the soft bound is passed and its clock runs. */
  get isCounting(): boolean {
    return this.#overSoftSinceMs !== undefined
  }

  /** Resets the soft clock: nothing waits any more. */
  reset(): void {
    this.#overSoftSinceMs = undefined
  }

  /**
   * Returns the bound that is exceeded, if any.
   *
   * @param heldBytes Output that waits now.
   * @param nowMs Of a clock that never goes back.
   */
  exceeded(limit: BufferLimit, heldBytes: number, nowMs: number): 'hard' | 'soft' | undefined {
    if (limit.hardBytes > 0 && heldBytes >= limit.hardBytes) return 'hard'
    if (limit.softBytes === 0 || heldBytes < limit.softBytes) {
      this.#overSoftSinceMs = undefined
      return undefined
    }
    this.#overSoftSinceMs ??= nowMs
    return nowMs - this.#overSoftSinceMs > limit.softSeconds * 1000 ? 'soft' : undefined
  }
}
