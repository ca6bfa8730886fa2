import type { Clock } from '../../foundation/base/clock.ts'
import type { Scheduler } from '../../foundation/base/scheduler.ts'

/** The longest that a batch grows, and the longest that it runs in one event-loop iteration. */
const BATCH_MS = 12

/**
 * Groups the WebSocket upgrades of a burst, first come, first served.
 *
 * Node.js accepts one connection per event-loop iteration. Handled as they come, each client of a reconnect storm would pay for its own
 * upstream round trips and cold CPU caches. So upgrades wait for as long as each iteration brings another, up to a limit.
 */
export class UpgradeBatches {
  readonly #scheduler: Scheduler
  readonly #clock: Pick<Clock, 'monotonicMs'>
  readonly #queue: string
  readonly #waiting: (() => void)[] = []
  #dueMs = 0
  #isGrowing = false
  #isScheduled = false

  /** @param queue The scheduler's queue that the batches run in. */
  constructor(scheduler: Scheduler, clock: Pick<Clock, 'monotonicMs'>, queue: string) {
    this.#scheduler = scheduler
    this.#clock = clock
    this.#queue = queue
  }

  add(upgrade: () => void): void {
    if (this.#waiting.push(upgrade) === 1) this.#dueMs = this.#clock.monotonicMs() + BATCH_MS
    this.#isGrowing = true
    this.#schedule()
  }

  #schedule(): void {
    if (this.#isScheduled || this.#waiting.length === 0) return
    this.#isScheduled = true
    this.#scheduler.enqueue(this.#queue, this.#step)
  }

  readonly #step = (): void => {
    const isDue = !this.#isGrowing || this.#clock.monotonicMs() >= this.#dueMs
    this.#isGrowing = this.#isScheduled = false
    try {
      if (isDue) this.#run()
    } finally {
      this.#schedule()
    }
  }

  #run(): void {
    const endMs = this.#clock.monotonicMs() + BATCH_MS
    do this.#waiting.shift()?.()
    while (this.#waiting.length > 0 && this.#clock.monotonicMs() < endMs)
  }
}
