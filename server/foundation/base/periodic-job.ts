import type { Clock, Timer } from './clock.ts'

/**
 * A periodic job whose delay varies, or that pauses while it has no work. For a fixed period, use {@link Clock.every}.
 *
 * The next run is scheduled after every run, also after one that throws or finds that nothing is due yet.
 */
export class PeriodicJob {
  readonly #clock: Pick<Clock, 'after'>
  readonly #run: () => void
  readonly #nextDelayMs: () => number | undefined
  #timer: Timer | undefined

  /** @param nextDelayMs Returns the time until the next run, or undefined to pause until {@link schedule} is called. */
  constructor(clock: Pick<Clock, 'after'>, run: () => void, nextDelayMs: () => number | undefined) {
    this.#clock = clock
    this.#run = run
    this.#nextDelayMs = nextDelayMs
  }

  /** Schedules the next run, unless one is scheduled. */
  schedule(): void {
    if (this.#timer !== undefined) return
    const delayMs = this.#nextDelayMs()
    if (delayMs === undefined) return
    this.#timer = this.#clock.after(delayMs, () => {
      this.#timer = undefined
      try {
        this.#run()
      } finally {
        this.schedule()
      }
    })
  }

  /** Cancels the scheduled run. A run in progress still asks `nextDelayMs` when it ends. */
  cancel(): void {
    this.#timer?.cancel()
    this.#timer = undefined
  }
}
