import type { Clock } from '../../foundation/base/clock.ts'
import { PeriodicJob } from '../../foundation/base/periodic-job.ts'
import type { Progress, Scheduler } from '../../foundation/base/scheduler.ts'
import type { Client } from './client.ts'

/** Longest time that a closed client's socket may take to send its remaining output and to shake hands, in ms. */
const LINGER_MS = 2_000

/** Time until the next look at clients that are overdue, in ms. */
const RETRY_MS = 50

/**
 * Closed clients that still send their output or shake hands, oldest first. One timer serves all. None is ended before its output was
 * offered to its socket: where very many are closed at once, the last would never learn why, nor when to return.
 */
export class LingeringClients {
  readonly #clock: Clock
  readonly #scheduler: Scheduler
  /** The deadline of each, in whole monotonic milliseconds. */
  readonly #dueMs = new Map<Client, number>()
  readonly #job: PeriodicJob
  #pass: Progress | undefined

  constructor(clock: Clock, scheduler: Scheduler) {
    this.#clock = clock
    this.#scheduler = scheduler
    this.#job = new PeriodicJob(
      clock,
      () => this.#endOverdue(),
      () => this.#nextDelayMs(),
    )
  }

  get size(): number {
    return this.#dueMs.size
  }

  get oldest(): Client | undefined {
    return this.#dueMs.keys().next().value
  }

  add(client: Client): void {
    this.#dueMs.set(client, Math.floor(this.#clock.monotonicMs()) + LINGER_MS)
    this.#job.schedule()
  }

  delete(client: Client): void {
    this.#dueMs.delete(client)
  }

  #nextDelayMs(): number | undefined {
    const dueMs = this.#dueMs.values().next().value
    if (dueMs === undefined) return undefined
    const leftMs = dueMs - this.#clock.monotonicMs()
    return leftMs > 0 ? leftMs : RETRY_MS
  }

  #endOverdue(): void {
    if (this.#pass?.isDone === false) return
    this.#pass = this.#scheduler.forEach(this.#overdue(), this.#end)
  }

  *#overdue(): Iterable<Client> {
    const nowMs = this.#clock.monotonicMs()
    for (const [client, dueMs] of this.#dueMs) {
      if (dueMs > nowMs || client.output.isEndPending) return
      yield client
    }
  }

  readonly #end = (client: Client): void => {
    this.delete(client)
    client.output.terminate()
  }
}
