import { inTime } from '../../../shared/base/in-time.ts'
import { deferred } from '../../client/deferred.ts'
import { elapsedMs } from '../../client/elapsed.ts'
import type { ClientClock } from '../../client/environment.ts'
import { Loads, TIMEOUT_MS, type LoadsHost } from '../../client/subscription/loads.ts'
import type { Gap } from '../../client/types.ts'
import type { GapRecovery } from './gap-recovery.ts'

/** The time for a snapshot that has been fetched to be rendered, and to catch up. */
const SNAPSHOT_WAIT_MS = 2000

interface GapReloadsParts {
  recovery(): Pick<GapRecovery<unknown>, 'hasSnapshot' | 'needsSnapshot' | 'outage' | 'resolved'>
  onGap(gap: Gap): unknown
  /** Rebuilds the value if it can. @param startsOver A rebuild that has begun is from too old a snapshot. */
  recover(startsOver: boolean): void
  /** Reports whether the value has a hole that the application wants closed. */
  isIncomplete(): boolean
}

/** Makes a load of a store's `onGap` and the snapshot that it brings. It outlives the subscriptions, since each snapshot brings another. */
export class GapReloads {
  readonly loads: Loads
  readonly #parts: GapReloadsParts
  readonly #clock: ClientClock
  /** The last gap, with its start by `elapsedMs`. Its span ends when it is reported. */
  #gap: Omit<Gap, 'spanMs'> = {}
  #sinceMs = 0
  /** The reason for the next call. `repeat`: the last one has not succeeded, so a snapshot from its time may be only the old one again. */
  #reason: 'gap' | 'outage' | 'repeat' | undefined
  #answered = deferred()
  #closed = deferred()

  constructor(host: LoadsHost, parts: GapReloadsParts) {
    this.#parts = parts
    this.#clock = host.environment.clock
    this.loads = new Loads(host, {
      load: (signal) => this.#load(signal),
      isIncomplete: () => parts.isIncomplete(),
      // A call that still waits for its snapshot is for an earlier gap.
      dequeued: () => this.#closed.resolve(),
    })
  }

  add({ spanMs, ...gap }: Gap, reason: 'gap' | 'outage'): void {
    const isMerged = this.#hasNews || this.loads.hasFailed
    this.#sinceMs = Math.min(elapsedMs(this.#clock) - spanMs, isMerged ? this.#sinceMs : Infinity)
    this.#gap = gap
    if (this.#reason !== 'outage') this.#reason = reason
    this.loads.queue()
  }

  /** The application has rendered another snapshot, which may be too old. */
  answered(): void {
    this.#answered.resolve()
  }

  /** A snapshot has replaced the value. */
  rebuilt(): void {
    if (this.#parts.recovery().needsSnapshot) return
    this.#closed.resolve()
    // Unless `onGap` has thrown, that load calls nothing, and ends the failure.
    if (this.loads.hasFailed && !this.#hasNews) this.loads.run()
  }

  get #hasNews(): boolean {
    return this.#reason === 'gap' || this.#reason === 'outage'
  }

  async #load(signal: AbortSignal): Promise<void> {
    const parts = this.#parts
    const isClosed = parts.recovery().hasSnapshot && !parts.recovery().needsSnapshot
    if (isClosed && !this.#reason) return
    // Not earlier, or the answer to the previous call could close it.
    if (this.#reason === 'outage') parts.recovery().outage(this.#gap.position)
    parts.recover(this.#reason === 'outage')
    this.#reason = 'repeat'
    this.#answered = deferred()
    this.#closed = deferred()
    const [answered, closed] = [this.#answered.promise, this.#closed.promise]
    const spanMs = Math.round(elapsedMs(this.#clock) - this.#sinceMs)
    const result = parts.onGap({ spanMs, ...this.#gap })
    await result
    if (!this.#hasNews) this.#reason = undefined
    if (result instanceof Promise) parts.recovery().resolved()
    parts.recover(false)
    if (signal.aborted || !parts.recovery().needsSnapshot) return
    const waitFor = (step: Promise<void>, limitMs: number): Promise<void> =>
      inTime(step, signal, (reject) =>
        this.#clock.after(limitMs, () => reject(new Error('No new snapshot has closed the gap'))),
      )
    // Without a promise, as with `router.refresh()`, only the snapshot shows that the fetch has ended.
    if (!(result instanceof Promise))
      await waitFor(Promise.race([answered, closed]), TIMEOUT_MS - SNAPSHOT_WAIT_MS)
    await waitFor(closed, SNAPSHOT_WAIT_MS)
  }
}
