import type { Logger } from '../../../foundation/base/log.ts'
import type { LocalState } from '../journal.ts'
import type { SharedClock } from '../shared-clock.ts'

/** Smaller differences between two clocks are normal, in ms. */
const TOLERANCE_MS = 2_000

const KEY = 'clock-skew'

/** Logs a skewed local clock, and remembers the skew for a start at which the upstream is unreachable. */
export class SkewWatch {
  readonly #clock: SharedClock
  readonly #state: LocalState
  readonly #log: Logger
  #loggedMs = 0

  constructor(clock: SharedClock, state: LocalState, log: Logger) {
    this.#clock = clock
    this.#state = state
    this.#log = log
  }

  start(): void {
    this.#clock.assume(this.#storedMs)
  }

  /** Call after each heartbeat. */
  check(): void {
    const { skewMs = 0 } = this.#clock
    if (Math.abs(skewMs - this.#storedMs) > TOLERANCE_MS) {
      void this.#state.set(new Map([[KEY, String(skewMs)]]))
    }
    if (Math.abs(skewMs - this.#loggedMs) <= TOLERANCE_MS) return
    this.#loggedMs = skewMs
    if (Math.abs(skewMs) <= TOLERANCE_MS) {
      this.#log.info({ skewMs }, 'the local clock is back in sync with the upstream')
      return
    }
    this.#log.warn(
      { skewMs },
      "clock skew: the local clock differs from the upstream's, which tokens and revocations use. Synchronize both with NTP",
    )
  }

  get #storedMs(): number {
    return Number(this.#state.get(KEY) ?? 0)
  }
}
