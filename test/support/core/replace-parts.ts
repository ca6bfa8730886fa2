import type { Services } from '../../../server/commands/command/context.ts'
import type { Core } from '../../../server/host/core.ts'

/** Changes what the routes and the commands of a running server report. */
export function replaceParts(core: Core, parts: Partial<Services>): void {
  for (const target of [core, core.services]) Object.assign(target, parts)
}
