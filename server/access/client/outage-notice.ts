import type { PausedScope } from '../../../shared/protocol/outage-pushes.ts'
import type { ErrorCause } from '../../../shared/protocol/error-cause.ts'
import { formatPosition } from '../../../shared/protocol/position.ts'
import type { Clock, Timer } from '../../foundation/base/clock.ts'
import type { Scheduler } from '../../foundation/base/scheduler.ts'
import type { Broker, Interruption } from '../../fleet/broker/broker.ts'
import type { BrokerStatus } from '../../fleet/broker/status.ts'
import type { Control } from '../../fleet/control/control.ts'
import type { LocalNode } from '../../fleet/control/local-node.ts'
import { latestOutage } from '../../history/outage.ts'
import type { HistoryStore } from '../../history/store.ts'
import type { Registry } from '../../core/pubsub/registry.ts'
import type { Subscriber } from '../../core/pubsub/subscriber.ts'
import { encodePush } from '../../core/resp/push.ts'
import { Client } from './client.ts'
import type { ClientTable } from './clients.ts'
import { LossBackoff } from './loss-backoff.ts'

const CHECK_MS = 250
/** A shorter problem is no outage: a publisher's retries cover it. */
const MIN_OUTAGE_MS = 1_000
/** The parts of a gateway recover one by one. A pause waits this long for the end of its outage, so that pages reload once. */
const RECOVERY_MS = 5_000
/** By then, a heartbeat has taken an outage to the peers. */
const SHARING_MS = 5_000

/** The reason for a pause: all subscriptions of a kind are affected, or some plain ones. */
type Cause = PausedScope | Interruption

interface Outbox {
  /** Committed changes may be waiting in the database, for any channel. */
  readonly isLate: boolean
}

interface OutageParts {
  readonly broker: Pick<Broker, 'interruptions'>
  readonly brokerStatus: Pick<BrokerStatus, 'problems' | 'figures'>
  readonly clients: ClientTable
  readonly control: Pick<Control, 'refusal' | 'nodes' | 'lostPublisherMs'>
  readonly history: Pick<
    HistoryStore,
    'head' | 'isInterrupted' | 'isBlocked' | 'outage' | 'shared' | 'hasStarted'
  >
  readonly node: Pick<LocalNode, 'outageMs'>
  readonly presence: { readonly store: { readonly problems: readonly string[] } }
  readonly registry: Registry
  readonly scheduler: Scheduler
  readonly sharedClock: Clock
}

/**
 * Keeps the status of browsers' subscriptions true. The push `paused` lists those that get no messages now, and `outage` reports the end of
 * the last time in which publishes could fail.
 */
export class OutageNotices {
  readonly #parts: OutageParts
  /** The causes that clients are notified of, with the monotonic time at which each last held. */
  readonly #causes = new Map<Cause, number>()
  /** The causes at the last check. One that does not last until the next would only make the status flicker. */
  #suspected = new Set<Cause>()
  #scopesOfAll: PausedScope[] = []
  readonly #scopesOf = new Map<Subscriber, PausedScope[]>()
  readonly #sentScopes = new WeakMap<Client, string>()
  readonly #sentEndMs = new WeakMap<Client, number>()
  readonly #losses = new LossBackoff()
  #announcedEndMs: number | undefined
  #failingSinceMs: number | undefined
  /** When a publish of the embedding application last failed, by the shared clock. */
  #failedMs = 0
  /** When it last reported such a loss, or that of a peer. */
  #reportedMs = -Infinity
  #hasServed = false
  #outbox: Outbox | undefined
  #timer: Timer | undefined

  constructor(parts: OutageParts) {
    this.#parts = parts
    parts.registry.listen({
      joined: ({ subscriber }) => {
        if (!isPage(subscriber)) return
        this.#sendPaused(subscriber)
        // A page that gets a gap needs it too, to check its token.
        this.sendOutage(subscriber)
      },
      left: () => {},
    })
  }

  /** @param outbox Without an upstream, only an outbox can cause a pause or an outage. */
  start(outbox?: Outbox): void {
    const { brokerStatus, sharedClock } = this.#parts
    this.#outbox = outbox
    if (brokerStatus.figures || outbox)
      this.#timer = sharedClock.every(CHECK_MS, () => this.#check())
  }

  stop(): void {
    this.#timer?.cancel()
  }

  /** Takes the error of an embedding application's publish. Nothing repeats that call, so even a short problem is an outage. */
  publishFailed({ retry, causeCode }: ErrorCause): void {
    if (retry || causeCode === 'UNKNOWN') this.noteLoss()
  }

  /** The application may have stored a change that was not published. */
  noteLoss(): void {
    this.#failedMs = this.#parts.sharedClock.wallMs()
  }

  /** It knows of a loss that its peers may never report, should it stop now. */
  get holdsLoss(): boolean {
    const { history, sharedClock } = this.#parts
    const isShared = sharedClock.wallMs() > this.#reportedMs + SHARING_MS
    return !isShared || this.#lostMs > (history.outage?.endMs ?? 0)
  }

