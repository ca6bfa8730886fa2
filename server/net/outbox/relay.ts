// Moves committed calls from PostgreSQL to this server. Every server polls, and a lock lets one of them perform each batch. NOTIFY would
// be quicker, but it serializes the application's commits, and does not pass a pooler.

import type { Timer } from '../../foundation/base/clock.ts'
import { shown, type LineLog } from '../../foundation/base/log.ts'
import type { BrokerStatus } from '../../fleet/broker/status.ts'
import type { Drain } from '../../access/client/drain.ts'
import type { OutageNotices } from '../../access/client/outage-notice.ts'
import type { Control } from '../../fleet/control/control.ts'
import { Connection } from './connection.ts'
import { Ownership, type OwnershipHost } from './ownership.ts'
import { Performer, type PerformHost } from './perform.ts'
import { databaseHold, Hold } from './problem.ts'
import { Batch, peek, type Outcome, type State } from './tables.ts'

/** The time between polls while rows come, and otherwise. */
const BUSY_MS = 5
const IDLE_MS = 50

/** Rows count as coming for so long after a batch. */
const BUSY_FOR_MS = 100

/** A long transaction elsewhere keeps deleted rows, which makes polls slow. They then come less often. */
const REST_PER_POLL_TIME = 5
const MAX_REST_MS = 2_000

/** Pages stop saying `live` once a call may have waited so long. */
const LATE_MS = 5_000

/** The wait after a failure that has happened before. */
const RETRY_MS = 1_000

/** A stop waits so long for the batch in flight. Another server repeats what is left. */
const STOP_MS = 3_000

/** The parts of the server that the relay uses. */
export type RelayHost = PerformHost &
  OwnershipHost & {
    readonly brokerStatus: Pick<BrokerStatus, 'problems'>
    readonly control: Pick<Control, 'refusal'>
    readonly drain: Pick<Drain, 'isDraining'>
    readonly history: { readonly hasStarted?: boolean }
    readonly log: LineLog
    readonly outageNotices: Pick<OutageNotices, 'noteLoss'>
    readonly snapshot: { readonly isFinal: boolean }
  }

/** The relay of a server with the directive `outbox`. */
export class Relay {
  readonly #host: RelayHost
  readonly #ownership: Ownership
  readonly #performer: Performer
  #connection: Connection | undefined
  #timer: Timer | undefined
  #polling: Promise<void> | undefined
  #hold: Hold | undefined
  #busyUntilMs = 0
  /** Every call that was committed before this monotonic time has been relayed, by any server. */
  #relayedUntilMs = 0
  #isStopped = false

  constructor(host: RelayHost) {
    this.#host = host
    this.#ownership = new Ownership(host)
    this.#performer = new Performer(host, () => this.#mayRelay)
  }

  get isLate(): boolean {
    return this.#host.clock.monotonicMs() - this.#relayedUntilMs > LATE_MS
  }

  /** A database that is down does not delay or fail the server's start. */
  start(): void {
    this.#relayedUntilMs = this.#host.clock.monotonicMs()
    this.#loop()
  }

  async stop(): Promise<void> {
    this.#isStopped = true
    this.#timer?.cancel()
    const overdue = Promise.withResolvers<void>()
    const timer = this.#host.clock.after(STOP_MS, overdue.resolve)
    await Promise.race([this.#polling, overdue.promise])
    timer.cancel()
    this.#disconnect()
  }

  get #isLeaving(): boolean {
    const { admission, drain, snapshot } = this.#host
    return this.#isStopped || admission.closing || drain.isDraining || snapshot.isFinal
  }

  /** A server that cannot publish leaves the lock to one that can. */
  get #mayRelay(): boolean {
    const { control, history, startup } = this.#host
    const isStarting = startup.pending !== undefined || history.hasStarted === false
    return !this.#isLeaving && !isStarting && control.refusal === undefined
  }

