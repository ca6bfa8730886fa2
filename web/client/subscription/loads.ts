// The one state machine behind `onChange`, `onStale`, a store's `onGap` and the element's reloads. It decides when a load runs, and
// whether the application's data is behind. A subscription shows that as `pending`, and the bindings show the subscription's status.

import { inTime } from '../call-options.ts'
import { elapsedMs } from '../elapsed.ts'
import type { ClientTimer, Environment } from '../environment.ts'
import { Coverage } from './coverage.ts'
import { Pace } from './pace.ts'

/** A slower load counts as failed, so that it cannot hold up messages for good. */
export const TIMEOUT_MS = 30_000

/** The subscription whose status shows the state of its loads. */
export interface LoadsHost {
  readonly environment: Environment
  readonly loads: Set<Loads>
  /** A load before the subscription is confirmed could miss a change. */
  isConfirmed(): boolean
  /** Calls {@link Loads.dequeue} at the time that the server assigns. */
  queue(): void
  /** {@link Loads.isBehind} may have changed. */
  changed(): void
  readonly failed: (error: unknown) => void
}

/** One kind of load. */
export interface Loader {
  /** @param signal Aborts when the load has timed out, or the subscription has ended. */
  load(signal: AbortSignal): unknown
  /** Messages cause the loads, so they keep an interval. */
  readonly isPaced?: boolean
  /** A visible page also loads when the last success began this long ago. */
  readonly maxAgeMs?: number | undefined
  /** False while it only stands in for a callback that the application has not passed. */
  isUsed?(): boolean
  /** Reports whether the data lacks something although a load may have succeeded. */
  isIncomplete?(): boolean
  /** Reports whether an event of this page is on its way. The load may lack it, and the page will skip it. */
  isSending?(): boolean
  /** Delays the subscription's later messages, since a response can be older than a message that overtakes it. */
  hold?(until: Promise<void>): void
  /** The load that was queued is due, possibly while an older one is running. */
  dequeued?(): void
  /** Takes the error of a load, in place of the subscription. */
  readonly failed?: (error: unknown) => void
}

/**
 * The phase of the next load. Another can be running in any of them.
 *
 * - `idle`: none is needed until the data expires, or it is only {@link Loads.isQueued | queued}.
 * - `backoff`: the last one must be repeated. In time → `idle`, and queued.
 * - `due`: it waits for its pace, and for a confirmed subscription. Starting it → `idle`.
 * - `urgent`: the application has asked, so it waits only for the running one.
 */
type Phase = 'idle' | 'backoff' | 'due' | 'urgent'

/** Runs one load at a time, until one has succeeded that began after the last cause. */
export class Loads {
  /** Set from a failed load until one succeeds. */
  hasFailed = false
  /** A load waits for the time that the server assigns, which spreads those of many pages. One that runs earlier does not replace it. */
  isQueued = false
  readonly #loader: Loader
  readonly #coverage = new Coverage()
  readonly #pace = new Pace(() => this.#host.environment.random())
  #host: LoadsHost
  #phase: Phase = 'idle'
  #running: AbortController | undefined
  /** The running load may lack a change that no handler will get. */
  #isOutdated = false
  #repeats = 0
  #repeatMs = 0
  #timer: ClientTimer | undefined
  /** The time for which the last timer has fired. A timer can be early, and an application's tests may fake only the timers. */
  #firedMs = 0

  constructor(host: LoadsHost, loader: Loader) {
    this.#host = host
    this.#loader = loader
    host.loads.add(this)
  }

  /** The application's data may be out of date. */
  get isBehind(): boolean {
    const isUncovered = this.#coverage.isBehind(this.#nowMs, this.#isHidden) && this.isUsed
    return isUncovered || this.hasFailed || this.#loader.isIncomplete?.() === true
  }

  get isUsed(): boolean {
    return this.#loader.isUsed?.() !== false
  }

  /** A load is still to start. */
  get isWaiting(): boolean {
    return this.isQueued || this.#phase !== 'idle'
  }

  /** Continues under a subscription that replaces the present one. */
  moveTo(host: LoadsHost): void {
    this.#host.loads.delete(this)
    this.#host = host
    host.loads.add(this)
    this.advance()
  }

  /** Counts as behind until a load has succeeded that begins later. The caller sees to it that one runs. */
  fallBehind(): void {
    if (this.isUsed) this.#coverage.lose()
    this.#host.changed()
  }

  queue(): void {
    this.isQueued = true
    this.#host.queue()
  }

  /** The assigned time has come. */
  dequeue(): void {
    if (!this.isQueued) return
    this.isQueued = false
    this.#loader.dequeued?.()
    this.run()
  }

