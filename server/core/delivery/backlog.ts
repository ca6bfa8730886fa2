/** Message bytes that one pass may hold, each message counted once. */
const MAX_MESSAGE_BYTES = 4_194_304

/** Average write size above which larger batches save almost no CPU time. */
const FULL_WRITE_BYTES = 32_768

/** Delivery bytes that never cause backpressure, however few subscribers wait. */
const MIN_DELIVERY_BYTES = 4_194_304

/**
 * Decides when publishers must wait for the flusher.
 *
 * A pass writes every output that was queued at its start. Messages published meanwhile share the next pass's writes, so a rising
 * load first makes writes larger, not more frequent. Holding publishers earlier would lose that batching and lower throughput.
 * Holding them once the writes are full bounds the length of a pass, and with it the subscribers' delay.
 */
export class Backlog {
  #messageBytes = 0
  #deliveryBytes = 0
  /** The longest that the write queue has been during this pass. */
  #outputs = 0
  #waiting: (() => void)[] = []

  get isFull(): boolean {
    return (
      this.#messageBytes >= MAX_MESSAGE_BYTES ||
      this.#deliveryBytes >= Math.max(MIN_DELIVERY_BYTES, this.#outputs * FULL_WRITE_BYTES)
    )
  }

  addMessage(bytes: number, receivers: number): void {
    this.#messageBytes += bytes
    this.#deliveryBytes += bytes * receivers
  }

  noteQueueLength(outputs: number): void {
    if (outputs > this.#outputs) this.#outputs = outputs
  }

  /** Calls back at the end of the current pass. */
  afterPass(callback: () => void): void {
    this.#waiting.push(callback)
  }

  /** @param outputs Those queued for the next pass. */
  endPass(outputs: number): void {
    this.#messageBytes = this.#deliveryBytes = 0
    this.#outputs = outputs
    if (this.#waiting.length === 0) return
    for (const callback of this.#waiting.splice(0)) callback()
  }
}
