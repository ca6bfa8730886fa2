import { createAcl } from '../acl/create.ts'
import { systemClock } from '../base/clock.ts'
import { silentLog } from '../base/log.ts'
import { Scheduler } from '../base/scheduler.ts'
import { ALL_COMMANDS } from '../command/commands.ts'
import { CommandTable } from '../command/table.ts'
import type { Config } from '../config/store.ts'
import { validateRolePattern } from '../token/grant/placeholders.ts'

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
