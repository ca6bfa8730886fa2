import { encodeChunk } from '../../../shared/protocol/stream/frame.ts'
import { after, monotonicMs, sleep } from '../../../shared/base/clock.ts'
import type { SourceReader } from './source.ts'

const BATCH_MS = 40
const HEARTBEAT_MS = 5000
/** A batch of so many characters is due at once, and the source waits until it is taken. */
const FULL_LENGTH = 16_384

/** How a source ended. */
export type Outcome =
  | { readonly kind: 'finished' }
  | { readonly kind: 'failed' | 'aborted'; readonly reason: unknown }

/** The content of one frame. With neither chunks nor an outcome, it is a heartbeat. */
export interface Batch {
  /** Serialized as they were read, because a source may reuse an object. */
  readonly chunks: readonly string[]
  readonly outcome: Outcome | undefined
}

/** Reads a source ahead, and decides when its chunks are due. */
export class Batcher {
  readonly #source: SourceReader
  #chunks: string[] = []
  #length = 0
  #outcome: Outcome | undefined
  /** When chunks were last taken. */
  #takenMs: number | undefined
  #wakeTaker: (() => void) | undefined
  #wakeReader: (() => void) | undefined

  constructor(source: SourceReader) {
    this.#source = source
  }

  /** Reads until the source ends or is stopped. Never rejects. */
  async fill(): Promise<void> {
    try {
      while (!this.#outcome) {
        const { done, value } = await this.#source.read()
        if (done || this.#outcome) return this.stop({ kind: 'finished' })
        const json = encodeChunk(value)
        this.#length += json.length + 1
        if (this.#chunks.push(json) === 1 || this.#isFull) this.#wakeTaker?.()
        if (!this.#isFull) continue
        await new Promise<void>((resolve) => (this.#wakeReader = resolve))
        // A synchronous source with an in-process target would otherwise block the event loop.
        await sleep(0)
      }
    } catch (reason) {
      this.stop({ kind: 'failed', reason })
    }
  }

  /** Stops reading. The first outcome counts. */
  stop(outcome: Outcome): void {
    if (this.#outcome) return
    this.#outcome = outcome
    this.#wakeTaker?.()
    // Not awaited, because a generator returns only at its next chunk. As in a loop, the first error is the one to report.
    if (outcome.kind !== 'finished') this.#source.cancel(outcome.reason).catch(() => undefined)
  }

  /** Waits for the next batch. */
  async take(): Promise<Batch> {
    if (this.#length === 0 && !this.#outcome) await this.#wait(HEARTBEAT_MS)
    if (this.#length > 0) {
      // An overdue batch waits for a timer too, so that the rest of a burst is not held for another interval.
      if (this.#takenMs !== undefined && !this.#isFull && !this.#outcome)
        await this.#wait(Math.max(0, Math.round(this.#takenMs + BATCH_MS - monotonicMs())))
      this.#takenMs = monotonicMs()
    }
    const chunks = this.#chunks
    this.#chunks = []
    this.#length = 0
    this.#wakeReader?.()
    return { chunks, outcome: this.#outcome }
  }

  get #isFull(): boolean {
    return this.#length >= FULL_LENGTH
  }

  /** Ends early at the first chunk of a batch, at a full batch, and at the outcome. */
  #wait(delayMs: number): Promise<void> {
    return new Promise((resolve) => {
      const wake = (): void => {
        timer.cancel()
        this.#wakeTaker = undefined
        resolve()
      }
      const timer = after(delayMs, wake)
      this.#wakeTaker = wake
    })
  }
}
