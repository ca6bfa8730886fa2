import type { AclLog } from '../acl/log.ts'
import type { Clock } from '../base/clock.ts'
import type { Logger } from '../base/log.ts'
import type { Scheduler } from '../base/scheduler.ts'
import type { BrokerStatus } from '../broker/status.ts'
import type { ClientTable } from '../client/clients.ts'
import type { Drain } from '../client/drain.ts'
import type { Config } from '../config/store.ts'
import type { Control } from '../control/control.ts'
import type { Followers } from '../history/followers.ts'
import type { HistoryStore } from '../history/store.ts'
import type { PublishHooks } from '../hook/hooks.ts'
import type { Presence } from '../presence/presence.ts'
import type { Registry } from '../pubsub/registry.ts'
import type { Counters } from '../stats/counters.ts'
import type { Samples } from '../stats/samples.ts'
import type { TokenSessions } from '../token/session/sessions.ts'
import type { Census } from './census.ts'

/** The parts of the server that metrics are read from. */
export interface MetricsHost {
  readonly aclLog: AclLog
  readonly brokerStatus: BrokerStatus
  readonly clients: ClientTable
  readonly clock: Clock
  readonly scheduler: Scheduler
  readonly config: Config
  readonly control: Control
  readonly counters: Counters
  readonly drain: Drain
  readonly flusher: { readonly delayMs: number }
  readonly followers: Followers
  readonly history: HistoryStore
  readonly hooks: PublishHooks
  readonly log: Logger
  readonly presence: Presence
  readonly registry: Registry
  readonly samples: Pick<Samples, 'onProbe'>
  readonly tokens: TokenSessions
}

/** One line of the exposition: the values of its labels, and a number. */
export interface Sample {
  readonly labels: Readonly<Record<string, string>>
  readonly value: number
  /** Of a summary: which of its two numbers it is. */
  readonly part?: 'sum' | 'count'
}

/** One metric: its name, and where its number comes from. */
export interface Figure {
  /** `respcast_...`, with its unit, and `_total` where it only grows. */
  readonly name: string
  readonly type: 'counter' | 'gauge' | 'summary'
  readonly help: string
  /** Small sets that no peer can add to; never a channel, a user or the address of a client. */
  readonly labels: readonly string[]
  /** Reads it at a scrape. */
  readonly read: (server: MetricsHost, census: Census) => number | readonly Sample[]
}

/** Names of the fields of a type that are numbers. */
export type NumbersOf<T> = { [K in keyof T]: T[K] extends number ? K : never }[keyof T]

/** A metric that only grows, but for CONFIG RESETSTAT. */
export function counter(name: string, help: string, read: Figure['read']): Figure {
  return { name, type: 'counter', help, labels: [], read }
}

/** A metric that goes up and down. */
export function gauge(name: string, help: string, read: Figure['read']): Figure {
  return { name, type: 'gauge', help, labels: [], read }
}

/** The sum and the number of measured values. */
export function summary(name: string, help: string, read: Figure['read']): Figure {
  return { name, type: 'summary', help, labels: [], read }
}

/** The same metric under labels: `read` returns a sample for each. */
export function by(labels: readonly string[], figure: Figure): Figure {
  return { ...figure, labels }
}

/** A counter that is kept in {@link Counters}. */
export function counted(name: string, help: string, field: NumbersOf<Counters>): Figure {
  return counter(name, help, ({ counters }) => counters[field])
}

/** The two samples of a summary. */
export function sumAndCount(sum: number, count: number, labels: Sample['labels'] = {}): Sample[] {
  return [
    { labels, value: sum, part: 'sum' },
    { labels, value: count, part: 'count' },
  ]
}
