import type { CommandCatalog } from '../../access/acl/catalog.ts'
import type { MethodsHost } from '../api/methods.ts'
import type { Clock } from '../../foundation/base/clock.ts'
import type { Scheduler } from '../../foundation/base/scheduler.ts'
import type { Startup } from '../../foundation/base/startup.ts'
import type { Broker } from '../../fleet/broker/broker.ts'
import type { BrokerStatus } from '../../fleet/broker/status.ts'
import type { Health } from '../../commands/command/server/health.ts'
import type { Config } from '../../foundation/config/store.ts'
import type { Flusher } from '../../core/delivery/flusher.ts'
import type { HistoryStore } from '../../history/store.ts'
import type { PublishHooks } from '../../hook/hooks.ts'
import type { Presence } from '../../presence/presence.ts'
import type { PublishSpace } from '../../core/pubsub/registry.ts'
import type { RevocationTable } from '../../access/token/revoke/table.ts'
import type { Admission } from '../transport/admission.ts'
import type { EventStreamHost } from '../transport/event-stream.ts'
import type { ReceptionHost } from '../transport/reception.ts'

/** The parts of the server that the HTTP routes use. Each module picks the members that it needs. */
export interface HttpHost extends ReceptionHost, EventStreamHost {
  readonly broker: Pick<Broker, 'sharesIds'>
  readonly brokerStatus: Pick<BrokerStatus, 'checkHazards' | 'lagMs'>
  readonly health: Pick<Health, 'problems'>
  readonly history: Pick<HistoryStore, 'head' | 'rules' | 'want'>
  readonly hooks: Pick<PublishHooks, 'add' | 'keys'>
  readonly authenticator: MethodsHost['authenticator']
  readonly followers: MethodsHost['followers']
  readonly outageNotices: MethodsHost['outageNotices']
  readonly presence: Pick<Presence, 'hasRule'>
  readonly tokens: { readonly revocations: Pick<RevocationTable, 'watch'> }
  readonly flusher: ReceptionHost['flusher'] & Pick<Flusher, 'whenRoom'>
  readonly config: Config
  readonly table: { readonly catalog: CommandCatalog }
  readonly scheduler: Scheduler
  readonly startup: Pick<Startup, 'pending'>
  readonly admission: Pick<
    Admission,
    'admit' | 'backends' | 'closing' | 'countTooFast' | 'isTooFast' | 'joined' | 'whenDue'
  >
  /** The clock of token expiry. */
  readonly sharedClock: Pick<Clock, 'wallMs'>
  hasStopped(): boolean
  /** Publishes from within the process, and returns the receiver count. */
  publish(space: PublishSpace, channel: Buffer, payload: Buffer): number | Promise<number>
}
