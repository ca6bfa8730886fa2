import { isError, type RespValue } from '../../../../shared/protocol/resp/types.ts'
import type { Message } from '../../../core/pubsub/registry.ts'
import type { Space } from '../../../core/pubsub/subscriber.ts'
import { RESERVED_PREFIX } from '../../upstream/names.ts'
import { isTransient } from '../../upstream/replies.ts'
import type { ReadPayload } from '../../upstream/reader.ts'
import type { DownCause } from '../../upstream/connection.ts'
import type { LagLimit } from './lag-limit.ts'
import type { Liveness } from './liveness.ts'
import type { NodeConnections, NodeHost } from './node-host.ts'
import type { Publishing } from './publishing.ts'
import type { Source } from './source.ts'
import type { SubscriberLinkUser } from './subscriber-link.ts'

interface SubscribingParts {
  readonly lagLimit: LagLimit
  readonly liveness: Liveness
  readonly publishing: Publishing
  /** The channel of the beacons is confirmed. */
  readonly listening: () => void
  /** A message on that channel that is not a beacon. @returns False if it is one. */
  readonly takeSignal: (text: string) => boolean
}

/** Takes what the subscriber link of a node reads, and passes it to its owner: liveness, the control plane or the local subscribers. */
export class Subscribing implements SubscriberLinkUser {
  readonly beforeRead: (() => void) | undefined
  readonly #host: NodeHost
  readonly #node: NodeConnections
  readonly #parts: SubscribingParts
  /** Sources that are needed, and that the node refuses. */
  readonly #refusedSources = new Set<Source>()

  constructor(host: NodeHost, node: NodeConnections, parts: SubscribingParts) {
    const { control } = host
    this.#host = host
    this.#node = node
    this.#parts = parts
    this.beforeRead = control && (() => control.beforeRead())
  }

  up(): void {
    const { command, subscriber, rejections } = this.#node
    const { liveness } = this.#parts
    liveness.subscriberUp()
    rejections.delete('subscribe')
    this.#refusedSources.clear()
    command.hurry()
    this.#host.control?.subscriberUp(subscriber)
    subscriber.update(liveness.source)
    this.#host.subscriberUp()
  }

  down(cause: DownCause): void {
    const { subscriber } = this.#node
    const { lagLimit, liveness, publishing } = this.#parts
    lagLimit.end()
    liveness.source.state = 'out'
    this.#host.control?.subscriberDown(subscriber)
    const lost = this.#host.interest.linkLost(subscriber)
    publishing.flights.linkLost()
    const provenMs = cause === 'authority' ? liveness.provenAsMasterMs : liveness.provenMs
    this.#host.subscriberDown(cause, provenMs, lost)
  }

  find(space: Space, name: string): Source | undefined {
    const { source } = this.#parts.liveness
    if (name === source.name) return source
    const { control, interest } = this.#host
    return control?.find(space, name, this.#node.subscriber) ?? interest.find(space, name)
  }

  confirmed(source: Source): void {
    const { control, interest, settled } = this.#host
    const { liveness, listening } = this.#parts
    this.#accepted(source)
    if (source === liveness.source) {
      liveness.isRejected = false
      liveness.beaconSoon()
      listening()
    } else if (control?.has(source)) {
      control.confirmed()
    } else {
      interest.confirmed(source)
      settled(source)
    }
  }

  left(source: Source): void {
    this.#host.interest.dropped(source)
  }

  lost(source: Source): void {
    const { control } = this.#host
    if (source === this.#parts.liveness.source) this.#node.subscriber.update(source)
    else if (control?.has(source)) control.lost()
    else this.#host.lost(source)
  }

  dropped(source: Source): void {
    this.#accepted(source)
    this.left(source)
  }

  changing(sources: readonly Source[]): void {
    this.#parts.publishing.changing(sources)
  }

  reply(value: RespValue): void {
    if (isError(value)) this.#node.rejections.add('subscribe', value.message)
  }

  message(space: Space, name: string, channel: string, payload: ReadPayload): void {
    if (channel.startsWith(RESERVED_PREFIX)) {
      if (space === 'channel' && channel === this.#parts.liveness.source.name)
        this.#ownCame(payload)
      else this.#host.control?.message(space, channel, payload, this.#node.subscriber)
      return
    }
    const { broker, interest, traffic } = this.#host
    traffic.received++
    const found = interest.find(space, name)
    // A source that has moved on gets its messages elsewhere.
    const source = found?.link === this.#node.subscriber ? found : undefined
    if (source === undefined) {
      traffic.unwantedBytes += payload.length
      return
    }
    const message: Message = {
      space: space === 'shard' ? 'shard' : 'channel',
      key: channel,
      payload,
    }
    if (this.#parts.lagLimit.skips(source)) {
      this.#parts.publishing.flights.meet(message.space, channel, source, payload, 0)
      return
    }
    const deliveries = broker.deliver(
      message,
      space === 'pattern' ? (pattern) => interest.isUnder(pattern, source) : 'exact',
    )
    if (deliveries === 0) traffic.unwantedBytes += payload.length
    this.#parts.publishing.flights.meet(message.space, channel, source, payload, deliveries)
  }

  refused(source: Source, line: string): void {
    const { control } = this.#host
    const isBeacon = source === this.#parts.liveness.source
    const isControl = control?.has(source) === true
    const passes = !isBeacon && isTransient(line)
    if (isControl) control.refused(line, passes, this.#node.command.node)
    else if (passes) this.#host.misplaced(source, line)
    if (passes) return
    this.#host.peerLog.write('upstreamRefusesSubscription', () => ({ reply: line }))
    if (!isBeacon && !isControl) this.#host.refused(source)
    if (!source.isNeeded) return
    if (isBeacon) this.#parts.liveness.isRejected = true
    this.#refusedSources.add(source)
    this.#node.rejections.add('subscribe', line)
  }

  /** A source is not refused any more, or nobody needs it. */
  #accepted(source: Source): void {
    if (!this.#refusedSources.delete(source) || this.#refusedSources.size > 0) return
    this.#node.rejections.delete('subscribe')
  }

  #ownCame(payload: ReadPayload): void {
    const { liveness, publishing, takeSignal } = this.#parts
    const text = payload.kept().toString('latin1')
    if (takeSignal(text) || !liveness.beaconCame(Number(text))) return
    this.#parts.lagLimit.endIfCaughtUp()
    publishing.flights.beaconCame(Number(text))
    this.#host.interest.betweenMessages(this.#node.subscriber)
  }
}
