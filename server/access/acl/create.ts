import type { Clock } from '../../foundation/base/clock.ts'
import type { Logger } from '../../foundation/base/log.ts'
import type { Scheduler } from '../../foundation/base/scheduler.ts'
import type { WorkerLink } from '../../foundation/base/worker-link.ts'
import type { Config } from '../../foundation/config/store.ts'
import type { CommandCatalog } from './catalog.ts'
import { AclFile } from './file.ts'
import { LocalConfig } from './local-config.ts'
import { AclLog } from './log.ts'
import type { RuleOptions } from './rules.ts'
import { SharedUsers } from './shared-users.ts'
import { UserTable } from './users.ts'

interface AclHost {
  readonly clock: Clock
  readonly config: Config
  readonly isJob?: boolean
  readonly log: Logger
  readonly scheduler: Scheduler
  readonly table: { readonly catalog: CommandCatalog }
  readonly worker: WorkerLink | undefined
}

export type Acl = ReturnType<typeof createAcl>

/** The user table, and the places where users are stored and shared. `loadUsers` fills it. */
export function createAcl(
  { clock, config, isJob, log, scheduler, table: { catalog }, worker }: AclHost,
  checkRolePattern: RuleOptions['checkRolePattern'],
) {
  const users = new UserTable(catalog, config, checkRolePattern)
  config.onChange(['requirepass'], (settings) =>
    users.requirePassword(settings.text('requirepass')),
  )
  const localConfig = new LocalConfig(config, (worker?.index ?? 0) === 0, isJob)
  const aclFile = new AclFile(catalog, users, config, log, clock, scheduler, localConfig, worker)
  const sharedUsers = new SharedUsers(users, config, log, aclFile, localConfig)
  return { aclFile, aclLog: new AclLog(config), localConfig, sharedUsers, users }
}
