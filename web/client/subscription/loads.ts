import { narrowJitter } from '../../../shared/base/backoff.ts'
import { inTime } from '../call-options.ts'
import type { ClientTimer, Environment } from '../environment.ts'

/** A slower load counts as failed, so that it cannot hold up messages for good. */
const TIMEOUT_MS = 30_000

/** Twice the first and the longest wait before a repeat. */
const FIRST_CEILING_MS = 2000
const LAST_CEILING_MS = 60_000

/** The wait before a load is repeated. @param repeats 0 before the first repeat. */
export function repeatDelayMs(repeats: number, random: () => number): number {
  return narrowJitter(Math.min(FIRST_CEILING_MS * 2 ** repeats, LAST_CEILING_MS), random)
}

interface LoadsParts {
  readonly environment: Environment
  /** Calls `onStale`. */
  load(): unknown
  /** Reports whether an event of this page is on its way. The load may lack it, and the page will skip it. */
  isSending(): boolean
  /** Delays the subscription's later messages. */
  hold(until: Promise<void>): void
  /** Asks for another {@link Loads.run}, once the subscription is live. */
  again(): void
  report(error: unknown): void
}

/**
 * Runs the `onStale` of a subscription with named events. Their handlers change the state that it loads, and a response can be older than
 * an event that overtakes it. So events wait for the load, and it is repeated until it has succeeded and missed nothing.
 */
export class Loads {
  readonly #parts: LoadsParts
  #running: AbortController | undefined
  #isOutdated = false
  #repeats = 0
  #timer: ClientTimer | undefined

  constructor(parts: LoadsParts) {
    this.#parts = parts
  }

  run(): void {
    if (this.#running) return this.outdate()
    this.#timer?.cancel()
    this.#running = new AbortController()
    this.#isOutdated = this.#parts.isSending()
    this.#parts.hold(this.#attempt(this.#running.signal))
  }

  /** Reports a change that the running load may lack, and that no handler will get. */
  outdate(): void {
    this.#isOutdated = true
  }

  stop(): void {
    this.#timer?.cancel()
    this.#running?.abort()
    this.#running = undefined
  }

  async #attempt(signal: AbortSignal): Promise<void> {
    const parts = this.#parts
    const { clock } = parts.environment
    const loaded = new Promise((resolve) => resolve(parts.load()))
    try {
      await inTime(loaded, clock, signal, TIMEOUT_MS)
    } catch (error) {
      if (!signal.aborted) parts.report(error)
      this.outdate()
      // A late response replaces newer data.
      loaded.then(
        () => parts.again(),
        () => undefined,
      )
    }
    if (signal.aborted) return
    this.#running = undefined
    if (!this.#isOutdated && !parts.isSending()) return void (this.#repeats = 0)
    this.#timer = clock.after(
      repeatDelayMs(this.#repeats++, () => parts.environment.random()),
      () => parts.again(),
    )
  }
}
