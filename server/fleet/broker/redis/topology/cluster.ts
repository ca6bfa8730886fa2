import { createHash } from 'node:crypto'
import { keySlot } from '../../../../foundation/base/key-slot.ts'
import { isError, type RespValue } from '../../../../../shared/protocol/resp/types.ts'
import type { Timer } from '../../../../foundation/base/clock.ts'
import { payloadOf, type Payload } from '../../../../core/delivery/segment.ts'
import { shown } from '../../../../foundation/base/log.ts'
import type { PublishSpace, Message } from '../../../../core/pubsub/registry.ts'
import type { NodeFacts } from '../../../upstream/handshake.ts'
import { isTransient, withRemedy, infoFields, isDenied } from '../../../upstream/replies.ts'
import { onAnswer } from '../../../upstream/reply-queue.ts'
import { BusLinks } from '../../../upstream/topology/bus-links.ts'
import type { PublishAnswer } from '../../broker.ts'
import type { Flight } from '../flight.ts'
import { type DownCause, type LinkState, Connection } from '../../../upstream/connection.ts'
import { NodeLinks } from '../node-links.ts'
import { NOT_PUBLISHED } from '../../answer.ts'
import { isSameNode, nodeText, type Node } from '../../../upstream/node.ts'
import { BusWatch } from './bus-watch.ts'
import { SharedUpstream, type UpstreamParts } from './shared-upstream.ts'
import { readRedirection } from '../../../upstream/topology/redirection.ts'
import { readSlots, SlotMap } from '../../../upstream/topology/slot-map.ts'
import { splitTransaction } from './transactions.ts'
import type { Source } from '../source.ts'
import type { SubscriberLink } from '../subscriber-link.ts'

/** The slot map is asked for so often, in ms, and at most every {@link HURRY_MS} when it seems wrong. */
const REFRESH_MS = 1_000
const HURRY_MS = 50
/** A scout without an answer for so long asks another node, in ms. */
const SCOUT_MS = 2_000
/** Up to so many names a gap is told by name, else as one that concerns all names. */
const MOST_NAMED = 256
/** Answers in a row with an older epoch, after which it is believed. */
const MOST_OLDER = 20
/** The wait before global names go to another node while some node cannot be asked what it has published, in ms. */
const LEAST_RINSE_MS = 250
/** Redirections of one name without success, after which it waits. */
const MOST_REDIRECTIONS = 4

/** Publishes to a slot that has moved, which wait until those that were sent to its old owner have ended. */
interface Detour {
  left: number
  readonly queue: (() => void)[]
}

/**
 * An upstream that is a cluster.
 *
 * Shard channels live at the owner of their slot. Global channels and patterns are subscribed to at one node, whichever of the masters
 * is there, gateways spread over them; they are published at the owner of the channel's slot, so that everybody sees one order, and
 * the bus of the cluster carries them.
 */
export class ClusterUpstream extends SharedUpstream {
  readonly #seeds: readonly Node[]
  readonly #scout: Connection
  readonly #nodes = new Map<string, NodeLinks>()
  readonly #detours = new Map<number, Detour>()
  readonly #redirections = new WeakMap<Source, number>()
  readonly #id: string
  readonly #bus = new BusWatch<NodeLinks>(this.parts.clock, (sinceMs) => this.#lostOnBus(sinceMs))
  #map = new SlotMap()
  /** Of the nodes at which this gateway receives global messages. */
  #busLinks = new Map<NodeLinks, BusLinks>()
  #epoch = 0
  /** Answers in a row with an older epoch. */
  #older = 0
  #home: NodeLinks | undefined
  /** What the home before has delivered cannot come again. */
  #isHomeClear = false
  #isFirstHome = true
  #serial = 0
  #timer: Timer | undefined
  #refreshedMs: number | undefined
  #hurry: Timer | undefined
  #scoutIndex = 0
  #problem: string | undefined = 'upstream: the cluster has not been reached yet'

