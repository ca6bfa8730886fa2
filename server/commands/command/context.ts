import type { AclFile } from '../../access/acl/file.ts'
import type { AclLog } from '../../access/acl/log.ts'
import type { SharedUsers } from '../../access/acl/shared-users.ts'
import type { UserTable } from '../../access/acl/users.ts'
import type { CommandLog } from '../../foundation/audit/command-log.ts'
import type { BrokerStatus } from '../../fleet/broker/status.ts'
import type { Client } from '../../access/client/client.ts'
import type { ClientTable } from '../../access/client/clients.ts'
import type { Drain } from '../../access/client/drain.ts'
import type { Login } from '../../access/auth/login.ts'
import type { OutputGuard } from '../../access/client/output-limits.ts'
import type { ReplyRates } from '../../access/client/reply-rates.ts'
import type { SubscriptionRates } from '../../access/client/subscription-rates.ts'
import type { Clock } from '../../foundation/base/clock.ts'
import type { Config } from '../../foundation/config/store.ts'
import type { SharedClock } from '../../fleet/control/shared-clock.ts'
import type { Control } from '../../fleet/control/control.ts'
import type { Flusher } from '../../core/delivery/flusher.ts'
import type { Logger, PeerLog } from '../../foundation/base/log.ts'
import type { Scheduler } from '../../foundation/base/scheduler.ts'
import type { Startup } from '../../foundation/base/startup.ts'
import type { WorkerLink } from '../../foundation/base/worker-link.ts'
import type { BlockedReads } from '../../history/blocked-reads.ts'
import type { Followers } from '../../history/followers.ts'
import type { GuestHistory } from '../../history/guest-history.ts'
import type { HistoryStore } from '../../history/store.ts'
import type { PublishHooks } from '../../hook/hooks.ts'
import type { Presence } from '../../presence/presence.ts'
import type { Registry } from '../../core/pubsub/registry.ts'
import type { ReplyWriter } from '../../core/resp/reply-writer.ts'
import type { AuditLog } from '../../access/token/revoke/audit.ts'
import type { LossNotices } from '../../access/client/loss-notice.ts'
import type { OutageNotices } from '../../access/client/outage-notice.ts'
import type { ReloadSlots } from '../../access/client/reload-slots.ts'
import type { SharedKills } from '../../access/client/shared-kills.ts'
import type { SharedRevocations } from '../../access/token/revoke/shared-revocations.ts'
import type { TokenExplainer } from '../../access/token/explain/explain.ts'
import type { TokenSessions } from '../../access/token/session/sessions.ts'
import type { PageMemory } from '../../fleet/upstream/page-memory.ts'
import type { Broker } from '../../fleet/broker/broker.ts'
import type { ClusterView } from './cluster/view.ts'
import type { Counters } from '../stats/counters.ts'
import type { PreparedTransaction } from './prepared.ts'
import type { Activity } from '../stats/activity.ts'
import type { Samples } from '../stats/samples.ts'
import type { LatencyMonitor } from './diagnostics/latency-monitor.ts'
import type { ConfigFile } from './server/config-file.ts'
import type { ReadinessHost } from './server/readiness.ts'
import type { LoadSampler } from '../stats/load-sampler.ts'
import type { ProcessFacts } from '../stats/process-facts.ts'
import type { MonitorFeed } from './diagnostics/monitor-feed.ts'
import type { Pause } from './client/pause.ts'
import type { SlowLog } from './diagnostics/slowlog-entries.ts'
import type { Command, CommandTable } from './table.ts'
import type { TableSpec } from './facts.ts'
import type { Later } from './deferred.ts'
import type { Refusal } from './error-texts.ts'
import type { Request } from '../../core/resp/request.ts'

/** The context of a command: the client that sent it, the writer of its reply, and the server. */
export interface CommandContext {
  readonly client: Client
  /** The command that runs; within EXEC the one of its turn. */
  readonly command: Command<CommandSpec>
  readonly reply: ReplyWriter
  readonly server: Services
  /** The command runs within EXEC. */
  readonly inTransaction: boolean
  /** What the upstream has answered before the transaction runs; undefined outside of EXEC, and without an upstream. */
  readonly prepared: PreparedTransaction | undefined
  /** Writes a reply that comes later, once the command is over, for `Output.fill`. */
  readonly laterReply: ReplyWriter
  /** Set by commands whose reply is a push, which CLIENT REPLY does not silence. */
  repliedByPush: boolean
  /**
   * Set before a wait by a command that works in slices: the positions of the channels that come next. The dispatcher checks
   * those after the wait, in place of all.
   */
  nextSlice: { readonly first: number; readonly last: number } | undefined
  /** Executes the commands of a transaction, and writes their replies: later, where some wait for the disk. */
  readonly runTransaction: (queue: readonly QueuedCommand[]) => Promise<Completion> | undefined
}

/** The context of a read that may run for another gateway, where there is no client. */
export type ReadContext = Pick<CommandContext, 'reply' | 'server' | 'inTransaction'>

/** The context of {@link Behavior.warnings}. The client may be closed. */
export type WarningContext = Pick<CommandContext, 'client' | 'server'>

