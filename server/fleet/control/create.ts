import type { Clock } from '../../foundation/base/clock.ts'
import type { Config } from '../../foundation/config/store.ts'
import type { Logger } from '../../foundation/base/log.ts'
import type { Scheduler } from '../../foundation/base/scheduler.ts'
import type { ControlLine } from '../upstream/control-line.ts'
import { namespaceOf } from '../upstream/settings.ts'
import { aloneControl } from './alone-control.ts'
import type { Control } from './control.ts'
import type { Journal } from './journal.ts'
import { Neighbors } from './membership/neighbors.ts'
import { controlNames } from './names.ts'
import type { LocalSubscriptions } from './questions.ts'
import { RedisStore } from './redis-store.ts'
import type { SharedClock } from './shared-clock.ts'
import { newId, SharedControl, type NodeFacts } from './shared-control.ts'
import { readSignature } from './signature.ts'

/**
 * The control plane that the configuration asks for.
 *
 * @param line Undefined where a gateway shares nothing.
 * @throws RespcastError `ERR_CONFIG`: the file of keys cannot be used.
 */
export function createControl(parts: {
  readonly clock: Clock
  readonly scheduler: Scheduler
  readonly sharedClock: SharedClock
  readonly log: Logger
  readonly settings: Config
  readonly line: ControlLine | undefined
  readonly journal: Journal
  readonly describe: () => NodeFacts
  /** What is subscribed to here. */
  readonly local: LocalSubscriptions
  readonly random: () => number
}): Control {
  const { clock, settings, line, describe } = parts
  if (line === undefined) return aloneControl(clock, describe)
  const namespace = namespaceOf(settings)
  const signature = readSignature(settings, () => control.keysRotated())
  const store = new RedisStore({
    line,
    namespace,
    signature,
    user: settings.text('upstream-user') || 'default',
    mayCreate: () => control.mayCreateNamespace,
    neighbors: new Neighbors({ clock, settings, line, state: parts.journal.local }),
  })
  const names = controlNames(namespace)
  const control: SharedControl = new SharedControl({
    ...parts,
    line,
    store,
    names,
    signature,
    id: newId(),
  })
  return control
}
