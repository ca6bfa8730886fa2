import type { Acl } from '../../access/acl/create.ts'
import { Login } from '../../access/auth/login.ts'
import { LOCAL_EDITS } from '../../commands/command/acl/local-edits.ts'
import { SHARED_EDITS } from '../../commands/command/acl/shared-edits.ts'
import { Pause } from '../../commands/command/client/pause.ts'
import { clusterView } from '../../commands/command/cluster/view.ts'
import type { Services } from '../../commands/command/context.ts'
import { serveFleet } from '../../commands/command/diagnostics/fleet.ts'
import { LatencyMonitor } from '../../commands/command/diagnostics/latency-monitor.ts'
import { MonitorFeed } from '../../commands/command/diagnostics/monitor-feed.ts'
import { SlowLog } from '../../commands/command/diagnostics/slowlog-entries.ts'
import { Dispatcher } from '../../commands/command/dispatch.ts'
import { ConfigFile } from '../../commands/command/server/config-file.ts'
import { serveAuditSearch } from '../../commands/command/token/audit-search.ts'
import { serveCutoffs } from '../../commands/command/token/dry-run.ts'
import { serveHits } from '../../commands/command/token/hits.ts'
import type { Tokens } from '../../access/token/tokens.ts'
import { serveOutboxCutoffs } from '../../net/outbox/cutoffs.ts'
import type { Connections } from './connections.ts'
import type { Environment } from './environment.ts'
import type { Fleet } from './fleet.ts'

export type CommandState = ReturnType<typeof createCommandState>

/** The state behind AUTH, CONFIG REWRITE, CLIENT PAUSE and the diagnostic commands. */
export function createCommandState(host: Environment & Acl & Connections & Tokens & Fleet) {
  const { clients, clock, config, control, localConfig, log, scheduler, users } = host
  return {
    cluster: clusterView(config),
    configFile: new ConfigFile(config, users, log, scheduler, localConfig),
    latency: new LatencyMonitor(config, clock),
    login: new Login(host),
    monitors: new MonitorFeed(clock, clients),
    pause: new Pause(clock),
    slowLog: new SlowLog(config, clock),
    userEdits: control.isAlone ? LOCAL_EDITS : SHARED_EDITS,
  }
}

/** Answers the calls of other gateways, and returns the dispatcher for clients. */
export function serveCommands(services: Services): Dispatcher {
  serveFleet(services)
  serveHits(services)
  serveAuditSearch(services)
  serveCutoffs(services)
  serveOutboxCutoffs(services)
  return new Dispatcher(services)
}
