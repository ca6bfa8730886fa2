import type { CallOptions } from '../../../shared/operations/methods.ts'
import { monotonicMs, sleep } from '../../../shared/base/clock.ts'
import { QUEUED_SHARE } from '../requests/sender.ts'
import type { Connection } from '../settings.ts'
import { Batch } from './batch.ts'
import { bytesInRequest, type RequestSize } from './request-size.ts'

/** With this many requests in flight, both processes have work, so the next batch can wait to grow. */
const BUSY_REQUESTS = 2

/** The longest such wait, for a server that is distant or silent. */
const LINGER_MS = 10

/** A retry adds an id to each message. */
const ID_BYTES = 54

type Fields = Record<string, unknown>

interface BatcherParts extends Pick<Connection, 'autoBatch' | 'concurrency' | 'timeoutMs'> {
  readonly size: RequestSize
  send(batch: Batch): Promise<Fields | undefined>
  /** See `Sender.waitFor`. */
  waitFor(earlier: AbortSignal, batch: Batch): Promise<boolean>
}

/** The latest batch for each `timeoutMs`, since a batch has one time budget. */
type Latest = Map<number | undefined, Queued>

/** A batch, and its place in the order of its channels. */
interface Queued {
  readonly batch: Batch
  readonly lanes: Set<unknown>
  /** Aborts when it has ended, and all earlier batches of its channels too. */
  readonly ended: AbortController
  /** The batches that wait for it. */
  readonly next: Latest
}

/**
 * Gathers concurrent publishes into batches, and decides when each is sent.
 *
 * Two requests can overtake each other, so a message waits for the batch with the previous one of its channel. Other channels do not wait.
 */
export class Batcher {
  readonly #parts: BatcherParts
  readonly #latest: Latest = new Map()
  /** The batch with the newest message of each lane, until it has ended. */
  readonly #lastOf = new Map<unknown, Queued>()
  readonly #lingering = new Set<Queued>()
  #inFlight = 0

  constructor(parts: BatcherParts) {
    this.#parts = parts
  }

  /** Publishes one message. */
  publish(input: Fields, { signal, timeoutMs }: CallOptions): Promise<Fields> {
    return new Promise((resolve, reject) => {
      signal?.throwIfAborted()
      const json = JSON.stringify(input)
      const bytes = bytesInRequest(json) + ID_BYTES
      // With one request at a time, the order holds across channels.
      const lane = this.#parts.concurrency === 1 ? '' : input['channel']
      const queued = this.#queuedFor(this.#lastOf.get(lane), bytes, timeoutMs)
      this.#lastOf.set(lane, queued)
      queued.lanes.add(lane)
      queued.batch.add({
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

  #queuedFor(earlier: Queued | undefined, bytes: number, timeoutMs: number | undefined): Queued {
    const { autoBatch, size } = this.#parts
    const nowMs = monotonicMs()
    const peers = earlier?.next ?? this.#latest
    const latest = peers.get(timeoutMs)
    // A later call would lose too much of its time.
    const maxAgeMs = (timeoutMs ?? this.#parts.timeoutMs) * (1 - QUEUED_SHARE)
    const takes = ({ batch }: Queued): boolean =>
      autoBatch &&
      batch.timeoutMs === timeoutMs &&
      batch.hasRoom(bytes) &&
      nowMs - batch.calledMs <= maxAgeMs
    if (earlier && takes(earlier)) return earlier
    if (latest && takes(latest)) return latest
    if (latest) this.#flush(latest)
    const batch = new Batch(size, { timeoutMs, calledMs: nowMs })
    const queued: Queued = {
      batch,
      lanes: new Set(),
      ended: new AbortController(),
      next: new Map(),
    }
    peers.set(timeoutMs, queued)
    if (earlier) void this.#runAfter(earlier.ended.signal, queued)
    else {
      this.#lingering.add(queued)
      const isDue = !autoBatch || this.#inFlight < BUSY_REQUESTS
      const due = isDue ? Promise.resolve() : sleep(Math.min(LINGER_MS, maxAgeMs), undefined)
      void due.then(() => this.#flush(queued))
    }
    return queued
  }

  #flush(queued: Queued): void {
    if (this.#lingering.delete(queued)) void this.#run(queued)
  }

  async #runAfter(earlier: AbortSignal, queued: Queued): Promise<void> {
    // The batch is still empty.
    await Promise.resolve()
    if (await this.#parts.waitFor(earlier, queued.batch)) return this.#run(queued)
    queued.batch.end(undefined)
    if (earlier.aborted) this.#end(queued)
    else earlier.addEventListener('abort', () => this.#end(queued))
  }

  /** Never rejects. */
  async #run(queued: Queued): Promise<void> {
    this.#inFlight++
    const batches = [queued.batch]
    for (let batch; (batch = batches.shift());) {
      try {
        batches.unshift(...batch.end(await this.#parts.send(batch)))
      } catch (error) {
        batch.reject(error)
      }
    }
    this.#end(queued)
    if (--this.#inFlight < BUSY_REQUESTS) for (const next of this.#lingering) this.#flush(next)
  }

  #end(queued: Queued): void {
    const { batch, lanes, ended } = queued
    if (this.#latest.get(batch.timeoutMs) === queued) this.#latest.delete(batch.timeoutMs)
    for (const lane of lanes) if (this.#lastOf.get(lane) === queued) this.#lastOf.delete(lane)
    ended.abort()
  }
}
