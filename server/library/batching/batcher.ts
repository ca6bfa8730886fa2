import type { CallOptions } from '../../../shared/operations/methods.ts'
import { monotonicMs, sleep } from '../../../shared/base/clock.ts'
import { QUEUED_SHARE } from '../requests/sender.ts'
import { Batch } from './batch.ts'
import { bytesInRequest, type RequestSize } from './request-size.ts'

/** With this many requests in flight, both processes have work, so the next batch can wait to grow. */
const BUSY_REQUESTS = 2

/** The longest such wait, for a server that is distant or silent. */
const LINGER_MS = 10

/** A retry adds an id to each message. */
const ID_BYTES = 54

type Fields = Record<string, unknown>
type Send = (batch: Batch) => Promise<Fields | undefined>

/** Gathers concurrent publishes into batches, and decides when each is sent. */
export class Batcher {
  readonly #send: Send
  readonly #size: RequestSize
  readonly #defaultTimeoutMs: number
  /** The latest batch for each `timeoutMs`, since a batch has one time budget. */
  readonly #latest = new Map<number | undefined, Batch>()
  readonly #lingering = new Set<Batch>()
  #inFlight = 0

  constructor(send: Send, size: RequestSize, defaultTimeoutMs: number) {
    this.#send = send
    this.#size = size
    this.#defaultTimeoutMs = defaultTimeoutMs
  }

  /** Publishes one message. */
  publish(input: Fields, { signal, timeoutMs }: CallOptions): Promise<Fields> {
    return new Promise((resolve, reject) => {
      signal?.throwIfAborted()
      const json = JSON.stringify(input)
      const bytes = bytesInRequest(json) + ID_BYTES
      this.#batchFor(bytes, timeoutMs).add({
        input,
        json,
        bytes,
        signal,
        resolve,
        reject,
        failures: [],
        key: undefined,
      })
    })
  }

  #batchFor(bytes: number, timeoutMs: number | undefined): Batch {
    const nowMs = monotonicMs()
    const latest = this.#latest.get(timeoutMs)
    // A later call would lose too much of its time.
    const maxAgeMs = (timeoutMs ?? this.#defaultTimeoutMs) * (1 - QUEUED_SHARE)
    if (latest?.hasRoom(bytes) && nowMs - latest.calledMs <= maxAgeMs) return latest
    if (latest) this.#flush(latest)
    const batch = new Batch(this.#size, { timeoutMs, calledMs: nowMs })
    this.#latest.set(timeoutMs, batch)
    this.#lingering.add(batch)
    const due =
      this.#inFlight < BUSY_REQUESTS
        ? Promise.resolve()
        : sleep(Math.min(LINGER_MS, maxAgeMs), undefined)
    void due.then(() => this.#flush(batch))
    return batch
  }

  #flush(batch: Batch): void {
    if (this.#lingering.delete(batch)) void this.#run(batch)
  }

  /** Never rejects. */
  async #run(batch: Batch): Promise<void> {
    this.#inFlight++
    try {
      for (const half of batch.end(await this.#send(batch))) void this.#run(half)
    } catch (error) {
      batch.reject(error)
    }
    if (this.#latest.get(batch.timeoutMs) === batch) this.#latest.delete(batch.timeoutMs)
    if (--this.#inFlight < BUSY_REQUESTS) for (const next of this.#lingering) this.#flush(next)
  }
}
