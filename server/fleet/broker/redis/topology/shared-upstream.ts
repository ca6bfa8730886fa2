import { randomBytes } from 'node:crypto'
import { compileGlob } from '../../../../../shared/base/glob.ts'
import { isError, type RespValue } from '../../../../../shared/protocol/resp/types.ts'
import { MemoryBudget } from '../../../upstream/memory-budget.ts'
import { replyOf } from '../../../upstream/reply-queue.ts'
import type { Script } from '../../../upstream/script.ts'
import type { NodeFacts } from '../../../upstream/handshake.ts'
import { tenantOf, type Hazard } from '../../../upstream/hazards.ts'
import { dataKey, RESERVED_PREFIX } from '../../../upstream/names.ts'
import { NOT_PUBLISHED } from '../../answer.ts'
import { idLimitsOf, type Once } from '../../once/once.ts'
import {
  Broker,
  type Gap,
  type Interruption,
  type PendingNames,
  type PublishAnswer,
} from '../../broker.ts'
import type { BrokerStatus, LinkFigures } from '../../status.ts'
import type { Clock } from '../../../../foundation/base/clock.ts'
import type { Settings } from '../../../../foundation/config/settings.ts'
import type { Logger, PeerLog } from '../../../../foundation/base/log.ts'
import type { Payload } from '../../../../core/delivery/segment.ts'
import type { PublishSpace, Registry, Message } from '../../../../core/pubsub/registry.ts'
import type { Space, Subscriber } from '../../../../core/pubsub/subscriber.ts'
import type { ErrorLine } from '../../../../core/resp/reply-writer.ts'
import type { DataLine, PublishRouting } from '../../../upstream/data-line.ts'
import { DataLink, type DataLinkUser } from '../../../upstream/data-link.ts'
import { Gaps } from '../gaps.ts'
import { Interest, type InterestHost } from '../interest.ts'
import type { LinkHost, LinkState } from '../../../upstream/connection.ts'
import { PasswordWatch } from '../../../upstream/password-watch.ts'
import { NativeSubscriptions } from '../native-subscriptions.ts'
import type { NodeHost, Traffic } from '../node-host.ts'
import type { NodeLinks } from '../node-links.ts'
import { SWEEP_IDS } from '../once-script.ts'
import { isSameNode, nodeText, type Node } from '../../../upstream/node.ts'
import { openSocket, type OpenSocket } from '../../../upstream/socket.ts'
import { Cover, type Source } from '../source.ts'
import type { SubscriberLink } from '../subscriber-link.ts'
import { UpstreamLine } from '../upstream-line.ts'
import {
  namespaceOf,
  passwordSource,
  upstreamCredentials,
  upstreamOf,
  upstreamTlsReader,
} from '../../../upstream/settings.ts'
import { stepsToPubSubOnly, storageProblemOf } from '../../../upstream/topology/requirements.ts'

/** Everything that an upstream depends on. */
export interface UpstreamParts {
  readonly settings: Settings
  readonly clock: Clock
  readonly log: Logger
  /** For lines that a client can cause. */
  readonly peerLog: PeerLog
  readonly registry: Registry
  /** 0 to 1. */
  readonly random: () => number
  readonly atEndOfTurn: (callback: () => void) => void
  readonly backpressure?: LinkHost['backpressure']
  /** By the network, if it is left out. */
  readonly open?: OpenSocket
}

const RESERVED = `ERR names that begin with '${RESERVED_PREFIX}' are reserved` satisfies ErrorLine

/** A name that the upstream refuses is asked for again so often, in ms: somebody may have allowed it. */
const REFUSED_MS = 5_000

/** The fields of INFO by which a server says that it is one of us. */
const OWN_FIELD = 'respcast_version'

