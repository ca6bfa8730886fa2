import { createHistogram, type Histogram } from 'node:perf_hooks'
import type { Load } from './options.ts'

/**
 * Counts what happens to each message. Message `n` is due `n / rate` seconds after the start, on channel `n % channels`. Client `n`
 * subscribes to that channel too.
 */
export class Tally {
  readonly load: Load
  startMs = 0
  lastDeliveryMs = 0
  due = 0
  sent = 0
  answered = 0
  /** Deliveries of accepted messages. Others may arrive too, and must not hide a loss. */
  expected = 0
  received = 0
  /** Deliveries that were repeated or overtaken. */
  outOfOrder = 0
  gaps = 0
  /** Counts by cause. */
  readonly rejections = new Map<string, number>()
  readonly disconnects = new Map<string, number>()
  /** Nanoseconds from the due time to each delivery. */
  readonly latency = createHistogram()
  /** Nanoseconds from the due time until the generator noticed it. */
  readonly lag = createHistogram()
  readonly #isAccepted: Uint8Array
  /** Deliveries that overtook the reply to their publish, by message. */
  readonly #early = new Map<number, number>()
  readonly #lastOfChannel: Float64Array
  /** Infinity once the client is disconnected. */
  readonly #lastOfClient: Float64Array

  constructor(load: Load) {
    this.load = load
    this.#isAccepted = new Uint8Array(load.rate * load.duration)
    this.#lastOfChannel = new Float64Array(load.channels).fill(-1)
    this.#lastOfClient = new Float64Array(load.clients).fill(-1)
  }

  /** Nothing more can arrive. */
  get isSettled(): boolean {
    const isCurrent = (last: number, client: number): boolean =>
      last >= (this.#lastOfChannel[client % this.load.channels] as number)
    return this.answered === this.sent && this.#lastOfClient.every(isCurrent)
  }

  /** Counts the messages that have become due. @returns Whether more will. */
  advance(nowMs: number): boolean {
    const total = this.#isAccepted.length
    while (this.due < total && this.dueMs(this.due) <= nowMs)
      this.lag.record(this.#ageNs(this.due++, nowMs))
    return this.due < total
  }

  dueMs(message: number): number {
    return this.startMs + (message * 1_000) / this.load.rate
  }

  /** Counts the reply to the oldest unanswered publish. */
  answer(error?: string): void {
    const message = this.answered++
    const early = this.#early.get(message) ?? 0
    this.#early.delete(message)
    if (error !== undefined) return increment(this.rejections, error)
    const { clients, channels } = this.load
    this.#isAccepted[message] = 1
    this.#lastOfChannel[message % channels] = message
    this.expected += Math.ceil((clients - (message % channels)) / channels)
    this.received += early
  }

  deliver(client: number, message: number, nowMs: number): void {
    // Not one of this run's measured messages.
    if (!(message < this.sent)) return
    if (message <= (this.#lastOfClient[client] as number)) {
      this.outOfOrder++
      return
    }
    this.#lastOfClient[client] = message
    this.lastDeliveryMs = nowMs
    this.latency.record(this.#ageNs(message, nowMs))
    if (message >= this.answered) increment(this.#early, message)
    else if (this.#isAccepted[message]) this.received++
  }

  disconnect(client: number, cause: string): void {
    this.#lastOfClient[client] = Infinity
    increment(this.disconnects, cause)
  }

  #ageNs(message: number, nowMs: number): number {
    return Math.max(1, Math.round((nowMs - this.dueMs(message)) * 1e6))
  }
}

/** A percentile of one of the tally's histograms, with two decimals. */
export function percentileMs(histogram: Histogram, percent: number): number {
  return Math.round(histogram.percentile(percent) / 1e4) / 100
}

function increment<Key>(counts: Map<Key, number>, key: Key): void {
  counts.set(key, (counts.get(key) ?? 0) + 1)
}
