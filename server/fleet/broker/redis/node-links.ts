import type { PublishSpace } from '../../../core/pubsub/registry.ts'
import { RESERVED_PREFIX } from '../../upstream/names.ts'
import { NO_REPLY } from '../../upstream/reply-queue.ts'
import { type LinkState, Connection } from '../../upstream/connection.ts'
import { HazardWatch } from '../../upstream/hazard-watch.ts'
import type { Node } from '../../upstream/node.ts'
import { LagLimit } from './lag-limit.ts'
import { Liveness } from './liveness.ts'
import type { NodeConnections, NodeHost } from './node-host.ts'
import { NodeRejections } from './node-rejections.ts'
import { Publishing } from './publishing.ts'
import { MARK, Rinse } from './rinse.ts'
import { SubscriberLink } from './subscriber-link.ts'
import { Subscribing } from './subscribing.ts'
import { PROBE, type BusWatch } from './topology/bus-watch.ts'

/**
 * The two connections to one node of the upstream: messages come on one, and publishes leave on the other. A subscriber that the
 * upstream ends for its output limit must not take publishes along.
 */
export class NodeLinks implements NodeConnections {
  readonly subscriber: SubscriberLink
  readonly command: Connection
  readonly rejections: NodeRejections
  readonly liveness: Liveness
  readonly publishing: Publishing
  readonly hazards: HazardWatch
  readonly #lagLimit: LagLimit
  readonly #host: NodeHost
  readonly #bus: BusWatch<NodeLinks> | undefined
  #rinse: Rinse | undefined
  #rinses = 0

  /**
   * @param serial Unique among the nodes of this gateway.
   * @param bus Of a cluster.
   */
  constructor(
    host: NodeHost,
    tracked: readonly PublishSpace[],
    serial = 0,
    bus?: BusWatch<NodeLinks>,
  ) {
    this.#host = host
    this.#bus = bus
    this.rejections = new NodeRejections(host.links.log, () => this.node)
    const liveness = new Liveness(
      host,
      this,
      `${RESERVED_PREFIX}${host.gatewayId}:${serial}}:beacon`,
    )
    const publishing = new Publishing(host, this, liveness, tracked)
    this.liveness = liveness
    this.publishing = publishing
    this.#lagLimit = new LagLimit(host, this, liveness)
    const subscribing = new Subscribing(host, this, {
      lagLimit: this.#lagLimit,
      liveness,
      publishing,
      listening: () => this.#rinse?.begin(),
      takeSignal: (text) => {
        if (text.startsWith(MARK)) this.#rinse?.came(text)
        else if (text.startsWith(PROBE)) bus?.came(text)
        else return false
        return true
      },
    })
    this.subscriber = new SubscriberLink(host.links, subscribing)
    this.command = new Connection('command', host.links, {
      up: ({ node, info }) => {
        host.noteInfo(node, info)
        liveness.commandUp()
        this.subscriber.connection.hurry()
        publishing.commandUp()
        this.hazards.start()
      },
      down: () => {
        this.hazards.stop()
        bus?.broke(this)
      },
    })
    this.hazards = new HazardWatch(host.links, this.command, host.tenant, host.isCluster)
    this.hazards.onInfo = (info) => host.noteInfo(this.node, info)
    if (host.control?.isPaused === true) liveness.pause()
  }

  get node(): Node | undefined {
    return this.command.node
  }

  /** The earliest start of a gap that the loss of this node would open; `Infinity` if it is lost already. */
  get certainMs(): number {
    if (!this.subscriber.connection.isUp) return Infinity
    return Math.min(this.liveness.provenAsMasterMs, this.#lagLimit.provenMs)
  }

  /** One sentence for each reason why messages do not come and go. */
  get problems(): string[] {
    const { command, subscriber, rejections, liveness } = this
    const problems = [
      command.problem,
      subscriber.connection.problem,
      ...rejections.problems,
      liveness.problem,
    ]
    return [...new Set(problems.filter((problem) => problem !== undefined))]
  }

  get states(): LinkState[] {
    return [this.subscriber.connection.state, this.command.state]
  }

  /** Connects to a node, or to none. */
  connectTo(node: Node | undefined): void {
    this.command.connectTo(node)
    this.subscriber.connection.connectTo(node)
  }

  /**
   * Waits until everything that was published through these nodes before has passed by here: the bus of a cluster keeps the order
   * of each node. A mark goes out at each, and comes back on this subscriber link.
   *
   * @param leastMs Longer, at least, where other nodes cannot be asked.
   */
  rinse(nodes: () => Iterable<NodeLinks>, leastMs: number, done: () => void): void {
    this.#rinse?.cancel()
    const rinse = new Rinse(this.#host.clock, this.#rinses++, leastMs, done, (mark) => {
      const reachable = [...nodes()].filter(({ command }) => command.isUp)
      for (const { command } of reachable) {
        command.ask(NO_REPLY, ['PUBLISH', this.liveness.source.name, mark + command.state.address])
      }
      return reachable.length
    })
    this.#rinse = rinse
    if (this.liveness.source.state === 'in') rinse.begin()
  }

  /** Sends a probe through each master, to come back on this subscriber link. */
  probeBus(masters: Iterable<NodeLinks>): void {
    const bus = this.#bus
    if (bus === undefined || this.liveness.source.state !== 'in') return
    for (const master of masters) {
      if (master.command.isUp)
        master.command.ask(NO_REPLY, ['PUBLISH', this.liveness.source.name, bus.probe(master)])
    }
  }

  /** It waits for nothing any more: other links take the names. */
  endRinse(): void {
    this.#rinse?.cancel()
    this.#rinse = undefined
  }

  stop(): void {
    this.endRinse()
    this.liveness.stop()
    this.command.stop()
    this.subscriber.connection.stop()
  }
}