/** The parts of the core that commands use. */
export interface Services extends Pick<ReadinessHost, 'admission' | 'authenticator'> {
  readonly clock: Clock
  readonly sharedClock: SharedClock
  readonly scheduler: Scheduler
  readonly startup: Pick<Startup, 'pending'>
  /** A deploy may lose the token log. */
  readonly isDisposable?: boolean
  readonly log: Logger
  /** For lines that a peer can cause. */
  readonly peerLog: PeerLog
  readonly table: CommandTable<CommandSpec>
  readonly clients: ClientTable
  readonly guard: OutputGuard
  readonly reloadSlots: ReloadSlots
  readonly lossNotices: Pick<LossNotices, 'report'>
  readonly outageNotices: Pick<OutageNotices, 'sendOutage'>
  readonly replyRates: ReplyRates
  readonly subscriptionRates: SubscriptionRates
  readonly registry: Registry
  readonly broker: Broker
  readonly brokerStatus: BrokerStatus
  readonly flusher: Pick<Flusher, 'delayMs' | 'isFull' | 'whenRoom'>
  readonly history: HistoryStore
  readonly guestHistory: GuestHistory
  readonly followers: Followers
  readonly blockedReads: BlockedReads
  readonly hooks: PublishHooks
  readonly presence: Presence
  /** Undefined on a standalone server. */
  readonly pageMemory: PageMemory | undefined
  /** What gateways agree on. */
  readonly control: Control
  /** Undefined unless this gateway is one of several `workers`. */
  readonly worker: WorkerLink | undefined
  readonly users: UserTable
  /** Users as gateways share them. */
  readonly sharedUsers: SharedUsers
  readonly aclLog: AclLog
  readonly tokens: TokenSessions
  readonly login: Login
  readonly explainer: TokenExplainer
  /** Revocations as gateways share them. */
  readonly sharedRevocations: Pick<SharedRevocations, 'changeOf'>
  /** Undefined where no other gateway carries out kills. */
  readonly sharedKills: Pick<SharedKills, 'keep'> | undefined
  readonly userEdits: UserEdits
  /** Revocations by administrators. */
  readonly audit: Pick<AuditLog, 'recent' | 'find' | 'findModeration'>
  readonly commandLog: Pick<CommandLog, 'append' | 'recent'>
  readonly counters: Counters
  readonly pause: Pause
  readonly monitors: MonitorFeed
  readonly slowLog: SlowLog
  readonly latency: LatencyMonitor
  readonly load: LoadSampler
  readonly samples: Samples
  readonly activity: Activity
  /** Undefined unless `cluster-enabled` is set. */
  readonly cluster: ClusterView | undefined
  readonly config: Config
  readonly aclFile: AclFile
  readonly facts: ProcessFacts
  readonly drain: Drain
  /** Ends the server at once, in good order (SHUTDOWN). */
  readonly shutdown: () => void
  readonly configFile: ConfigFile
}

/**
 * Writes the reply of a command that had to wait, or a part of it, which is sent. It runs in one go, with `context` set for
 * the client, and may have to wait again.
 */
export type Completion = (context: CommandContext) => void | Later<Completion>

/**
 * Executes a command: writes its reply to `context.reply` and returns, or returns the completion that writes it later: as a
 * promise, or as a `Deferred` where it has to run within an event. Until then the connection executes no other command.
 * It does not throw for anything that a peer did.
 */
export type Handler = (context: CommandContext, request: Request) => void | Later<Completion>

/** Writes the reply of a {@link Reader} that had to wait. */
export type ReadCompletion = (context: ReadContext) => void

/** A handler that changes nothing and needs no client. */
export type Reader = (context: ReadContext, request: Request) => void | Promise<ReadCompletion>

/** The functions that run a command. */
export interface Behavior {
  /** Returns the error with which it is refused inside MULTI, if it cannot wait for EXEC. */
  readonly refuseInMulti?: (context: CommandContext, request: Request) => Refusal | undefined
  /** Absent for a container that does nothing by itself. */
  readonly handler?: Handler
  /** Runs the command for RESPCAST FLEET. Absent if FLEET may not run it. */
  readonly read?: Reader
  /** Reports whether a request has the form that `read` serves. Absent if every form does. */
  readonly isRead?: (server: Services, request: Request) => boolean
  /** After an audited change: the ways in which it may fall short of what was meant, as byte strings without secrets. */
  readonly warnings?: (context: WarningContext, request: Request) => readonly string[]
}

/** A command of this server's table, with its functions. */
export type CommandSpec = TableSpec & Behavior

/** A command that waits for EXEC. */
export interface QueuedCommand {
  readonly command: Command<CommandSpec>
  readonly request: Request
}

/** Carries out and answers the ACL commands that change users: on this server only, or at all gateways. */
export interface UserEdits {
  set(context: CommandContext, name: string, rules: readonly string[]): void | Promise<Completion>
  delete(context: CommandContext, names: readonly string[]): void | Promise<Completion>
  load(context: CommandContext): void | Promise<Completion>
  /** Why such a command cannot be queued in a transaction; undefined if it can. */
  refuseInMulti(context: CommandContext, request: Request): Refusal | undefined
}
