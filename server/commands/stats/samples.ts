import type { AclLog } from '../../access/acl/log.ts'
import type { BrokerStatus } from '../../fleet/broker/status.ts'
import type { ClientTable } from '../../access/client/clients.ts'
import type { Timer, Clock } from '../../foundation/base/clock.ts'
import type { HistoryStore } from '../../history/store.ts'
import type { Registry } from '../../core/pubsub/registry.ts'
import type { Progress, Scheduler } from '../../foundation/base/scheduler.ts'
import type { Counters } from './counters.ts'
import type { ProcessFacts } from './process-facts.ts'
import { receivedFromUpstream } from './received.ts'

/** Length of an interval, in ms. */
export const INTERVAL_MS = 5_000

/** Number of finished intervals that are kept: 15 minutes. */
export const KEPT_INTERVALS = 180

/** Period of the timer whose lateness is the lag of the event loop, in ms. */
const PROBE_MS = 50

/** Figures that count over an interval. */
const COUNTS = ['published', 'delivered', 'bytes-in', 'bytes-out', 'received'] as const

/** Names of the figures of an interval. Clients may read them by position, so new ones go last. */
export const HISTORY_FIGURES = [
  'end-ms',
  'span-ms',
  'published',
  'delivered',
  'bytes-in',
  'bytes-out',
  'lag-ms',
  'clients',
  'subscribers',
  'slow',
  'used-kb',
  'rss-kb',
  'received',
] as const

/** One interval of the history. `end-ms` counts from the start of the server. */
interface Interval {
  readonly figures: Readonly<Record<(typeof HISTORY_FIGURES)[number], number>>
  /** Counts that are not zero, by `kind:reason`. No peer can add to the set of reasons. */
  readonly events: readonly (readonly [name: string, count: number])[]
}

/** Readings of all counters at one moment. */
interface Totals {
  readonly counts: Readonly<Record<(typeof COUNTS)[number], number>>
  readonly events: ReadonlyMap<string, number>
}

export interface SampledParts {
  readonly aclLog: AclLog
  readonly brokerStatus: BrokerStatus
  readonly clients: ClientTable
  readonly clock: Clock
  readonly scheduler: Scheduler
  readonly counters: Counters
  readonly facts: ProcessFacts
  readonly history: Pick<HistoryStore, 'receivedCount'>
  readonly registry: Registry
}

/** Load and trouble of the last 15 minutes, read on the clock from counters that are kept anyway. */
export class Samples {
  /** Gets the event-loop lag of each probe. */
  onProbe: ((lagMs: number) => void) | undefined
  readonly #parts: SampledParts
  readonly #startMs: number
  #pass: Progress | undefined
  readonly #intervals: Interval[] = []
  /** At the start of the open interval. */
  #before: Totals
  #openedMs = 0
  #lagMs = 0
  #timer: Timer | undefined

  constructor(parts: SampledParts) {
    this.#parts = parts
    this.#startMs = parts.clock.monotonicMs()
    this.#before = this.#totals()
  }

  start(): void {
    let probedMs = this.#nowMs()
    this.#timer = this.#parts.clock.every(PROBE_MS, () => {
      const nowMs = this.#nowMs()
      const lagMs = nowMs - probedMs - PROBE_MS
      this.#lagMs = Math.max(this.#lagMs, lagMs)
      this.onProbe?.(lagMs)
      probedMs = nowMs
      if (nowMs - this.#openedMs >= INTERVAL_MS) this.#finishInterval()
    })
  }

  stop(): void {
    this.#timer?.cancel()
  }

  /** CONFIG RESETSTAT, after the counters were reset: the open interval starts over, finished ones stay. */
  reset(): void {
    this.#open(this.#totals(), this.#nowMs())
  }

  /** The finished intervals whose `end-ms` is after `endMs`, oldest first, and then the open one. */
  after(endMs: number): readonly Interval[] {
    const finished = this.#intervals.filter(({ figures }) => figures['end-ms'] > endMs)
    let slow = 0
    for (const { output } of this.#parts.clients.all()) if (output.isBlocked) slow++
    return [...finished, this.#interval(this.#totals(), this.#nowMs(), slow)]
  }

  /** The intervals that ended less than `spanMs` ago, and then the open one. */
  last(spanMs: number): readonly Interval[] {
    return this.after(this.#nowMs() - spanMs)
  }

  #nowMs(): number {
    return Math.round(this.#parts.clock.monotonicMs() - this.#startMs)
  }

  /** Counts the slow clients, in turns, and then ends the open interval. */
  #finishInterval(): void {
    let slow = 0
    const finish = (): void => {
      const [totals, nowMs] = [this.#totals(), this.#nowMs()]
      this.#intervals.push(this.#interval(totals, nowMs, slow))
      if (this.#intervals.length > KEPT_INTERVALS) this.#intervals.shift()
      this.#open(totals, nowMs)
    }
    if (this.#pass?.isDone === false) return
    this.#pass = this.#parts.scheduler.forEach(
      this.#parts.clients.all(),
      ({ output }) => {
        if (output.isBlocked) slow++
      },
      finish,
    )
  }

  #open(totals: Totals, nowMs: number): void {
    this.#before = totals
    this.#openedMs = nowMs
    this.#lagMs = 0
  }

  #interval(totals: Totals, nowMs: number, slow: number): Interval {
    const { clients, facts, registry } = this.#parts
    const counts = { ...totals.counts }
    for (const name of COUNTS) counts[name] -= this.#before.counts[name]
    const { used, rss } = facts.memory()
    return {
      figures: {
        'end-ms': nowMs,
        'span-ms': nowMs - this.#openedMs,
        ...counts,
        'lag-ms': this.#lagMs,
        clients: clients.size,
        subscribers: registry.subscriberCount,
        slow,
        'used-kb': Math.round(used / 1024),
        'rss-kb': Math.round(rss / 1024),
      },
      events: [...totals.events]
        .map(([name, total]) => [name, total - (this.#before.events.get(name) ?? 0)] as const)
        .filter(([, count]) => count > 0),
    }
  }

  #totals(): Totals {
    const { aclLog, brokerStatus, counters } = this.#parts
    const kinds: Record<string, Iterable<readonly [string, number]>> = {
      login: counters.loginFailures,
      denied: Object.entries(aclLog.denied).filter(([reason]) => reason !== 'auth'),
      rejected: [...counters.rejections, ['origin', counters.originsRefused]],
      closed: counters.closes,
      lost: [
        ['too-large', counters.messagesTooLargeForWebSocket],
        ['costly-pattern', counters.patternsDropped],
      ],
      gap: brokerStatus.figures?.gaps ?? [],
    }
    const events = new Map<string, number>()
    for (const [kind, reasons] of Object.entries(kinds)) {
      for (const [reason, count] of reasons) events.set(`${kind}:${reason}`, count)
    }
    return {
      counts: {
        published: counters.messagesPublished,
        delivered: counters.messagesDelivered,
        'bytes-in': counters.bytesIn,
        'bytes-out': counters.bytesOut,
        received: receivedFromUpstream(this.#parts) ?? 0,
      },
      events,
    }
  }
}