  get #isConnected(): boolean {
    return this.#mayRelay && this.#host.brokerStatus.problems.length === 0
  }

  #loop(): void {
    this.#polling = this.#attempt().then((waitMs) => {
      if (!this.#isStopped) this.#timer = this.#host.clock.after(waitMs, () => this.#loop())
    })
  }

  /** @returns The wait before the next. */
  async #attempt(): Promise<number> {
    const wasHeld = this.#hold !== undefined
    try {
      this.#connection ??= await Connection.open(this.#host.config.text('outbox'))
      const waitMs = await this.#poll(this.#connection)
      return this.#hold && wasHeld ? RETRY_MS : waitMs
    } catch (error) {
      // This also ends the transaction.
      this.#disconnect()
      this.#host.counters.outbox.oldestSeconds = NaN
      this.#report(error instanceof Hold ? error : databaseHold(error))
      return wasHeld ? RETRY_MS : IDLE_MS
    }
  }

  async #poll(connection: Connection): Promise<number> {
    const { clock, counters } = this.#host
    const { state, oldestId, oldestSeconds, pollMs } = await peek(connection)
    counters.outbox.oldestSeconds = oldestSeconds
    const restMs = Math.min(REST_PER_POLL_TIME * pollMs, MAX_REST_MS)
    const hasWork = this.#follow(state).length > state.keys.length || oldestId !== undefined
    this.#relayedUntilMs = Math.max(
      this.#relayedUntilMs,
      clock.monotonicMs() - oldestSeconds * 1000,
    )
    const batch = hasWork && this.#isConnected ? await Batch.take(connection, clock) : undefined
    if (!batch) {
      // Another server may be trying the same row.
      if (oldestId === undefined || oldestId !== this.#hold?.id) this.#report(undefined)
      return Math.max(clock.monotonicMs() < this.#busyUntilMs ? BUSY_MS : IDLE_MS, restMs)
    }
    const hold = await this.#relay(batch).finally(() => batch.stopPings())
    this.#report(hold)
    if (hold) return IDLE_MS
    this.#busyUntilMs = clock.monotonicMs() + BUSY_FOR_MS
    return batch.isFull ? 0 : Math.max(BUSY_MS, restMs)
  }

  /** @returns Why some rows stay, if one has failed. */
  async #relay(batch: Batch): Promise<Hold | undefined> {
    const keys = this.#follow(batch.state)
    const { hold, ...outcome } = await this.#performer.perform(batch)
    await batch.commit(outcome, { keys, relay: this.#ownership.relay })
    this.#count(outcome)
    return hold
  }

  /** @returns The keys to store. @throws {Hold} */
  #follow(state: State): string[] {
    const { outageNotices, peerLog } = this.#host
    const keys = this.#ownership.keysAfter(state)
    // Otherwise it may not know its fleet's current id.
    if (this.#isConnected && this.#ownership.hasMissedRows(state)) {
      outageNotices.noteLoss()
      this.#host.counters.outbox.splits++
      peerLog.write('outboxSplit', () => ({ other: state.relay }))
    }
    return keys
  }

  #count({ done, invalid }: Outcome): void {
    const { counters, outageNotices, peerLog } = this.#host
    counters.outbox.relayed += done.length - invalid.size
    counters.outbox.setAside += invalid.size
    // The application has committed a change that its pages do not get.
    if (invalid.size > 0) outageNotices.noteLoss()
    for (const [id, error] of invalid)
      peerLog.write('outboxSetAside', () => ({ id, cause: this.#shown(error) }))
  }

  /** Logs when a hold begins, changes or ends. */
  #report(hold: Hold | undefined): void {
    const { counters, log } = this.#host
    if (this.#isLeaving || hold?.message === this.#hold?.message) return
    this.#hold = hold
    counters.outbox.problem = hold && { message: hold.message, remedy: hold.remedy }
    if (hold) log.error({ cause: hold.message }, `the outbox is not relayed. ${hold.remedy}`)
    else log.warn({}, 'the outbox is relayed again')
  }

  #shown(text: string): string {
    return shown(text, this.#host.config.boolean('hide-user-data-from-log'))
  }

  #disconnect(): void {
    this.#connection?.close()
    this.#connection = undefined
  }
}
