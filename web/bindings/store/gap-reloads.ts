import { inTime } from '../../../shared/base/in-time.ts'
import { deferred } from '../../client/deferred.ts'
import { elapsedMs } from '../../client/elapsed.ts'
import { Loads, TIMEOUT_MS, type LoadsHost } from '../../client/subscription/loads.ts'
import type { Subscriber } from '../../client/subscription/subscriber.ts'
import type { Gap, Pause } from '../../client/types.ts'
import type { GapRecovery } from './gap-recovery.ts'

/** The time for a snapshot that has been fetched to be rendered, and to catch up. */
const SNAPSHOT_WAIT_MS = 2000

interface GapReloadsParts extends LoadsHost {
  subscription(): Subscriber | undefined
  recovery(): Pick<GapRecovery<unknown>, 'hasSnapshot' | 'needsSnapshot' | 'outage' | 'resolved'>
  onGap(gap: Gap): unknown
  /** Rebuilds the value if it can. @param startsOver A rebuild that has begun is from too old a snapshot. */
  recover(startsOver: boolean): void
  /** {@link GapReloads.failure} or {@link GapReloads.isBehind} has changed. */
  changed(): void
}

/** Calls the `onGap` of a channel's store until it has succeeded. It outlives the subscriptions, since each snapshot brings another. */
export class GapReloads {
  readonly #parts: GapReloadsParts
  readonly #loads: Loads
  /** The last gap, with its start by `elapsedMs`. Its span ends when it is reported. */
  #gap: Omit<Gap, 'spanMs'> = {}
  #sinceMs = 0
  #isReported = true
  #hasOutage = false
  /** The last call has not succeeded, so a snapshot from its time may be only another rendering of the old one. */
  #isUnfinished = false
  /** It waits for the time that the server assigns. */
  #isWaiting = false
  #answered = deferred()
  #closed = deferred()

  constructor(parts: GapReloadsParts) {
    this.#parts = parts
    this.#loads = new Loads({
      ...parts,
      load: () => this.#load(),
      isConfirmed: () => parts.subscription()?.isConfirmed === true,
      again: () => this.#ask(),
    })
  }

  get failure(): Pause | undefined {
    return this.#loads.failure
  }

  get isBehind(): boolean {
    return this.#loads.isBehind
  }

  /** The value is out of date until the next call of `onGap` has succeeded. */
  fallBehind(): void {
    this.#loads.fallBehind()
  }

  add({ spanMs, ...gap }: Gap, isOutage: boolean): void {
    const isMerged = !this.#isReported || this.failure
    this.#sinceMs = Math.min(this.#nowMs - spanMs, isMerged ? this.#sinceMs : Infinity)
    this.#gap = gap
    this.#isReported = false
    this.#hasOutage ||= isOutage
    this.#ask()
  }

  /** The store's subscription is live. It may have replaced the one that asked for a time. */
  resume(): void {
    if (this.#isWaiting) this.#ask()
    this.#loads.advance()
  }

  /** The assigned time has come. */
  run(): void {
    if (!this.#isWaiting) return
    this.#isWaiting = false
    // A call that still waits for its snapshot is for an earlier gap.
    this.#closed.resolve()
    this.#loads.run()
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
    if (this.failure && this.#isReported) this.#loads.run()
  }

  /** An unfinished load continues after {@link resume}. */
  stop(): void {
    if (this.#loads.stop()) this.#isWaiting = true
    // The wait for a snapshot would keep a Node.js process alive.
    this.#closed.resolve()
  }

  #ask(): void {
    this.#isWaiting = true
    this.#parts.subscription()?.invalidate()
  }

  async #load(): Promise<void> {
    const parts = this.#parts
    const isClosed = parts.recovery().hasSnapshot && !parts.recovery().needsSnapshot
    if (isClosed && this.#isReported && !this.#isUnfinished) return
    // Not earlier, or the answer to the previous call could close it.
    if (this.#hasOutage) parts.recovery().outage(this.#gap.position)
    parts.recover(this.#hasOutage)
    this.#isReported = this.#isUnfinished = true
    this.#hasOutage = false
    this.#answered = deferred()
    this.#closed = deferred()
    const [answered, closed] = [this.#answered.promise, this.#closed.promise]
    const result = parts.onGap({ spanMs: Math.round(this.#nowMs - this.#sinceMs), ...this.#gap })
    await result
    this.#isUnfinished = false
    if (result instanceof Promise) parts.recovery().resolved()
    parts.recover(false)
    if (!parts.recovery().needsSnapshot) return
    // Without a promise, as with `router.refresh()`, only the snapshot shows that the fetch has ended.
    if (!(result instanceof Promise))
      await this.#waitForSnapshot(Promise.race([answered, closed]), TIMEOUT_MS - SNAPSHOT_WAIT_MS)
    await this.#waitForSnapshot(closed, SNAPSHOT_WAIT_MS)
  }

  #waitForSnapshot(step: Promise<void>, limitMs: number): Promise<void> {
    const { clock } = this.#parts.environment
    return inTime(step, undefined, (reject) =>
      clock.after(limitMs, () => reject(new Error('No new snapshot has closed the gap'))),
    )
  }

  get #nowMs(): number {
    return elapsedMs(this.#parts.environment.clock)
  }
}
