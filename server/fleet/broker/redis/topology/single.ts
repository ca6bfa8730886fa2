import type { Payload } from '../../../../core/delivery/segment.ts'
import type { PublishSpace, Message } from '../../../../core/pubsub/registry.ts'
import type { NodeFacts } from '../../../upstream/handshake.ts'
import { isSameNode, nodeText, type Node } from '../../../upstream/node.ts'
import type { Authority } from '../../../upstream/topology/authority.ts'
import { FormerMaster } from '../../../upstream/topology/former-master.ts'
import type { PublishAnswer } from '../../broker.ts'
import type { LinkState } from '../../../upstream/connection.ts'
import { NodeLinks } from '../node-links.ts'
import { SharedUpstream, type UpstreamParts } from './shared-upstream.ts'
import type { SubscriberLink } from '../subscriber-link.ts'

/** An upstream of one node at a time: a server alone, or the master that sentinels name. */
export class SingleUpstream extends SharedUpstream {
  readonly #authority: Authority
  readonly #node: NodeLinks
  /** By address. */
  readonly #formerMasters = new Map<string, FormerMaster>()
  /** The master that was named last, with the facts of its last handshake. */
  #master: (Pick<NodeFacts, 'node'> & Partial<NodeFacts>) | undefined

  constructor(parts: UpstreamParts, isTls: boolean, authority: Authority) {
    super(parts, isTls, false)
    this.#authority = authority
    const { interest, gaps } = this
    this.#node = new NodeLinks(
      this.nodeHost({
        subscriberUp: () => interest.linkFound(this.#node.subscriber),
        subscriberDown: (cause, provenMs, lost) => {
          const { certainMs } = authority
          const fromMs = cause === 'authority' ? Math.min(provenMs, certainMs) : provenMs
          gaps.begin(cause, fromMs, lost, this.holdersOf(lost), undefined)
        },
        lost: (source) => {
          gaps.begin(
            'moved',
            this.#node.liveness.provenMs,
            [source],
            this.holdersOf([source]),
            undefined,
          )
          interest.sourceLost(source)
        },
        redirected: () => false,
        misplaced: (source) => interest.retryLater(source),
        isCluster: false,
      }),
      ['channel', 'shard'],
    )
    authority.onChange((node) => {
      this.#node.connectTo(node)
      this.followOwners()
      if (node && !isSameNode(node, this.#master?.node)) this.#replaceMaster(node)
    })
  }

  #replaceMaster(node: Node): void {
    const former = this.#master
    this.#master = { node }
    this.#formerMasters.get(nodeText(node))?.end()
    if (former === undefined || former.role === 'replica') return
    const address = nodeText(former.node)
    const observer = new FormerMaster(this.linkHost, former.node, former.info?.get('run_id'), {
      lostSince: (fromMs) => this.lostEverywhere(fromMs),
      ended: () => void this.#formerMasters.delete(address),
    })
    this.#formerMasters.set(address, observer)
  }

  protected ownerOf(): NodeLinks {
    return this.#node
  }

  protected get nodes(): Iterable<NodeLinks> {
    return [this.#node]
  }

  protected get topologyCertainMs(): number {
    const formers = [...this.#formerMasters.values()]
    return Math.min(this.#authority.certainMs, ...formers.map(({ certainMs }) => certainMs))
  }

  protected misplaced(): void {}

  protected send(
    space: PublishSpace,
    key: string,
    payload: Payload,
    done: (answer: PublishAnswer) => void,
  ): PublishAnswer | undefined {
    return this.#node.publishing.publish(space, key, payload, done)
  }

  protected sendAll(
    messages: readonly Message[],
    done: (answers: readonly PublishAnswer[]) => void,
  ): readonly PublishAnswer[] | undefined {
    return this.#node.publishing.publishAll(messages, done)
  }

  protected get topologyProblems(): readonly string[] {
    const { problems } = this.#authority
    return problems.length === 0 ? this.problemsOf([this.#node]) : problems
  }

  protected get topologyLinks(): readonly LinkState[] {
    const nodes = this.#node.node === undefined ? [] : this.#node.states
    return [...this.#authority.states, ...nodes]
  }

  start(): void {
    this.#authority.start()
  }

  override stop(): Promise<void> {
    this.#authority.stop()
    for (const former of this.#formerMasters.values()) former.stop()
    this.#node.stop()
    return super.stop()
  }

  protected linkOf(): SubscriberLink {
    return this.#node.subscriber
  }

  protected problemOf(facts: NodeFacts): string | undefined {
    // Also for a handshake that is rejected: a node that was a replica needs no observer later.
    this.#master = facts
    return this.#authority.problemOf(facts)
  }
}
