/** Input that one flush may compress: a full write, which takes about 7 ms. */
const FLUSH_BYTES = 262_144

/** How much an output may grow while it waits for compression. */
const MAX_GROWTH_BYTES = 262_144

/**
 * Time-slices the compression for one output. Its messages stay queued meanwhile, where a revocation can drop them.
 *
 * If messages arrive faster than they are compressed, the output stops waiting and sends them uncompressed.
 */
export class DeflateBudget {
  #leftBytes = 0
  /** What the output held when it began to wait. */
  #baselineBytes: number | undefined

  get isWaiting(): boolean {
    return this.#baselineBytes !== undefined
  }

  /** Starts a flush. */
  renew(): void {
    this.#leftBytes = FLUSH_BYTES
  }

  /** @returns False if this flush may compress nothing more. */
  spend(bytes: number): boolean {
    if (this.#leftBytes <= 0) return false
    this.#leftBytes -= bytes
    return true
  }

  /** Starts or continues a wait for the next flush. @returns False if the output has grown too much to wait. */
  tryWait(heldBytes: number): boolean {
    this.#baselineBytes ??= heldBytes
    return heldBytes <= this.#baselineBytes + MAX_GROWTH_BYTES
  }

  /** The queue is empty, or it waits for the socket. */
  endWait(): void {
    this.#baselineBytes = undefined
  }
}
