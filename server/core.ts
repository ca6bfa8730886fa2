import { describeUser } from './acl/describe.ts'
import { AclFile } from './acl/file.ts'
import { LocalConfig } from './acl/local-config.ts'
import { AclLog } from './acl/log.ts'
import { SharedUsers } from './acl/shared-users.ts'
import { loadUsers } from './acl/startup.ts'
import { UserTable } from './acl/users.ts'
import { createBroker, type BrokerSetup } from './broker/create.ts'
import type { BrokerStatus } from './broker/status.ts'
import { Client } from './client/client.ts'
import { CLOSES } from './client/close.ts'
import { ClientTable } from './client/clients.ts'
import { Drain } from './client/drain.ts'
import { ClientEviction } from './client/eviction.ts'
import { ClientFence } from './client/fence.ts'
import { GapNotices } from './client/gap-notice.ts'
import { transportLimits, type TransportLimits } from './client/limits.ts'
import { Login } from './auth/login.ts'
import { SharedKills } from './client/shared-kills.ts'
import { applyUserChanges } from './client/lost-subscriptions.ts'
import type { Clock } from './base/clock.ts'
import { LOCAL_EDITS } from './command/acl/local-edits.ts'
import { SHARED_EDITS } from './command/acl/shared-edits.ts'
import { clusterView, type ClusterView } from './command/cluster/view.ts'
import { ALL_COMMANDS } from './command/commands.ts'
import type { CommandSpec, Services, UserEdits } from './command/context.ts'
import { Counters } from './stats/counters.ts'
import { Activity } from './stats/activity.ts'
import { Samples } from './stats/samples.ts'
import { LatencyMonitor } from './command/diagnostics/latency-monitor.ts'
import { serveFleet } from './command/diagnostics/fleet.ts'
import { serveCutoffs } from './command/token/dry-run.ts'
import { serveHits } from './command/token/hits.ts'
import { MonitorFeed } from './command/diagnostics/monitor-feed.ts'
import { SlowLog } from './command/diagnostics/slowlog-entries.ts'
import { Dispatcher } from './command/dispatch.ts'
import { Pause } from './command/client/pause.ts'
import { ConfigFile } from './command/server/config-file.ts'
import { LoadSampler } from './stats/load-sampler.ts'
import { processFacts, type MemoryFacts, type ProcessFacts } from './stats/process-facts.ts'
import { CommandTable } from './command/table.ts'
import type { Config } from './config/store.ts'
import { addValidators } from './config/validators.ts'
import type { Control } from './control/control.ts'
import { createControl } from './control/create.ts'
import { idOffset } from './control/membership/node.ts'
import { SharedClock } from './control/shared-clock.ts'
import { ArenaPool, type Arenas } from './delivery/arenas.ts'
import { Flusher } from './delivery/flusher.ts'
import { BlockedReads } from './history/blocked-reads.ts'
import { Followers } from './history/followers.ts'
import { createHistory } from './history/create.ts'
import { SnapshotFile } from './history/snapshot/snapshot-file.ts'
import { DirectoryLocks } from './storage/directory-locks.ts'
import type { HistoryStore } from './history/store.ts'
import { PublishHooks } from './hook/hooks.ts'
import { deliveryOptions } from './pubsub/options.ts'
import { OutputGuard } from './client/output-limits.ts'
import { ReplyRates } from './client/reply-rates.ts'
import { SubscriptionRates } from './client/subscription-rates.ts'
import { payloadOf } from './delivery/segment.ts'
import { Turn } from './delivery/turn.ts'
import { RespcastError } from './base/errors.ts'
import { PeerLog, setLogLevel, type Logger } from './base/log.ts'
import type { WorkerLink } from './base/worker-link.ts'
import { nodeDigests, nodeFacts, type NodeAddresses } from './stats/node-facts.ts'
import { Presence } from './presence/presence.ts'
import { Registry, type PublishSpace } from './pubsub/registry.ts'
import type { TokenExplainer } from './token/explain/explain.ts'
import { validateRolePattern } from './token/grant/placeholders.ts'
import type { AuditLog } from './token/revoke/audit.ts'
import type { SharedRevocations } from './token/revoke/shared-revocations.ts'
import type { TokenAuthenticator } from './token/session/authenticator.ts'
import { PatternDrops } from './token/session/costly-patterns.ts'
import type { TokenSessions } from './token/session/sessions.ts'
import { createTokens } from './token/tokens.ts'
import type { Fetch } from './token/verify/key-fetch.ts'
import { Admission } from './transport/admission.ts'
import { RoundRobin } from './transport/round-robin.ts'
import type { Broker, PublishAnswer } from './broker/broker.ts'
import { addUpstreamValidators, checkUpstreamFiles } from './upstream/settings.ts'
import { Scheduler } from './base/scheduler.ts'
import { Startup } from './base/startup.ts'