  run(phase: 'due' | 'urgent' = 'due'): void {
    if (phase === 'urgent') this.noteChange()
    if (this.#phase !== 'urgent') this.#phase = phase
    this.advance()
  }

  /** A change has become known, and a load has 5 s to cover it. The caller sees to it that one runs. */
  noteChange(): void {
    if (this.#coverage.change(this.#nowMs)) queueMicrotask(this.advance)
  }

  /** Asks for a load after a message. Those that arrive together share one, and none shortens the backoff after a failure. */
  request(): void {
    const isDue = this.#phase === 'due' || this.#phase === 'urgent'
    if (isDue || (this.hasFailed && !this.#running)) return
    this.#phase = 'due'
    queueMicrotask(this.advance)
  }

  /** Reports a change that the running load may lack, and that no handler will get. */
  outdate(): void {
    this.#isOutdated = true
  }

  /** Does what is due, and sets the timer for what is not. Any event may call it. */
  readonly advance = (): void => {
    const nowMs = this.#nowMs
    if (this.#phase === 'backoff' && nowMs >= this.#repeatMs) {
      this.#phase = 'idle'
      this.isQueued = true
    }
    if (this.isQueued) this.#host.queue()
    if (this.#startMs(nowMs) <= nowMs) this.#start(nowMs)
    this.#host.changed()
    this.#setTimer(nowMs)
  }

  /** A load that was still to succeed is queued again, in case the subscription restarts. */
  stop(): void {
    this.isQueued = this.isWaiting || this.hasFailed || this.#running !== undefined
    this.#phase = 'idle'
    this.hasFailed = false
    this.#timer?.cancel()
    this.#running?.abort()
    this.#running = undefined
  }

  get #nowMs(): number {
    return Math.max(elapsedMs(this.#host.environment.clock), this.#firedMs)
  }

  get #isHidden(): boolean {
    return this.#host.environment.isHidden?.() === true
  }

  /** When the next load starts, unless an event comes first. */
  #startMs(nowMs: number): number {
    if (this.#running) return Infinity
    if (this.#phase === 'urgent') return 0
    if (this.#phase === 'backoff' || !this.#host.isConfirmed()) return Infinity
    const isHidden = this.#isHidden
    if (this.#phase === 'due') return this.#loader.isPaced ? this.#pace.startMs(nowMs, isHidden) : 0
    if (isHidden || this.hasFailed || !this.isUsed) return Infinity
    return Math.max(this.#coverage.expiresMs, this.#pace.startMs(nowMs, false))
  }

  #setTimer(nowMs: number): void {
    const host = this.#host
    const timesMs = host.isConfirmed() ? [this.#startMs(nowMs), ...this.#coverage.turnsMs] : []
    if (this.#phase === 'backoff') timesMs.push(this.#repeatMs)
    const atMs = Math.min(...timesMs.filter((ms) => ms > nowMs))
    this.#timer?.cancel()
    if (atMs === Infinity) return
    this.#timer = host.environment.clock.after(atMs - nowMs, () => {
      this.#firedMs = atMs
      this.advance()
    })
    this.#timer.unref?.()
  }

  #start(startMs: number): void {
    const loader = this.#loader
    this.#phase = 'idle'
    // A load without a connection does not replace the repeat that it has cancelled.
    this.#isOutdated =
      loader.isSending?.() === true || (this.#repeats > 0 && !this.#host.isConfirmed())
    this.#coverage.begin(startMs, this.#host.isConfirmed())
    this.#pace.began(startMs, this.#isHidden)
    this.#running = new AbortController()
    const attempt = this.#attempt(this.#running, startMs)
    loader.hold?.(attempt)
  }

  async #attempt(running: AbortController, startMs: number): Promise<void> {
    const loader = this.#loader
    const { environment } = this.#host
    const loaded = new Promise((resolve) => resolve(loader.load(running.signal)))
    let failure: { readonly error: unknown } | undefined
    try {
      await inTime(loaded, environment.clock, running.signal, TIMEOUT_MS)
    } catch (error) {
      failure = { error }
    }
    if (running !== this.#running) return
    const nowMs = this.#nowMs
    // The limit is for a device that has slept meanwhile.
    const tookMs = Math.min(nowMs - startMs, TIMEOUT_MS)
    this.#pace.ended(startMs, failure ? 0 : tookMs)
    if (failure || this.#isOutdated || loader.isSending?.()) {
      this.#repeatMs = nowMs + this.#pace.repeatDelayMs(this.#repeats++)
      if (this.#phase !== 'urgent') this.#phase = 'backoff'
    } else this.#repeats = 0
    this.hasFailed = failure !== undefined
    this.#running = undefined
    if (failure) {
      running.abort()
      loaded.then(this.#answeredLate, () => undefined)
    } else {
      this.#coverage.succeed(tookMs, this.#isHidden)
      this.#coverage.expiresMs = this.#pace.expiresMs(startMs, loader.maxAgeMs ?? Infinity)
    }
    this.advance()
    if (failure) (loader.failed ?? this.#host.failed)(failure.error)
  }

  /** A load that has timed out may have replaced newer data. */
  readonly #answeredLate = (): void => {
    this.fallBehind()
    this.queue()
  }
}
