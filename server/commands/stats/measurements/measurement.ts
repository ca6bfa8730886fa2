import type { AclLog } from '../../../access/acl/log.ts'
import type { Clock } from '../../../foundation/base/clock.ts'
import type { Logger } from '../../../foundation/base/log.ts'
import type { BrokerStatus } from '../../../fleet/broker/status.ts'
import type { ClientTable } from '../../../access/client/clients.ts'
import type { Drain } from '../../../access/client/drain.ts'
import type { Config } from '../../../foundation/config/store.ts'
import type { Control } from '../../../fleet/control/control.ts'
import type { Followers } from '../../../history/followers.ts'
import type { HistoryStore } from '../../../history/store.ts'
import type { PublishHooks } from '../../../hook/hooks.ts'
import type { Presence } from '../../../presence/presence.ts'
import type { Registry } from '../../../core/pubsub/registry.ts'
import type { Counters } from '../counters.ts'
import type { TokenSessions } from '../../../access/token/session/sessions.ts'
import type { Census } from '../census.ts'

/** The parts of the server that measurements are read from. */
export interface Measured {
  readonly aclLog: AclLog
  readonly brokerStatus: BrokerStatus
  readonly clients: ClientTable
  readonly clock: Clock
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
  readonly tokens: TokenSessions
}

/** One line of the exposition: the values of its labels, and a number. */
export interface Sample {
  readonly labels: Readonly<Record<string, string>>
  readonly value: number
  /** Of a summary: which of its two numbers it is. */
  readonly part?: 'sum' | 'count'
}

/** Undefined where the server lacks the feature, and NaN until a first value exists. Neither is exported to Prometheus. */
export type Reading = number | readonly Sample[] | undefined

/** A field of INFO. By default, its value is the sum of the measurement's samples. */
export interface InfoField {
  readonly section:
    | 'Server'
    | 'Clients'
    | 'Stats'
    | 'Upstream'
    | 'Control'
    | 'History'
    | 'Presence'
    | 'Hooks'
  readonly name: string
  /** Keeps only the samples with this label value, or this part of a summary. */
  readonly only?: string
  readonly format?: (value: number) => string | number
  /** For a value that the samples do not contain. */
  readonly read?: (server: Measured) => string | number | undefined
}

interface Description {
  /** With its unit, and `_total` for a counter. */
  readonly metric: `respcast_${string}`
  readonly type: 'counter' | 'gauge' | 'summary'
  /** Small sets that no peer can add to; never a channel, a user or the address of a client. */
  readonly labels?: readonly string[]
  readonly help: string
  /** Markdown that follows `help` in the manual. */
  readonly details?: string
}

interface ServerMeasurement extends Description {
  readonly info?: InfoField | readonly InfoField[]
  readonly read: (server: Measured) => Reading
}

interface CensusMeasurement extends Description {
  /** INFO cannot wait for a census, so its field needs a `read`. */
  readonly info?: InfoField & Required<Pick<InfoField, 'read'>>
  readonly readCensus: (census: Census) => Reading
}

/** The one declaration of a measurement. `/metrics` and INFO read it, and `npm run references` derives the manual's row and the console's field name. */
export type Measurement = ServerMeasurement | CensusMeasurement