/** The environment of a core, which tests replace. */
interface CoreParts {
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
  /** Memory of messages that are under way. */
  readonly arenas?: Arenas
  /** The way to other gateways; by default that of the directive `upstream`. */
  readonly broker?: ((registry: Registry) => BrokerSetup) | undefined
  /** What gateways agree on; by default that of the directive `upstream-control`. */
  readonly control?: Control
  /** The number of this gateway among those that share revocations, as it is now; 0 alone. */
  readonly nodeNumber?: () => number
  /** Memory of the process. */
  readonly memory?: () => MemoryFacts
  readonly worker?: WorkerLink | undefined
}

/** Outcome of {@link Core.inspectToken}. */
type TokenInspection =
  | {
      readonly accepted: true
      readonly user: string
      readonly deny: readonly string[]
      readonly expiresAt: string
    }
  | { readonly accepted: false; readonly reply: string; readonly detail: string }

/** Everything but the listeners: the Pub/Sub core, the ACL, tokens, commands and the clients connected to them. */
export class Core implements Services {
  readonly config: Config
  readonly clock: Clock
  readonly scheduler: Scheduler
  readonly startup: Startup
  /** For the times of tokens and revocations. */
  readonly sharedClock: SharedClock
  readonly log: Logger
  readonly peerLog: PeerLog
  readonly counters = new Counters()
  readonly table: CommandTable<CommandSpec>
  readonly users: UserTable
  readonly aclLog: AclLog
  readonly aclFile: AclFile
  /** Users as gateways share them. */
  readonly sharedUsers: SharedUsers
  readonly configFile: ConfigFile
  readonly registry: Registry
  readonly broker: Broker
  readonly brokerStatus: BrokerStatus
  readonly control: Control
  readonly history: HistoryStore
  readonly snapshot: SnapshotFile
  readonly followers: Followers
  readonly blockedReads: BlockedReads
  readonly hooks: PublishHooks
  readonly presence: Presence
  readonly clients: ClientTable
  readonly limits: TransportLimits
  readonly guard: OutputGuard
  readonly replyRates: ReplyRates
  readonly subscriptionRates: SubscriptionRates
  readonly gapNotices: GapNotices
  readonly eviction: ClientEviction
  readonly flusher: Flusher<Client>
  readonly turns: RoundRobin
  readonly authenticator: TokenAuthenticator
  readonly tokens: TokenSessions
  readonly explainer: TokenExplainer
  readonly login: Login
  readonly audit: Pick<AuditLog, 'recent'>
  readonly commandLog: Services['commandLog']
  readonly userEdits: UserEdits
  readonly sharedKills: SharedKills | undefined
  /** Revocations as gateways share them. */
  readonly sharedRevocations: SharedRevocations
  readonly pause: Pause
  readonly monitors: MonitorFeed
  readonly slowLog: SlowLog
  readonly latency: LatencyMonitor
  readonly facts: ProcessFacts
  readonly load: LoadSampler
  readonly samples: Samples
  readonly activity: Activity
  readonly cluster: ClusterView | undefined
  readonly dispatcher: Dispatcher
  readonly admission: Admission
  readonly drain: Drain
  readonly shutdown: () => void
  readonly worker: WorkerLink | undefined
  /** Where its listeners are, once they are open. */
  addresses: NodeAddresses = { resp: '', http: '', admin: '' }
  readonly #locks: DirectoryLocks
  readonly #fence: ClientFence
  readonly #openRevocations: (readOnly: boolean) => Promise<void>

