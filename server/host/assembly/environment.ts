import type { Template } from '../../backend/channels/template.ts'
import type { Clock } from '../../foundation/base/clock.ts'
import { PeerLog, setLogLevel, type Logger } from '../../foundation/base/log.ts'
import { Scheduler } from '../../foundation/base/scheduler.ts'
import { Startup } from '../../foundation/base/startup.ts'
import type { WorkerLink } from '../../foundation/base/worker-link.ts'
import type { BrokerSetup } from '../../fleet/broker/create.ts'
import { ALL_COMMANDS } from '../../commands/command/commands.ts'
import { CommandTable } from '../../commands/command/table.ts'
import type { Config } from '../../foundation/config/store.ts'
import { addValidators } from '../../foundation/config/validators.ts'
import type { Control } from '../../fleet/control/control.ts'
import { LocalNode } from '../../fleet/control/local-node.ts'
import type { ArenaPool } from '../../core/delivery/arenas.ts'
import type { Registry } from '../../core/pubsub/registry.ts'
import { Counters } from '../../commands/stats/counters.ts'
import type { MemoryFacts } from '../../commands/stats/process-facts.ts'
import { DirectoryLocks, type StateFiles } from '../../foundation/storage/directory-locks.ts'
import { workerPath } from '../../foundation/storage/worker-path.ts'
import type { Fetch } from '../../access/token/verify/key-fetch.ts'
import { addUpstreamValidators, checkUpstreamFiles } from '../../fleet/upstream/settings.ts'

/** The environment of a core, which tests replace. */
export interface CoreParts {
  readonly config: Config
  readonly clock: Clock
  readonly log: Logger
  readonly fetch: Fetch
  /** 0 to 1. */
  readonly random: () => number
  readonly atEndOfTurn: (callback: () => void) => void
  /** Runs long work. By default it uses `clock` and `atEndOfTurn`. */
  readonly scheduler?: Scheduler
  /** Called by SHUTDOWN, and at the end of a drain. */
  readonly shutdown: () => void
  /** Closes the listeners of a server that drains, but for administrators'. */
  readonly stopListening?: () => void
  /** Memory of messages in flight. */
  readonly arenas?: ArenaPool
  /** The way to other gateways; by default that of the directive `upstream`. */
  readonly broker?: ((registry: Registry) => BrokerSetup) | undefined
  /** What gateways agree on; by default that of the directive `upstream-control`. */
  readonly control?: Control
  /** The number of this gateway among those that share revocations, as it is now; 0 alone. */
  readonly nodeNumber?: () => number
  /** Memory of the process. */
  readonly memory?: () => MemoryFacts
  readonly worker?: WorkerLink | undefined
  /** By default in `dir`. */
  readonly state?: StateFiles | undefined
  /** It serves only the calls of its own process, and leaves the fleet's users as they are. */
  readonly isJob?: boolean | undefined
  /** The declared channels of an embedding application. */
  readonly templates?: readonly Template[] | undefined
}

export type Environment = ReturnType<typeof createEnvironment>

/**
 * Validates the configuration, and builds what every subsystem uses.
 *
 * @throws RespcastError `ERR_CONFIG`
 */
export function createEnvironment(parts: CoreParts) {
  const { atEndOfTurn, clock, config, fetch, log, random, worker } = parts
  addValidators(config)
  addUpstreamValidators(config)
  config.check()
  checkUpstreamFiles(config)
  config.onChange(['loglevel'], (settings) => setLogLevel(log, settings.choice('loglevel')))
  const state: StateFiles = parts.state ?? {
    locks: new DirectoryLocks(clock, log),
    statePath: (path) => workerPath(path, worker?.index),
  }
  return {
    atEndOfTurn,
    clock,
    config,
    fetch,
    log,
    random,
    worker,
    templates: parts.templates,
    isJob: parts.isJob ?? false,
    counters: new Counters(),
    ...state,
    node: new LocalNode(random, parts.nodeNumber),
    peerLog: new PeerLog(log, clock),
    scheduler: parts.scheduler ?? new Scheduler(clock, atEndOfTurn),
    startup: new Startup(clock),
    table: new CommandTable(ALL_COMMANDS, config.lines('rename-command')),
    shutdown: (): void => {
      worker?.endAll('shutdown')
      parts.shutdown()
    },
  }
}