  constructor(parts: UpstreamParts, isTls: boolean, seeds: readonly Node[]) {
    super(parts, isTls, true)
    this.#seeds = seeds
    this.#id = String(parts.random())
    const links = {
      ...this.linkHost,
      // Replicas know the map as well.
      problemOf: (facts: NodeFacts) => this.problemOf(facts),
      ended: () => {},
    }
    this.#scout = new Connection('command', links, {
      deadlineSeconds: SCOUT_MS / 1_000,
      up: () => this.#refresh(),
      down: (cause) => {
        if (cause === 'silent') this.#scoutElsewhere()
      },
    })
  }

  protected ownerOf(key: string): NodeLinks | undefined {
    return this.#ownerOf(keySlot(key))
  }

  protected get topologyCertainMs(): number {
    return this.#bus.provenMs
  }

  protected get nodes(): Iterable<NodeLinks> {
    return this.#nodes.values()
  }

  protected misplaced(line: string, from: Node): void {
    this.#hurryUp()
    const moved = readRedirection('MOVED', line, from)
    if (moved !== undefined) this.#learn(moved.slot, moved.node, this.#nodes.get(nodeText(from)))
  }

  protected send(
    space: PublishSpace,
    key: string,
    payload: Payload,
    done: (answer: PublishAnswer) => void,
  ): PublishAnswer | undefined {
    const slot = keySlot(this.slotKeyOf(space, key))
    const detour = this.#detours.get(slot)
    if (detour !== undefined) {
      const bytes = Buffer.allocUnsafeSlow(payload.length)
      payload.copy(bytes, 0)
      const kept = payloadOf(bytes)
      detour.queue.push(() => {
        const answer = this.publish({ space, key, payload: kept }, done)
        if (answer !== undefined) done(answer)
      })
      return undefined
    }
    const owner = this.#ownerOf(slot)
    return owner === undefined ? NOT_PUBLISHED : owner.publishing.publish(space, key, payload, done)
  }

  protected sendAll(
    messages: readonly Message[],
    done: (answers: readonly PublishAnswer[]) => void,
  ): readonly PublishAnswer[] | undefined {
    const answers: PublishAnswer[] = messages.map(() => NOT_PUBLISHED)
    let missing = 0
    const routed = messages.map(({ space, key }) => ({ space, key: this.slotKeyOf(space, key) }))
    for (const { owner, indexes } of splitTransaction(routed, (slot) => this.#ownerOf(slot))) {
      const take = (results: readonly PublishAnswer[]): void => {
        for (const [at, index] of indexes.entries()) answers[index] = results[at] ?? NOT_PUBLISHED
      }
      const own = indexes.map((index) => messages[index] as Message)
      const atOnce = owner.publishing.publishAll(own, (results) => {
        take(results)
        if (--missing === 0) done(answers)
      })
      if (atOnce === undefined) missing++
      else take(atOnce)
    }
    return missing === 0 ? answers : undefined
  }

  protected get topologyProblems(): readonly string[] {
    if (this.#problem !== undefined) return [this.#problem]
    return this.problemsOf(this.#nodes.values())
  }

  protected get topologyLinks(): readonly LinkState[] {
    return [...this.#nodes.values()].flatMap(({ states }) => states)
  }

  start(): void {
    this.#timer = this.parts.clock.every(REFRESH_MS, () => this.#tick())
    this.#scout.connectTo(this.#seeds[0])
  }

  override stop(): Promise<void> {
    this.#timer?.cancel()
    this.#hurry?.cancel()
    this.#scout.stop()
    for (const node of this.#nodes.values()) node.stop()
    return super.stop()
  }

  protected problemOf({ mode, node }: NodeFacts): string | undefined {
    return mode === 'cluster'
      ? undefined
      : `upstream: ${nodeText(node)} is not a cluster node: use redis:// or redis+sentinel://`
  }

  #ownerOf(slot: number): NodeLinks | undefined {
    const node = this.#map.ownerOf(slot)
    return node === undefined ? undefined : this.#nodes.get(nodeText(node))
  }

  /** The link that a source belongs on. */
  protected linkOf({ space, name }: Source): SubscriberLink | undefined {
    if (space === 'shard') return this.#ownerOf(keySlot(name))?.subscriber
    return this.#isHomeClear ? this.#home?.subscriber : undefined
  }

  /** The node for global names: the first that is there, in an order of this gateway's own. */
  #chooseHome(): void {
    if (this.#home?.subscriber.connection.isUp === true) return
    const ranked = [...this.#nodes.entries()]
      .filter(([, { subscriber }]) => subscriber.connection.isUp)
      .map(([address, links]) => ({ links, rank: rankOf(this.#id, address) }))
      .toSorted((a, b) => (a.rank < b.rank ? -1 : 1))
    const home = ranked[0]?.links
    this.#home?.endRinse()
    this.#home = home
    this.#isHomeClear = this.#isFirstHome
    if (home === undefined || this.#isFirstHome) {
      if (home !== undefined) this.#isFirstHome = false
      return
    }
    // What was published before now reaches every node on its own way, and may have come from the home before.
    const isAny = [...this.nodes].some(({ command }) => !command.isUp)
    home.rinse(
      () => this.nodes,
      isAny ? LEAST_RINSE_MS : 0,
      () => {
        if (this.#home !== home) return
        this.#isHomeClear = true
        this.interest.linkFound(home.subscriber)
      },
    )
  }

  #tick(): void {
    const { clock } = this.parts
    const nowMs = clock.monotonicMs()
    const sinceMs = this.#refreshedMs ?? this.#scout.state.sinceMs
    if (!this.#scout.isUp && nowMs - sinceMs > SCOUT_MS) this.#scoutElsewhere()
    else this.#refresh()
    this.#home?.probeBus(this.#nodes.values())
    this.#pollBusLinks()
    const { uncovered } = this.#map
    if (uncovered > 0 && this.#nodes.size > 0) {
      this.#problem = `upstream: ${uncovered} cluster slots are unassigned`
    }
  }

  #pollBusLinks(): void {
    const before = this.#busLinks
    this.#busLinks = new Map()
    for (const node of [this.#home, ...[...this.dataLinks].map(({ key }) => this.ownerOf(key))]) {
      if (node === undefined || this.#busLinks.has(node)) continue
      const onReset = (peer: string, sinceMs: number): void =>
        this.#busLinkReset(node, peer, sinceMs)
      this.#busLinks.set(
        node,
        before.get(node) ?? new BusLinks(this.parts.clock, node.command, onReset),
      )
    }
    for (const links of this.#busLinks.values()) links.poll()
  }

  /** Only masters count, or every restart of a replica would be a gap. */
  #busLinkReset(node: NodeLinks, peer: string, sinceMs: number): void {
    if (!this.#map.masterIds.has(peer)) return
    if (node === this.#home) this.#lostOnBus(Math.min(sinceMs, this.#bus.provenMs))
    for (const link of this.dataLinks) if (this.ownerOf(link.key) === node) link.missed()
  }

  /** Asks another node for the map: one that is known, or a seed. */
  #scoutElsewhere(): void {
    const known = [...this.#map.masters().values(), ...this.#seeds]
    this.#refreshedMs = this.parts.clock.monotonicMs()
    this.#scoutIndex++
    const problem = this.#scout.problem
    if (this.#nodes.size === 0 && problem !== undefined) this.#problem = problem
    this.#scout.connectTo(known[this.#scoutIndex % known.length])
  }

  /** The map seems wrong: it is asked for now. */
  #hurryUp(): void {
    if (this.#hurry !== undefined) return
    this.#hurry = this.parts.clock.after(HURRY_MS, () => {
      this.#hurry = undefined
      this.#refresh()
    })
  }

  #refresh(): void {
    const { node } = this.#scout
    const [pending] = this.#scout.pending
    if (node === undefined || pending) return
    let info: RespValue = ''
    this.#scout.ask(
      onAnswer((value) => void (info = value)),
      ['CLUSTER', 'INFO'],
    )
    this.#scout.ask(
      onAnswer((value) => this.#refreshed(node, info, value)),
      ['CLUSTER', 'SLOTS'],
    )
  }

  #refreshed(asked: Node, info: RespValue, value: RespValue): void {
    this.#refreshedMs = this.parts.clock.monotonicMs()
    if (isError(value)) {
      this.#rejected(asked, 'slots', value.message)
      return
    }
    if (isError(info) && !isTransient(info.message)) {
      this.#rejected(asked, 'info', info.message)
      return
    }
    const fields = infoFields(info)
    const epoch = Number(fields.get('cluster_current_epoch') ?? 0)
    const isOk = fields.get('cluster_state') === 'ok'
    // A node that was cut off knows an older map. If all do, the cluster has been made anew.
    if (isOk && epoch < this.#epoch && ++this.#older > MOST_OLDER) this.#epoch = epoch
    if (!isOk || epoch < this.#epoch) {
      if (this.#nodes.size === 0 || !isOk) {
        this.#problem = `upstream: ${nodeText(asked)} reports that the cluster is down`
      }
      this.#scoutElsewhere()
      return
    }
    const map = readSlots(value, asked)
    if (map === undefined) {
      this.#problem = `upstream: ${nodeText(asked)} reports no slots: the cluster has not been created yet`
      return
    }
    this.#epoch = epoch
    this.#older = 0
    this.#problem = undefined
    this.#adopt(map)
  }

  /** Reports an error of CLUSTER SLOTS or CLUSTER INFO in `/readyz`, and once in the log. */
  #rejected(asked: Node, subcommand: 'slots' | 'info', line: string): void {
    const what = `${nodeText(asked)} rejected CLUSTER ${subcommand.toUpperCase()} (${shown(line)})`
    const problem = isDenied(line)
      ? `upstream-user: ${what}: grant this user +cluster|slots and +cluster|info`
      : withRemedy(`upstream: ${what}`, line)
    if (problem !== this.#problem) this.parts.log.error(problem)
    this.#problem = problem
  }

  /** Puts a map in force: links to new masters are made, links to others end. */
  #adopt(map: SlotMap): void {
    if (map.equals(this.#map)) return
    for (const links of this.#nodes.values()) {
      this.#detour(links, (slot) => !isSameNode(map.ownerOf(slot), links.node))
    }
    this.#map = map
    const masters = map.masters()
    for (const [address, links] of this.#nodes) {
      if (masters.has(address)) continue
      this.#nodes.delete(address)
      links.stop()
      this.#bus.remove(links)
    }
    for (const node of masters.values()) this.#nodeAt(node)
    this.followOwners()
    this.#moveSources()
  }

  #nodeAt(node: Node): NodeLinks {
    const address = nodeText(node)
    const known = this.#nodes.get(address)
    if (known) return known
    const links: NodeLinks = new NodeLinks(
      this.nodeHost({
        subscriberUp: () => {
          this.#chooseHome()
          this.interest.linkFound(links.subscriber)
        },
        subscriberDown: (cause, provenMs, lost) =>
          this.#subscriberDown(links, cause, provenMs, lost),
        lost: (source) => {
          this.#beginGaps('moved', links.liveness.provenMs, [source])
          this.interest.sourceLost(source)
          this.#hurryUp()
        },
        redirected: (flight, line) => this.#redirected(flight, line, links),
        misplaced: (source, line) => this.#misplaced(source, line, links),
        isCluster: true,
      }),
      ['shard'],
      this.#serial++,
      this.#bus,
    )
    this.#nodes.set(address, links)
    this.#bus.add(links)
    links.connectTo(node)
    return links
  }

  #subscriberDown(
    links: NodeLinks,
    cause: DownCause,
    provenMs: number,
    lost: readonly Source[],
  ): void {
    // Its own beacon proves nothing of what was still on the bus.
    const sinceMs = links === this.#home ? Math.min(provenMs, this.#bus.restart()) : provenMs
    this.#beginGaps(cause, sinceMs, lost)
    this.#hurryUp()
    if (links !== this.#home) return
    this.#home = undefined
    // Any other node carries global names as well.
    this.#chooseHome()
  }

  /** Announces a gap that ends now for the global names in force. The others are within a gap already. */
  #lostOnBus(sinceMs: number): void {
    const affected = [...this.interest.sources()].filter(
      ({ space, state, isNeeded }) => space !== 'shard' && state === 'in' && isNeeded,
    )
    this.#beginGaps('bus', sinceMs, affected)
    for (const source of affected) this.gaps.settled(source)
  }

  /** Sources whose slot has moved without a word. */
  #moveSources(): void {
    const { interest } = this
    for (const source of interest.sources()) {
      if (source.space !== 'shard' || source.state !== 'out' || source.link !== undefined) continue
      if (this.linkOf(source) !== undefined) interest.retry(source)
    }
  }

  #beginGaps(cause: string, provenMs: number, lost: readonly Source[]): void {
    const { gaps } = this
    if (lost.length > MOST_NAMED) {
      gaps.begin(cause, provenMs, lost, this.holdersOf(lost), undefined)
      return
    }
    for (const source of lost) {
      for (const [name, holders] of this.holdersByName(source)) {
        gaps.begin(cause, provenMs, [source], holders, name)
      }
    }
  }

  #misplaced(source: Source, line: string, from: NodeLinks): void {
    const { interest } = this
    const moved = readRedirection('MOVED', line, from.node)
    this.#hurryUp()
    const redirections = (this.#redirections.get(source) ?? 0) + 1
    this.#redirections.set(source, redirections)
    if (moved === undefined || redirections > MOST_REDIRECTIONS) {
      this.#redirections.delete(source)
      source.link = undefined
      interest.retryLater(source)
      return
    }
    this.#learn(moved.slot, moved.node, from)
    interest.retry(source)
  }

  /** A slot belongs to another node than the map says. */
  #learn(slot: number, node: Node, from: NodeLinks | undefined): void {
    const owner = this.#nodeAt(node)
    if (this.#ownerOf(slot) === owner) return
    this.#map.set(slot, node)
    if (from !== undefined) this.#detour(from, (other) => other === slot)
    this.followOwners()
  }

  /** Has publishes to slots that leave a node wait until what was sent there before has been answered, or sent on. */
  #detour(from: NodeLinks, leaves: (slot: number) => boolean): void {
    for (const flight of from.publishing.inFlight()) {
      const slot = keySlot(this.slotKeyOf(flight.space, flight.key))
      if (!leaves(slot)) continue
      const detour = this.#detours.get(slot) ?? { left: 0, queue: [] }
      detour.left++
      this.#detours.set(slot, detour)
      flight.onEnd(() => this.#detourShorter(slot))
    }
  }

  #redirected(flight: Flight, line: string, from: NodeLinks): boolean {
    const moved = readRedirection('MOVED', line, from.node)
    if (moved === undefined) return false
    this.#hurryUp()
    this.#learn(moved.slot, moved.node, from)
    const owner = this.#ownerOf(moved.slot)
    if (owner === undefined || owner === from) return false
    owner.publishing.takeOver(flight)
    return true
  }

  #detourShorter(slot: number): void {
    const detour = this.#detours.get(slot)
    if (detour === undefined || --detour.left > 0) return
    this.#detours.delete(slot)
    for (const publish of detour.queue) publish()
  }
}

/** The place of a node in the order of one gateway: rendezvous hashing. */
function rankOf(gateway: string, address: string): string {
  return createHash('sha256').update(`${gateway} ${address}`).digest('hex')
}
