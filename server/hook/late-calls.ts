import type { Clock } from '../foundation/base/clock.ts'
import { verdictOf } from './verdict.ts'

/** A hook may go on after the abort, and never answer. This long after the timeout, it is taken to have stored its message. */
const LATE_STORE_MS = 10_000

interface LateCall {
  readonly key: string | undefined
  /** Nothing more is reported for it. */
  end(): void
}

/** The calls of a hook that have timed out. Each is reported as a loss, unless the hook then declines its message, or a retry delivers it. */
export class LateCalls {
  readonly #clock: Clock
  readonly #waiting = new Set<LateCall>()

  constructor(clock: Clock) {
    this.#clock = clock
  }

  /** @param key Identifies a message that has an id, and so may be retried. */
  add(key: string | undefined, answer: Promise<unknown>, report: () => void): void {
    let hasEnded = false
    const timer = this.#clock.after(LATE_STORE_MS, () => {
      this.#waiting.delete(call)
      report()
    })
    const call: LateCall = {
      key,
      end: () => {
        hasEnded = true
        timer.cancel()
        this.#waiting.delete(call)
      },
    }
    this.#waiting.add(call)
    answer.then(verdictOf).then(
      (verdict) => {
        const isPassed = verdict.answer === undefined
        const awaitsRetry = key !== undefined && this.#waiting.has(call)
        if (hasEnded || (isPassed && awaitsRetry)) return
        call.end()
        if (isPassed) report()
      },
      // An endpoint can still store after the abort.
      () => undefined,
    )
  }

  /** A message has passed the hook in time. */
  passed(key: () => string): void {
    if (this.#waiting.size === 0) return
    const passed = key()
    for (const call of this.#waiting) if (call.key === passed) call.end()
  }
}
