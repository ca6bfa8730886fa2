import { narrowJitter } from '../../../shared/base/backoff.ts'
import { inTime } from '../call-options.ts'
import { elapsedMs } from '../elapsed.ts'
import type { Environment } from '../environment.ts'
import type { Pause } from '../types.ts'

/** A slower load counts as failed, so that it cannot hold up messages for good. */
export const TIMEOUT_MS = 30_000

/** The least time between the starts of two paced loads. */
const INTERVAL_MS = 1000

/** Twice the first and the longest wait before a repeat. */
const FIRST_CEILING_MS = 2000
const LAST_CEILING_MS = 60_000

/** The wait before a load is repeated. @param repeats 0 before the first repeat. */
export function repeatDelayMs(repeats: number, random: () => number): number {
  return narrowJitter(Math.min(FIRST_CEILING_MS * 2 ** repeats, LAST_CEILING_MS), random)
}

/** The same for all loads of a channel. */
export interface LoadsHost {
  readonly environment: Environment
  /** Passes the error of a load to the client's listeners. */
  report(error: unknown): Pause
}

export interface LoadsParts extends LoadsHost {
  load(): unknown
  /** Messages cause the loads, so they keep an interval, and wait for a hidden page. */
  readonly isPaced?: boolean
  /** A load before the subscription is confirmed could miss a change. */
  isConfirmed(): boolean
  /** Reports whether an event of this page is on its way. The load may lack it, and the page will skip it. */
  isSending?(): boolean
  /** Delays the subscription's later messages, since a response can be older than a message that overtakes it. */
  hold?(until: Promise<void>): void
  /** Asks for another {@link Loads.run}, at the time that the server assigns. */
  again(): void
  /** {@link Loads.failure} or {@link Loads.isBehind} has changed. */
  changed(): void
}

/** Runs an `onStale`, `onChange` or `onGap`: one call at a time, until one has succeeded that began after the last cause. */
export class Loads {
  /** Set from a failed load until one succeeds. */
  failure: Pause | undefined
  readonly #parts: LoadsParts
  #running: AbortController | undefined
  #isDue = false
  #isUrgent = false
  #isOutdated = false
  /** How often changes may have been missed, and how many of those times a load has made up for. */
  #losses = 0
  #covered = 0
  #repeats = 0
  #notBeforeMs = 0
  #endWait: (() => void) | undefined

  constructor(parts: LoadsParts) {
    this.#parts = parts
  }

  /** The application's data may lack changes that no message will report. */
  get isBehind(): boolean {
    return this.failure !== undefined || this.#covered < this.#losses
  }

  /** Counts as behind until a load has succeeded that begins later. The caller sees to it that one runs. */
  fallBehind(): void {
    this.#losses++
  }

  /** @param isUrgent The application has asked, so it waits only for the running load. */
  run(isUrgent = false): void {
    this.#isDue = true
    this.#isUrgent ||= isUrgent
    this.advance()
  }

  /** Takes a message. Those that arrive together share a load, and none shortens a backoff. */
  change(): void {
    if (this.#isDue || (this.failure && !this.#running)) return
    this.#isDue = true
    queueMicrotask(this.advance)
  }

  /** Reports a change that the running load may lack, and that no handler will get. */
  outdate(): void {
    this.#isOutdated = true
  }

  /** Starts the load that is due, or waits for its time. */
  readonly advance = (): void => {
    if (!this.#isDue || this.#running) return
    const parts = this.#parts
    const { environment } = parts
    this.#endWait?.()
    if (!this.#isUrgent) {
      const waitMs = this.#notBeforeMs - elapsedMs(environment.clock)
      if (waitMs > 0) return this.#wait(waitMs, () => ((this.#notBeforeMs = 0), this.advance()))
      if (parts.isPaced && environment.isHidden?.())
        return void (this.#endWait = environment.onWake(this.advance))
      if (!parts.isConfirmed()) return
    }
    this.#isDue = this.#isUrgent = false
    // A load without a connection does not replace the repeat that it has cancelled.
    this.#isOutdated = parts.isSending?.() === true || (this.#repeats > 0 && !parts.isConfirmed())
    this.#running = new AbortController()
    const attempt = this.#attempt(this.#running.signal)
    parts.hold?.(attempt)
  }

  /** @returns True if a load was still to succeed. */
  stop(): boolean {
    const wasBusy = this.#isDue || Boolean(this.#running ?? this.failure)
    this.#endWait?.()
    this.#running?.abort()
    this.#running = this.failure = undefined
    this.#isDue = false
    return wasBusy
  }

  #wait(waitMs: number, then: () => void): void {
    const timer = this.#parts.environment.clock.after(waitMs, then)
    this.#endWait = () => timer.cancel()
  }

  async #attempt(signal: AbortSignal): Promise<void> {
    const parts = this.#parts
    const { environment } = parts
    const startMs = elapsedMs(environment.clock)
    const covers = parts.isConfirmed() ? this.#losses : this.#covered
    const loaded = new Promise((resolve) => resolve(parts.load()))
    let failure: Pause | undefined
    try {
      await inTime(loaded, environment.clock, signal, TIMEOUT_MS)
    } catch (error) {
      if (!signal.aborted) failure = parts.report(error)
      // A late response replaces newer data.
      loaded.then(
        () => signal.aborted || parts.again(),
        () => undefined,
      )
    }
    if (signal.aborted) return
    this.#running = undefined
    // A slow query gets as much rest as it has taken. The limit is for a device that has slept meanwhile.
    const tookMs = Math.min(elapsedMs(environment.clock) - startMs, TIMEOUT_MS)
    if (parts.isPaced) this.#notBeforeMs = startMs + Math.max(INTERVAL_MS, failure ? 0 : 2 * tookMs)
    if (failure || this.#isOutdated || parts.isSending?.()) {
      this.#isDue = this.#isUrgent
      const waitMs = repeatDelayMs(this.#repeats++, () => environment.random())
      this.#wait(waitMs, () => parts.again())
    } else this.#repeats = 0
    const [wasBehind, failed] = [this.isBehind, this.failure]
    this.failure = failure
    if (!failure) this.#covered = covers
    if (failure !== failed || wasBehind !== this.isBehind) parts.changed()
    this.advance()
  }
}
