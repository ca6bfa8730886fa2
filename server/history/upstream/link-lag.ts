import type { Clock } from '../../base/clock.ts'

/** The time between two probes while messages arrive. */
const PROBE_MS = 250

/** Without messages for so long, the last result is outdated. */
const IDLE_MS = 1_000

/** Measures how late the messages for followers are. The reply to a probe queues behind them on their connection. */
export class LinkLag {
  readonly #clock: Clock
  readonly #probe: (done: () => void) => void
  #sentMs = -Infinity
  /** Undefined while a probe is in flight. */
  #answeredMs: number | undefined = -Infinity
  #lastMs = 0

  /** @param probe Calls back on the reply, or when the connection ends. */
  constructor(clock: Clock, probe: (done: () => void) => void) {
    this.#clock = clock
    this.#probe = probe
  }

  get ms(): number {
    const nowMs = this.#clock.monotonicMs()
    if (this.#answeredMs === undefined) return Math.max(this.#lastMs, nowMs - this.#sentMs)
    return nowMs - this.#answeredMs < IDLE_MS ? this.#lastMs : 0
  }

  /** Call it for each message. @returns A lower bound of that message's age. */
  noteMessage(): number {
    const nowMs = this.#clock.monotonicMs()
    if (this.#answeredMs === undefined) return nowMs - this.#sentMs
    if (nowMs - this.#sentMs < PROBE_MS) return 0
    this.#lastMs = this.ms
    this.#sentMs = nowMs
    this.#answeredMs = undefined
    this.#probe(() => {
      this.#answeredMs = this.#clock.monotonicMs()
      this.#lastMs = this.#answeredMs - nowMs
    })
    return 0
  }
}
