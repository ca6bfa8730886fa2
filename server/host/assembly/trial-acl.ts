import { createAcl } from '../../access/acl/create.ts'
import { systemClock } from '../../foundation/base/clock.ts'
import { silentLog } from '../../foundation/base/log.ts'
import { Scheduler } from '../../foundation/base/scheduler.ts'
import { ALL_COMMANDS } from '../../commands/command/commands.ts'
import { CommandTable } from '../../commands/command/table.ts'
import type { Config } from '../../foundation/config/store.ts'
import { validateRolePattern } from '../../access/token/grant/placeholders.ts'

/** An ACL without a server, to check the users of a configuration with `readUsers`. */
export function trialAcl(config: Config) {
  const host = {
    config,
    clock: systemClock,
    table: new CommandTable(ALL_COMMANDS, []),
    log: silentLog(),
    scheduler: new Scheduler(systemClock, () => {}),
    worker: undefined,
  }
  return { ...host, ...createAcl(host, validateRolePattern) }
}
