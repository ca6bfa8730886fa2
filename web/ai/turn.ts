import { sleep } from '../../shared/base/clock.ts'

/** How long a cancelled answer may take to deliver its last chunks. Its producer may have crashed. */
const LAST_CHUNKS_MS = 2000

/** A page's reading of the answer to one question, including its continuations after tool results. */
export class Turn {
  isCancelled = false
  /** The last reader ended early, so the page shows part of a message. */
  isInterrupted = false
  readonly #readers = new Set<() => void>()
  #idle = new AbortController()

  get isReading(): boolean {
    return this.#readers.size > 0
  }

  /** Registers a reader. @returns The function that removes it. */
  add(end: () => void): () => void {
    if (!this.isReading) this.#idle = new AbortController()
    this.#readers.add(end)
    return () => {
      this.#readers.delete(end)
      if (!this.isReading) this.#idle.abort()
    }
  }

  /** Waits for the readers of a cancelled answer, and ends those that are late. */
  async drain(): Promise<void> {
    if (!this.isReading) return
    await sleep(LAST_CHUNKS_MS, this.#idle.signal)
    for (const end of this.#readers) end()
    // Lets the SDK set its status.
    await sleep(0, undefined)
  }
}
