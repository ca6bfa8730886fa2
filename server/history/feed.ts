import type { Position } from '../../shared/protocol/position.ts'
import type { Clock, Timer } from '../foundation/base/clock.ts'
import type { HistoryRule } from '../foundation/config/history-rules.ts'
import type { Payload, Segment } from '../core/delivery/segment.ts'
import type { MeteredKind, Turn } from '../core/delivery/turn.ts'
import { Entry, type DeliveryOptions } from '../core/pubsub/entry.ts'
import type { Encoding, Subscriber } from '../core/pubsub/subscriber.ts'
import type { MessageKind } from '../core/resp/push.ts'
import { messageFrame, type FollowMode } from './frames.ts'
import type { SortedList } from '../foundation/base/sorted-list.ts'
import type { Removal } from './store.ts'
import type { Recorded } from './tail.ts'

/** A follower's output is checked each time it joins a segment, so a small segment bounds what it can queue unchecked. */
export const LIVE_SEGMENT_BYTES = 65_536

export interface FeedParts {
  readonly clock: Clock
  readonly options: DeliveryOptions
  readonly turn: Turn
  /** The feeds that hold a message back, by {@link Feed.heldNumber}. */
  readonly holding: SortedList<Feed>
  /** Handles a live follower of a message that it may be unable to take: see `Follower.exceptional`. */
  readonly exceptional: (subscriber: Subscriber, feed: Feed, at: Position, bytes: number) => void
}

/** Live followers that share the encoded messages of a channel. */
class LiveEntry extends Entry {
  readonly mode: FollowMode
  #message: Recorded | undefined

  constructor(channel: string, { isLatest, hasTime }: FollowMode) {
    super(channel)
    this.mode = { isLatest, hasTime }
  }

  protected get kind(): MessageKind {
    return 'xmessage'
  }

  protected override get meteredKind(): MeteredKind {
    return this.mode.isLatest ? 'latest' : 'xmessage'
  }

  protected override get fullSegmentBytes(): number {
    return LIVE_SEGMENT_BYTES
  }

  send(message: Recorded, { options, turn }: FeedParts): void {
    this.#message = message
    const deliveries = this.deliver(this.name, sizeOf(message), options, turn)
    if (options.counters) options.counters.messagesDelivered += deliveries
    this.#message = undefined
  }

  protected override append(segment: Segment, encoding: Encoding): void {
    const frame = messageFrame(encoding, this.name, this.#message as Recorded, this.mode)
    segment.appendWhole(frame, undefined, LIVE_SEGMENT_BYTES)
  }
}

function sizeOf({ payload }: Recorded): Payload {
  return {
    length: payload.length,
    copy: (target, at) => void target.write(payload, at, 'latin1'),
    kept: () => Buffer.from(payload, 'latin1'),
  }
}

/** Delivers the new messages of one followed channel to its live followers, and conflates them for those that asked for `LATEST`. */
export class Feed {
  readonly channel: string
  /** Changes if the gateways agree on other rules. */
  rule: HistoryRule
  /** Live or behind. */
  followerCount = 0
  readonly #parts: FeedParts
  /** One for each mode that a follower has asked for. */
  readonly #entries: LiveEntry[] = []
  /** Runs during the `conflate` interval after a delivery. */
  #window: Timer | undefined
  /** The newest message of the current window, delivered at its end. */
  #held: Recorded | undefined
  /** `LATEST` followers that got the held message by replay. They join their entry once it is sent or replaced. */
  #ahead: Map<Subscriber, FollowMode> | undefined

  constructor(channel: string, rule: HistoryRule, parts: FeedParts) {
    this.channel = channel
    this.rule = rule
    this.#parts = parts
  }

  /** The number of the message that conflation holds back, or 0. */
  get heldNumber(): number {
    return this.#held?.number ?? 0
  }

  /** Makes a follower live. It must have everything up to the head. */
  join(subscriber: Subscriber, mode: FollowMode): void {
    if (mode.isLatest && this.#held) (this.#ahead ??= new Map()).set(subscriber, mode)
    else this.#entryOf(mode).add(subscriber)
  }

  leave(subscriber: Subscriber): void {
    for (const entry of this.#entries) entry.delete(subscriber)
    this.#ahead?.delete(subscriber)
  }

  /** The number up to which a live `LATEST` follower needs nothing more; `Infinity` if no message is held back for it. */
  completeTo(subscriber: Subscriber): number {
    return this.#held && !this.#ahead?.has(subscriber) ? this.#held.number - 1 : Infinity
  }

  deliver(message: Recorded): void {
    for (const entry of this.#entries) if (!entry.mode.isLatest) this.#send(entry, message)
    this.#hold(undefined)
    if (this.#window) this.#hold(message)
    else this.#sendLatest(message)
  }

  /** Reports a message that is too large for history to every live follower. */
  skip(position: Position): void {
    this.#sendHeld()
    for (const entry of this.#entries) this.#warn(entry, position, Infinity)
  }

  /** Drops the message that conflation holds back, if it was removed. As in a replay, XTRIM leaves a gap and XDEL does not. */
  withdraw(removal: Removal): void {
    const held = this.#held
    if (held === undefined) return
    if (removal === 'all') {
      for (const entry of this.#entries) if (entry.mode.isLatest) this.#warn(entry, held, Infinity)
    } else if (!removal.has(held.number)) return
    this.#hold(undefined)
  }

  /** Called when no follower is live any more. */
  reset(): void {
    this.#window?.cancel()
    if (this.#held) this.#parts.holding.delete(this)
    this.#window = this.#held = undefined
  }

  #entryOf(wanted: FollowMode): LiveEntry {
    const known = this.#entries.find(
      ({ mode }) => mode.isLatest === wanted.isLatest && mode.hasTime === wanted.hasTime,
    )
    const entry = known ?? new LiveEntry(this.channel, wanted)
    if (known === undefined) this.#entries.push(entry)
    return entry
  }

  #hold(message: Recorded | undefined): void {
    if (this.#held) this.#parts.holding.delete(this)
    this.#held = message
    if (message) this.#parts.holding.add(this)
    const ahead = this.#ahead
    this.#ahead = undefined
    for (const [subscriber, mode] of ahead ?? []) this.join(subscriber, mode)
  }

  #sendHeld(): void {
    if (this.#held) this.#sendLatest(this.#held)
    this.#hold(undefined)
  }

  #sendLatest(message: Recorded): void {
    if (!this.#entries.some(({ mode }) => mode.isLatest)) return
    // Before the delivery, so that the interval ends even if that throws.
    if (this.rule.conflateMs > 0) this.#openWindow()
    for (const entry of this.#entries) if (entry.mode.isLatest) this.#send(entry, message)
  }

  #openWindow(): void {
    this.#window?.cancel()
    this.#window = this.#parts.clock.after(this.rule.conflateMs, () => {
      this.#window = undefined
      this.#sendHeld()
    })
  }

  #send(entry: LiveEntry, message: Recorded): void {
    const { length } = message.payload
    if (length > this.#parts.options.maxMessageBytes) this.#warn(entry, message, length)
    entry.send(message, this.#parts)
  }

  #warn(entry: LiveEntry, position: Position, payloadBytes: number): void {
    for (const subscriber of entry.subscribers()) {
      this.#parts.exceptional(subscriber, this, position, payloadBytes)
    }
  }
}