  /** @throws RespcastError The configuration cannot be used; the message names directive and remedy. */
  constructor(parts: CoreParts) {
    const { config, clock, log, atEndOfTurn, fetch, random } = parts
    const { counters } = this
    this.config = config
    this.clock = clock
    const scheduler = parts.scheduler ?? new Scheduler(clock, atEndOfTurn)
    this.scheduler = scheduler
    this.startup = new Startup(clock)
    this.log = log
    const peerLog = new PeerLog(log, clock)
    this.peerLog = peerLog
    const { worker } = parts
    this.worker = worker
    this.shutdown = () => {
      worker?.endAll('shutdown')
      parts.shutdown()
    }
    addValidators(config)
    addUpstreamValidators(config)
    config.check()
    checkUpstreamFiles(config)

    this.table = new CommandTable(ALL_COMMANDS, config.lines('rename-command'))
    this.users = new UserTable(this.table.catalog, config, validateRolePattern)
    this.aclLog = new AclLog(config)
    const localConfig = new LocalConfig(config, (worker?.index ?? 0) === 0)
    this.configFile = new ConfigFile(config, this.users, log, scheduler, localConfig)
    this.aclFile = new AclFile(
      this.table.catalog,
      this.users,
      config,
      log,
      clock,
      scheduler,
      localConfig,
      worker,
    )
    this.sharedUsers = new SharedUsers(this.users, config, log, this.aclFile, localConfig)

    const turn = new Turn(parts.arenas ?? new ArenaPool())
    const registry = new Registry(
      deliveryOptions({ clock, config, counters, log }, (pattern) => drops.add(pattern)),
      turn,
    )
    this.registry = registry

    const nodeNumber = parts.nodeNumber ?? ((): number => this.control.number)
    const ids = { nodeNumber, idOffset: idOffset(parts.random()) }
    const clients = new ClientTable(clock, scheduler, nodeNumber, ids.idOffset)
    this.clients = clients
    const { broker, status, controlLine, dataLine } =
      parts.broker?.(this.registry) ??
      createBroker({
        settings: config,
        clock,
        log,
        peerLog,
        registry,
        random,
        atEndOfTurn: (callback) => this.flusher.beforeWrites(callback),
        backpressure: (resume) => {
          if (this.flusher.isFull) this.flusher.whenRoom(resume)
          return this.flusher.isFull
        },
      })
    this.broker = broker
    this.brokerStatus = status
    const drops = new PatternDrops({ broker, counters, log, registry }, scheduler)
    this.sharedClock = new SharedClock(clock, controlLine !== undefined)
    this.limits = transportLimits(config)
    this.guard = new OutputGuard({ clients, clock, config, counters, peerLog, scheduler })
    this.replyRates = new ReplyRates(clock, config, counters)
    this.subscriptionRates = new SubscriptionRates(clock, config)
    this.eviction = new ClientEviction({ clients, clock, config, counters, peerLog, scheduler })
    this.gapNotices = new GapNotices(clock, config, this.broker)
    this.flusher = new Flusher<Client>({
      atEndOfTurn,
      nowMs: () => clock.monotonicMs(),
      turn,
      counters: this.counters,
      guard: this.guard,
      eviction: this.eviction,
      check: () => this.control.checkLease(),
    })
    this.turns = new RoundRobin({ atEndOfTurn, nowMs: () => clock.monotonicMs() })
    this.clients.onClosed((client, cause) => {
      client.pendingNames?.cancel()
      const rest = this.registry.forget(client)
      if (rest) scheduler.repeat('subscription cleanup', rest)
      this.counters.countClose(cause.name)
      const { id, address } = client.origin
      this.peerLog.write('clientClosed', () => ({ id, address, cause: cause.name }))
    })

    this.users.onChange((changes) => applyUserChanges(this.clients, changes))
    const { aclLog, sharedClock, sharedUsers, table, users } = this
    const locks = new DirectoryLocks(clock, log)
    this.#locks = locks
    const tokens = createTokens(
      {
        broker,
        clients,
        clock,
        config,
        locks,
        log,
        registry,
        scheduler,
        sharedClock,
        table,
        users,
        worker,
      },
      fetch,
      random,
      ids,
    )
    this.authenticator = tokens.authenticator
    this.tokens = tokens.sessions
    this.explainer = tokens.explainer
    this.audit = tokens.audit
    this.commandLog = tokens.commandLog
    this.sharedRevocations = tokens.shared
    this.#openRevocations = tokens.open
    const localStartMs = clock.wallMs()
    const startedAtMs = (): number => localStartMs - (sharedClock.skewMs ?? 0)
    const digests = config.cached(nodeDigests)
    const described = { clients, clock, config, registry, sharedUsers, tokens: tokens.sessions }
    this.control =
      parts.control ??
      createControl({
        clock,
        scheduler,
        sharedClock: this.sharedClock,
        log,
        settings: config,
        line: controlLine,
        journal: tokens.sessions.revocations.journal,
        describe: () =>
          nodeFacts(
            { ...described, drain: this.drain, issuers: tokens.authenticator.issuers, worker },
            this.addresses,
            startedAtMs(),
            digests,
          ),
        local: this.registry.listing,
        random,
      })
    this.userEdits = this.control.isAlone ? LOCAL_EDITS : SHARED_EDITS
    if (!this.control.isAlone) {
      this.sharedKills = new SharedKills(this.clients, clock, () => this.control.upstreamMs)
      this.sharedRevocations.onUncommitted = (name) => this.#commitRevocation(name)
      for (const part of [this.sharedUsers, this.sharedRevocations, this.sharedKills]) {
        this.control.share(part)
      }
    }
    this.#fence = new ClientFence({
      clock,
      clients: this.clients,
      control: this.control,
      random,
      scheduler,
    })

    this.history = createHistory({
      broker,
      clock,
      config,
      log,
      registry,
      scheduler,
      atEndOfTurn: (callback) => this.flusher.beforeWrites(callback),
      control: this.control,
      line: dataLine,
    })
    const { history } = this
    this.snapshot = new SnapshotFile({ clock, config, history, ids: broker.memoryIds, locks, log })
    this.blockedReads = new BlockedReads(this.history)
    this.followers = new Followers({
      blockedReads: this.blockedReads,
      clock,
      registry,
      scheduler,
      turn,
      store: this.history,
      unrecorded: (follower) => follower instanceof Client && follower.close(CLOSES.upstreamGap),
    })

    this.presence = new Presence({
      broker,
      clock,
      config,
      registry,
      scheduler,
      catalog: table.catalog,
      control: this.control,
      line: dataLine,
      tokens: tokens.sessions,
    })

    this.hooks = new PublishHooks({ clock, config, peerLog })

    this.login = new Login({
      aclLog,
      authenticator: tokens.authenticator,
      clients,
      clock,
      config,
      control: this.control,
      counters,
      peerLog,
      startup: this.startup,
      table,
      tokens: tokens.sessions,
      users,
    })

    this.pause = new Pause(clock)
    this.monitors = new MonitorFeed(clock, this.clients)
    this.slowLog = new SlowLog(config, clock)
    this.latency = new LatencyMonitor(config, clock)
    this.facts = processFacts(config, clock, parts.memory)
    this.load = new LoadSampler(
      clock,
      scheduler,
      this.clients,
      this.counters,
      () => void this.facts.memory(),
    )
    this.samples = new Samples({
      aclLog,
      brokerStatus: status,
      clients,
      clock,
      counters,
      facts: this.facts,
      history: this.history,
      registry,
      scheduler,
    })
    this.activity = new Activity({ clients, clock, registry, scheduler }, random)
    this.cluster = clusterView(config)
    this.dispatcher = new Dispatcher(this)
    serveFleet(this)
    serveHits(this)
    serveCutoffs(this)

    this.admission = new Admission({ clients, clock, config, counters, peerLog, scheduler, users })
    this.drain = new Drain({
      scheduler,
      clients: this.clients,
      clock,
      config,
      control: this.control,
      log,
      random,
      refuse: () => {
        this.admission.drain()
        parts.stopListening?.()
      },
      end: parts.shutdown,
    })

    config.onChange(['requirepass'], (settings) => {
      this.users.requirePassword(settings.text('requirepass'))
    })
    config.onChange(['loglevel'], (settings) => setLogLevel(log, settings.choice('loglevel')))
    loadUsers(this)
    const tooLarge = this.control.isAlone ? undefined : sharedUsers.sizeProblem
    if (tooLarge !== undefined) throw new RespcastError('ERR_CONFIG', `upstream: ${tooLarge}`)
  }

  /**
   * Loads the state that the first client needs: saved history, revocations, and the keys of the issuers.
   *
   * @param options `readOnly`: nothing is written, since `dir` may be that of a running server.
   * @throws RespcastError `ERR_CONFIG` if a key file cannot be used, `ERR_DATA_DIR` if revocations cannot be kept.
   */
  async start({ readOnly = false } = {}): Promise<void> {
    // First, so that a start that fails later saves it again.
    if (!readOnly) await this.snapshot.load()
    await this.#openRevocations(readOnly)
    await this.authenticator.issuers.start()
    this.guard.start()
    this.eviction.start()
    this.load.start()
    this.samples.start()
    if (readOnly) return
    this.control.start()
    this.history.start()
    this.presence.start()
    this.broker.start()
    this.startup.begin([this.brokerStatus, this.history, this.presence])
  }

  /** Ends all background work, after the writes that are under way. Clients are the caller's. */
  async stop(): Promise<void> {
    this.startup.end()
    this.guard.stop()
    this.eviction.stop()
    this.gapNotices.stop()
    this.load.stop()
    this.samples.stop()
    this.activity.stop()
    this.#fence.stop()
    this.peerLog.flush()
    await Promise.all([this.history.stop(), this.presence.stop(), this.control.stop()])
    await Promise.all([
      this.tokens.stop(),
      this.aclFile.close(),
      this.configFile.settled(),
      this.broker.stop(),
      this.hooks.stop(),
    ])
    this.snapshot.save()
    this.#locks.release()
  }

  /**
   * Publishes from within the process, after those before it if the gateway is starting or the upstream has no room.
   *
   * @returns Receivers, as PUBLISH counts them; within the call on a standalone server. The promise rejects with
   *   `ERR_NOT_PUBLISHED` and the answer of PUBLISH.
   */
  publish(space: PublishSpace, channel: Buffer, payload: Buffer): number | Promise<number> {
    const { broker, counters, history, snapshot, startup } = this
    if (
      snapshot.isFinal &&
      space === 'channel' &&
      history.rules.match(channel.toString('latin1'))
    ) {
      return Promise.reject(new RespcastError('ERR_NOT_PUBLISHED', 'the server has stopped'))
    }
    if (startup.pending) return startup.pending.then(() => this.publish(space, channel, payload))
    if (broker.isFull) {
      const room = new Promise<void>((resolve) => broker.whenRoom(resolve))
      return room.then(() => this.publish(space, channel, payload))
    }
    const count = (answer: PublishAnswer): number => {
      if (typeof answer === 'string') throw new RespcastError('ERR_NOT_PUBLISHED', answer)
      counters.messagesPublished++
      return answer
    }
    const message = { space, key: channel.toString('latin1'), payload: payloadOf(payload) }
    let settle: (answer: PublishAnswer) => void = () => {}
    const answer =
      broker.reservedError(space, message.key) ?? broker.publish(message, (later) => settle(later))
    if (typeof answer === 'number') return count(answer)
    return new Promise<PublishAnswer>((resolve) => {
      if (answer === undefined) settle = resolve
      else resolve(answer)
    }).then(count)
  }

  /** Reports whether a token would log in now, and its grants in ACL text. No client is logged in. */
  async inspectToken(token: string): Promise<TokenInspection> {
    const result = await this.authenticator.authenticate(token)
    if ('refused' in result) {
      const { reply, detail } = result.refused
      return { accepted: false, reply, detail }
    }
    const { user, deny, expiresAtMs } = result.ok
    return {
      accepted: true,
      user: describeUser(user),
      deny: deny.map(({ pattern }) => pattern),
      expiresAt: new Date(expiresAtMs).toISOString(),
    }
  }

  /** Tells other gateways of a revocation that this one has changed by itself. */
  #commitRevocation(name: string): void {
    const { control, sharedRevocations } = this
    void control.commit({
      changes: [
        { key: `${sharedRevocations.prefix}:${name}`, value: sharedRevocations.valueOf(name) },
      ],
      actor: { user: '', address: '' },
      enforced: sharedRevocations.cutOf(name).then(() => 0),
      wait: { count: 0, ms: 0 },
    })
  }
}