  get #lostMs(): number {
    return Math.ceil(Math.max(this.#failedMs, this.#parts.control.lostPublisherMs ?? 0))
  }

  #check(): void {
    const { clients, history, scheduler, sharedClock } = this.#parts
    const nowMs = sharedClock.monotonicMs()
    this.#checkPublishing(nowMs)
    if (!history.shared) this.#shareOutage()
    this.#checkLosses()
    const hasOtherCauses = this.#checkCauses(nowMs)
    const hasOtherOutage = history.outage?.endMs !== this.#announcedEndMs
    this.#announcedEndMs = history.outage?.endMs
    if (hasOtherCauses) this.#assignScopes()
    else if (!hasOtherOutage) return
    scheduler.forEach(clients.all(), (client) => {
      const isListening =
        isPage(client) && (client.subscriptions.any || this.#sentScopes.has(client))
      if (hasOtherOutage && (isListening || client.followsRechecks)) this.sendOutage(client)
      if (isListening) this.#sendPaused(client)
    })
  }

  #checkPublishing(nowMs: number): void {
    const { brokerStatus, history, sharedClock } = this.#parts
    const isConnected = brokerStatus.problems.length === 0
    // A gateway that is starting gets no publishes yet.
    this.#hasServed ||= isConnected
    if (history.isBlocked || (this.#hasServed && !isConnected)) {
      this.#failingSinceMs ??= nowMs
      return
    }
    if (nowMs - (this.#failingSinceMs ?? nowMs) >= MIN_OUTAGE_MS)
      history.outage = { endMs: Math.floor(sharedClock.wallMs()), head: history.head }
    this.#failingSinceMs = undefined
  }

  /** Without history rules, gateways learn of each other's outages from the registry. */
  #shareOutage(): void {
    const { control, history, node } = this.#parts
    const others = control.nodes.map(({ outageMs }) =>
      outageMs ? { endMs: outageMs, head: history.head } : undefined,
    )
    history.outage = latestOutage([history.outage, ...others])
    node.outageMs = history.outage?.endMs
  }

  /** Reports an outage for a change that an application may have stored and not published, unless a later outage covers it. */
  #checkLosses(): void {
    const { brokerStatus, history, sharedClock } = this.#parts
    // Until then, it does not know the outages that its peers have reported.
    if (brokerStatus.problems.length > 0 || history.hasStarted === false) return
    const nowMs = Math.floor(sharedClock.wallMs())
    if (!this.#losses.isDue(this.#lostMs, history.outage?.endMs ?? 0, nowMs)) return
    history.outage = { endMs: nowMs, head: history.head }
    this.#reportedMs = nowMs
  }

  /** @returns True if a pause begins or ends. */
  #checkCauses(nowMs: number): boolean {
    const current = new Set(this.#currentCauses())
    let isChanged = false
    for (const cause of current) {
      if (!this.#causes.has(cause) && !this.#suspected.has(cause)) continue
      isChanged ||= !this.#causes.has(cause)
      this.#causes.set(cause, nowMs)
    }
    this.#suspected = current
    const lingerMs = this.#failingSinceMs === undefined ? 0 : RECOVERY_MS
    for (const [cause, heldMs] of this.#causes)
      if (nowMs - heldMs > lingerMs) isChanged = this.#causes.delete(cause)
    return isChanged
  }

  *#currentCauses(): Iterable<Cause> {
    const { broker, control, history, presence } = this.#parts
    // The start is no pause: the first subscribers would be notified of it although it is over.
    if (control.refusal !== undefined && this.#hasServed) yield 'plain'
    if (history.isInterrupted) yield 'history'
    if (presence.store.problems.length > 0 && this.#hasServed) yield 'presence'
    if (this.#outbox?.isLate) yield* ['plain', 'history'] as const
    yield* broker.interruptions
  }

  #assignScopes(): void {
    this.#scopesOfAll = []
    this.#scopesOf.clear()
    for (const cause of this.#causes.keys()) {
      if (typeof cause === 'string') {
        this.#scopesOfAll.push(cause)
        continue
      }
      const scope: PausedScope = cause.name === undefined ? 'plain' : `plain:${cause.name}`
      for (const holder of cause.holders)
        this.#scopesOf.set(holder, [...(this.#scopesOf.get(holder) ?? []), scope])
    }
  }

  #sendPaused(client: Client): void {
    const sent = this.#sentScopes.get(client) ?? ''
    if (sent === '' && this.#causes.size === 0) return
    const scopes = [...new Set([...this.#scopesOfAll, ...(this.#scopesOf.get(client) ?? [])])]
    const text = scopes.sort().join()
    if (text === sent) return
    this.#sentScopes.set(client, text)
    client.output.push(encodePush(3, ['paused', ...scopes]))
  }

  /** Reports the last outage once. Also a page whose channels are all denied needs it: the lost recheck may have granted one. */
  sendOutage(client: Client): void {
    const { outage } = this.#parts.history
    if (outage === undefined || outage.endMs === this.#sentEndMs.get(client)) return
    const { endMs, head } = outage
    this.#sentEndMs.set(client, endMs)
    const agoMs = Math.max(0, Math.floor(this.#parts.sharedClock.wallMs() - endMs))
    client.output.push(encodePush(3, ['outage', formatPosition(head), endMs, agoMs]))
  }
}

/** Redis clients know no such pushes. */
export function isPage(subscriber: Subscriber): subscriber is Client {
  return subscriber instanceof Client && subscriber.isWeb
}
