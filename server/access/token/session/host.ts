import type { CommandCatalog } from '../../acl/catalog.ts'
import type { UserTable } from '../../acl/users.ts'
import type { Broker } from '../../../fleet/broker/broker.ts'
import type { ClientTable } from '../../client/clients.ts'
import type { Clock } from '../../../foundation/base/clock.ts'
import type { Config } from '../../../foundation/config/store.ts'
import type { Logger } from '../../../foundation/base/log.ts'
import type { Registry } from '../../../core/pubsub/registry.ts'
import type { DirectoryLock } from '../../../foundation/storage/directory-lock.ts'
import type { Scheduler } from '../../../foundation/base/scheduler.ts'
import type { CommandLog } from '../../../foundation/audit/command-log.ts'
import type { AuditLog } from '../revoke/audit.ts'
import type { RevocationTable } from '../revoke/table.ts'
import type { TokenAuthenticator } from './authenticator.ts'

/** The parts of the server that token sessions work with. */
export interface SessionHost {
  readonly broker: Broker
  readonly clients: ClientTable
  readonly clock: Clock
  readonly scheduler: Scheduler
  readonly config: Config
  readonly log: Logger
  readonly registry: Registry
  readonly users: UserTable
  readonly authenticator: TokenAuthenticator
  readonly catalog: CommandCatalog
  readonly revocations: RevocationTable
  readonly audit: AuditLog
  readonly commandLog: CommandLog
  /** Of the folders of revocations. */
  readonly locks: () => readonly DirectoryLock[]
  /** Settles when the files are no longer being opened for a first issuer that was added at runtime. */
  readonly filesOpened: () => Promise<void>
  /** 0 to 1. */
  readonly random: () => number
}