/** What every kind of upstream has and does alike: the names, the gaps, the counts, and what a node has to be. */
export abstract class SharedUpstream extends Broker implements BrokerStatus, DataLine {
  protected readonly parts: UpstreamParts
  protected readonly interest: Interest
  protected readonly gaps: Gaps
  /** For every connection to a node. */
  protected readonly linkHost: LinkHost
  readonly control: UpstreamLine | undefined
  readonly budget: MemoryBudget
  readonly #traffic: Traffic = {
    inFlightBytes: 0,
    publishes: 0,
    publishSeconds: 0,
    beaconSeconds: Number.NaN,
    received: 0,
    skipped: 0,
    unwantedBytes: 0,
  }
  readonly #limits: { readonly maxInFlight: number; readonly maxLagMs: number }
  readonly #gatewayId = randomBytes(8).toString('hex')
  /** In the slot of the history, because a sender's note is published with its message. */
  readonly #idsKey: string
  readonly #reconnects = new Map<string, number>()
  protected readonly dataLinks = new Set<DataLink>()
  #routing: PublishRouting | undefined
  #waitingForRoom: (() => void)[] = []

  constructor(parts: UpstreamParts, isTls: boolean, isCluster: boolean) {
    super(parts.registry)
    this.parts = parts
    const {
      settings,
      clock,
      log,
      peerLog,
      random,
      atEndOfTurn,
      registry,
      open = openSocket,
    } = parts
    this.#limits = settings.cached((now) => ({
      maxInFlight: now.memory('upstream-max-in-flight'),
      maxLagMs: now.integer('upstream-max-lag'),
    }))
    this.#idsKey = dataKey(namespaceOf(settings), 'ids')
    this.budget = new MemoryBudget(settings, log, () => this.readMemory())
    this.gaps = new Gaps(clock)
    this.interest = new Interest({
      clock,
      random,
      atEndOfTurn,
      registry,
      limits: limitsOf(settings),
      linkOf: (source) => {
        const link = this.linkOf(source)
        return link === undefined || this.control?.allows(link) === false ? undefined : link
      },
      forgotten: (source) => this.gaps.settled(source),
      onLevel: (level) => peerLog.write('patternsWidened', () => ({ level })),
    })
    const steps = stepsToPubSubOnly(settings)
    const accepted = new Set<string>()
    this.linkHost = {
      clock,
      log,
      random,
      atEndOfTurn,
      open,
      backpressure: parts.backpressure,
      clientName: `respcast:${this.#gatewayId}`,
      login: { user: 'upstream-user', password: passwordSource(settings) },
      database: upstreamOf(settings)?.database,
      credentials: new PasswordWatch(clock, log, () => upstreamCredentials(settings)),
      tls: isTls ? upstreamTlsReader(settings, log) : undefined,
      problemOf: (facts) => {
        const address = nodeText(facts.node)
        const problem =
          loopOf(facts) ??
          this.problemOf(facts) ??
          storageProblemOf(facts, steps, accepted.has(address)) ??
          replicaProblemOf(facts)
        if (problem === undefined) accepted.add(address)
        return problem
      },
      ended: (cause) => void this.#reconnects.set(cause, (this.#reconnects.get(cause) ?? 0) + 1),
    }
    this.control = settings.boolean('upstream-control')
      ? new UpstreamLine({
          links: this.linkHost,
          subscriptions: new NativeSubscriptions({
            nodes: () => this.nodes,
            dataLinks: this.dataLinks,
            interest: this.interest,
            log,
          }),
          isCluster,
          ownerOf: (key) => this.ownerOf(key),
          nodes: () => this.nodes,
          misplaced: (line, from) => this.misplaced(line, from),
          admitted: (subscriber) => this.interest.linkFound(subscriber),
        })
      : undefined
  }

  /** The links to the node that holds a key; undefined if there is none. */
  protected abstract ownerOf(key: string): NodeLinks | undefined

  /** The links to all nodes. */
  protected abstract get nodes(): Iterable<NodeLinks>

  /** A node of a cluster has sent a command or a channel of the control plane elsewhere, or does not take it now. */
  protected abstract misplaced(line: string, from: Node): void

  /** See `InterestHost`. */
  protected abstract linkOf(source: Source): SubscriberLink | undefined

  /** The problem of a node, beyond what holds for all kinds: see `LinkHost`. */
  protected abstract problemOf(facts: NodeFacts): string | undefined

  publish(message: Message, done: (answer: PublishAnswer) => void): PublishAnswer | undefined {
    const { space, key, payload } = message
    const refusal = this.#refusalOf(message)
    if (refusal !== undefined) return refusal
    const note = this.#routing?.noteFor(message)
    if (note === undefined) return this.send(space, key, payload, done)
    return this.sendAll([note, message], (answers) => done(answers[1] as PublishAnswer))?.[1]
  }

  override publishOnce(
    message: Message,
    once: Once,
    done: (answer: PublishAnswer) => void,
  ): PublishAnswer | undefined {
    if (!this.sharesIds) return super.publishOnce(message, once, done)
    const refusal = this.#refusalOf(message, true)
    if (refusal !== undefined) return refusal
    const key = this.#idsKey
    const owner = this.ownerOf(key)
    const node = owner?.node
    if (owner === undefined || node === undefined) return NOT_PUBLISHED
    const note = this.#routing?.noteFor(message)
    const subscribers = this.parts.registry.countReceivers(message.key)
    const moved = (line: string): void => this.misplaced(line, node)
    this.budget.countId()
    const { maxIds, keptIds } = this.budget
    const call = { message, once, key, note, subscribers, moved, maxIds, keptIds }
    return owner.publishing.publishOnce(call, (answer) => {
      if (once.evicted > 0 && once.share !== undefined)
        this.budget.noteEviction('publish-max-ids', maxIds)
      done(answer)
    })
  }

  /** With `upstream-control no`, a gateway uses neither keys nor scripts. */
  override get sharesIds(): boolean {
    return this.control !== undefined
  }

  override async sweepSharedIds(): Promise<number> {
    const limits = [idLimitsOf(this.parts.settings).windowMs, this.budget.keptIds]
    const swept = await this.run(SWEEP_IDS, this.#idsKey, limits.map(String))
    if (swept === -1) this.budget.noteEviction('publish-max-ids', this.budget.keptIds)
    return Number(swept === 1)
  }

  override publishAll(
    messages: readonly Message[],
    done: (answers: readonly PublishAnswer[]) => void,
  ): readonly PublishAnswer[] | undefined {
    const refusal = this.control?.refusal
    if (refusal !== undefined) return messages.map(() => refusal)
    if (messages.some((one) => this.#routing?.wouldMiss(one)))
      return messages.map(() => NOT_PUBLISHED)
    const sent: Message[] = []
    const indexes = messages.map((message) => {
      const note = this.#routing?.noteFor(message)
      if (note) sent.push(note)
      return sent.push(message) - 1
    })
    const withoutNotes = (answers: readonly PublishAnswer[]): PublishAnswer[] =>
      indexes.map((index) => answers[index] as PublishAnswer)
    const atOnce = this.sendAll(sent, (answers) => done(withoutNotes(answers)))
    return atOnce && withoutNotes(atOnce)
  }

  #refusalOf(message: Message, hasId = false): ErrorLine | undefined {
    return (
      this.control?.refusal ??
      (this.#routing?.wouldMiss(message, hasId) ? NOT_PUBLISHED : undefined)
    )
  }

  get isPublishing(): boolean {
    return this.#traffic.inFlightBytes > 0
  }

  connect(key: string, user: DataLinkUser): DataLink {
    const host = {
      links: this.linkHost,
      misplaced: (line: string, from: Node) => this.misplaced(line, from),
      stopped: (link: DataLink) => void this.dataLinks.delete(link),
    }
    const link = new DataLink(host, key, user)
    this.dataLinks.add(link)
    link.follow(this.ownerOf(key)?.node)
    return link
  }

  async run(script: Script, key: string, args: readonly string[]): Promise<RespValue | undefined> {
    const command = this.ownerOf(key)?.command
    const value =
      command && (await replyOf((reply) => command.evaluate(reply, script, [key], args)))
    return value === undefined || isError(value) ? undefined : value
  }

  async readMemory(): Promise<void> {
    await this.ownerOf(this.#idsKey)?.hazards.readInfo()
  }

  get subscriptionCount(): number {
    let count = this.interest.wanted
    for (const link of this.dataLinks) count += link.subscriptionCount
    return count
  }

  route(routing: PublishRouting): void {
    this.#routing = routing
  }

  /** The key whose slot decides where a cluster publishes to a channel. */
  protected slotKeyOf(space: PublishSpace, channel: string): string {
    const routing = this.#routing
    return space === 'channel' && routing?.isRouted(channel) ? routing.key : channel
  }

  /** Keys may have another owner: moves the connections that follow one. */
  protected followOwners(): void {
    this.control?.follow()
    for (const link of this.dataLinks) link.follow(this.ownerOf(link.key)?.node)
  }

  get problems(): readonly string[] {
    const { topologyProblems, control } = this
    return control === undefined
      ? topologyProblems
      : [...new Set([...topologyProblems, ...control.problems])]
  }

  async checkHazards(): Promise<Hazard[]> {
    return (await Promise.all([...this.nodes].map(({ hazards }) => hazards.check()))).flat()
  }

  get links(): readonly LinkState[] {
    return [...this.topologyLinks, ...(this.control?.states ?? [])]
  }

  /** See `Broker.publish`. */
  protected abstract send(
    space: PublishSpace,
    key: string,
    payload: Payload,
    done: (answer: PublishAnswer) => void,
  ): PublishAnswer | undefined

  /** See `Broker.publishAll`. */
  protected abstract sendAll(
    messages: readonly Message[],
    done: (answers: readonly PublishAnswer[]) => void,
  ): readonly PublishAnswer[] | undefined

  protected abstract get topologyProblems(): readonly string[]
  protected abstract get topologyLinks(): readonly LinkState[]
  abstract override start(): void

  override stop(): Promise<void> {
    this.control?.stop()
    this.interest.stop()
    return Promise.resolve()
  }

  /** What the links to a node need, but for what depends on the kind of the upstream. */
  protected nodeHost(
    own: Pick<
      NodeHost,
      'subscriberUp' | 'subscriberDown' | 'lost' | 'redirected' | 'misplaced' | 'isCluster'
    >,
  ): NodeHost {
    return {
      ...own,
      clock: this.parts.clock,
      broker: this,
      links: this.linkHost,
      noteInfo: (node, info) => {
        if (this.sharesIds && isSameNode(node, this.ownerOf(this.#idsKey)?.node))
          this.budget.note(info)
      },
      tenant: tenantOf(this.parts.settings, own.isCluster),
      peerLog: this.parts.peerLog,
      interest: this.interest,
      control: this.control,
      traffic: this.#traffic,
      limits: this.#limits,
      provenMs: () => this.#provenMs(),
      skipped: (provenMs, sources) => this.#skipped(provenMs, sources),
      gatewayId: this.#gatewayId,
      landed: () => this.#landed(),
      settled: (source) => this.gaps.settled(source),
      refused: (source) => this.#refused(source),
    }
  }

  override get isFull(): boolean {
    return this.#traffic.inFlightBytes >= this.#limits.maxInFlight
  }

  override whenRoom(callback: () => void): void {
    if (this.isFull) this.#waitingForRoom.push(callback)
    else callback()
  }

  override want(
    space: Space,
    names: readonly string[],
    done: (failure: ErrorLine | undefined) => void,
    raised?: (limit: number) => number,
  ): PendingNames | ErrorLine | undefined {
    return this.control?.refusal ?? this.interest.want(space, names, done, raised)
  }

  /** A pattern is reserved if its literal head is. */
  override reservedError(space: Space, name: string): ErrorLine | undefined {
    const head = space === 'pattern' ? compileGlob(name).literalHead : name
    return head.startsWith(RESERVED_PREFIX) ? RESERVED : undefined
  }

  override onGap(listener: (gap: Gap) => void): void {
    this.gaps.onGap(listener)
  }

  override get interruptions(): Iterable<Interruption> {
    return this.gaps.open
  }

  get lagMs(): number {
    return Math.max(0, this.parts.clock.monotonicMs() - this.#provenMs())
  }

  #provenMs(): number {
    let certainMs = Math.min(this.gaps.oldestProofMs, this.topologyCertainMs)
    for (const node of this.nodes) certainMs = Math.min(certainMs, node.certainMs)
    return certainMs
  }

  /** The earliest start of a gap that the topology itself may still open, in monotonic milliseconds. */
  protected abstract get topologyCertainMs(): number

  /** Problems of nodes, and of names that are not back yet. */
  protected problemsOf(nodes: Iterable<NodeLinks>): string[] {
    const problems: string[] = []
    for (const node of nodes) problems.push(...node.problems)
    const { missing } = this.gaps
    if (problems.length === 0 && missing > 0) {
      problems.push(`upstream: ${missing} subscriptions are not restored yet`)
    }
    return [...new Set(problems)]
  }

  get figures(): LinkFigures {
    const { interest, gaps } = this
    let confirmed = 0
    for (const { state } of interest.sources()) if (state === 'in') confirmed++
    return {
      ...this.#traffic,
      readLagMs: Math.max(0, ...[...this.nodes].map(({ liveness }) => liveness.lagMs)),
      reconnects: this.#reconnects,
      wanted: interest.wanted,
      confirmed,
      gaps: gaps.counts,
      gapSeconds: gaps.seconds,
    }
  }

  /** Reports a gap that ends now for all subscriptions and recorded channels, although no connection has broken. */
  protected lostEverywhere(fromMs: number): void {
    const sources = [...this.interest.sources()].filter(({ isNeeded }) => isNeeded)
    this.gaps.begin('authority', fromMs, sources, this.holdersOf(sources), undefined)
    for (const source of sources) if (source.state === 'in') this.gaps.settled(source)
    for (const link of this.dataLinks) link.missed()
  }

  /** The subscribers that get messages from any of these sources. Followers and watchers have their own connections and notices. */
  protected holdersOf(sources: readonly Source[]): Subscriber[] {
    const holders = new Set<Subscriber>()
    for (const source of sources) {
      for (const [, some] of this.holdersByName(source)) for (const one of some) holders.add(one)
    }
    return [...holders]
  }

  /** The local names (byte strings) that get their messages from a source, each with those who hold it. */
  protected holdersByName(source: Source): [name: string, holders: Subscriber[]][] {
    const names = source instanceof Cover ? [...source.patterns] : [source.name]
    return names.map((name) => [name, [...this.parts.registry.subscribersOf(source.space, name)]])
  }

  #skipped(provenMs: number, sources: readonly Source[]): void {
    // A pattern may have moved to another covering pattern meanwhile.
    const hasPatterns = sources.some((source) => source instanceof Cover)
    const covers = hasPatterns
      ? [...this.interest.sources()].filter((source) => source instanceof Cover)
      : []
    const holders = this.holdersOf([...sources, ...covers])
    if (holders.length === 0) return
    this.parts.peerLog.write('backlogSkipped', () => ({ subscribers: holders.length }))
    this.gaps.report('lag', provenMs, holders)
  }

  /** The upstream refuses a source. Who holds it has a gap from now on, until it is allowed. */
  #refused(source: Source): void {
    const { interest, gaps } = this
    interest.refused(source)
    gaps.settled(source)
    for (const [name, holders] of this.holdersByName(source)) {
      if (holders.length === 0) continue
      gaps.begin('refused', this.parts.clock.monotonicMs(), [source], holders, name)
    }
    if (source.isNeeded) interest.retryLater(source, REFUSED_MS)
  }

  #landed(): void {
    if (this.#waitingForRoom.length === 0 || this.isFull) return
    const waiting = this.#waitingForRoom
    this.#waitingForRoom = []
    // Publishers are read again when the answers of this read have all been told.
    this.parts.atEndOfTurn(() => {
      for (const callback of waiting) this.whenRoom(callback)
    })
  }
}

function limitsOf(settings: Settings): InterestHost['limits'] {
  return {
    get maxChannels() {
      return settings.integer('upstream-max-channels')
    },
    get maxCovers() {
      return settings.integer('upstream-max-covers')
    },
    get lingerMs() {
      return settings.seconds('upstream-linger') * 1_000
    },
    get maxLingering() {
      return settings.integer('upstream-max-lingering')
    },
  }
}

/** The problem of a node that is a gateway itself. */
function loopOf({ node, info }: NodeFacts): string | undefined {
  if (!info.has(OWN_FIELD)) return undefined
  return `upstream: ${nodeText(node)} is a Respcast gateway, which would create a message loop: use the address of Redis or Valkey`
}

/** The problem of a node that is not a master. */
function replicaProblemOf({ node, role }: NodeFacts): string | undefined {
  if (role === 'master') return undefined
  return `upstream: ${nodeText(node)} is a replica, so published messages would be lost: use the address of its master, or redis+sentinel://`
}
