import type { Payload } from '../delivery/segment.ts'
import { ChannelEntry, ShardEntry, type DeliveryOptions, type Entry } from './entry.ts'
import { SubscriptionListing } from './listing.ts'
import { TrafficMeter } from './meter.ts'
import { PatternEntry, PatternIndex } from './pattern-index.ts'
import {
  HELD_SPACES,
  type HeldSpace,
  type LeaveCause,
  type Subscriber,
  type SubscriptionListener,
} from './subscriber.ts'
import type { Turn } from '../delivery/turn.ts'

/** The spaces for publishing. */
export type PublishSpace = 'channel' | 'shard'

/** The spaces whose names are channels. */
type ChannelSpace = Exclude<HeldSpace, 'pattern'>

/** Subscriptions of one subscriber that are ended in one go: a few milliseconds' work. */
const FORGOTTEN_AT_ONCE = 10_000

/** A published message. */
export interface Message {
  readonly space: PublishSpace
  /** The channel, as a byte string. */
  readonly key: string
  readonly payload: Payload
  /** The user name of the token session that publishes it, for history. */
  readonly sender?: string | undefined
}

/**
 * Limits a delivery to the subscribers of the channel itself, or to those of the patterns that a function accepts. An upstream sends a
 * message once for each of the gateway's subscriptions that it matches.
 */
export type Audience = 'exact' | ((pattern: string) => boolean)

/**
 * Index of subscriptions: forward indexes from name to subscribers, kept in step with each subscriber's own
 * {@link Subscriber.subscriptions}. Nothing is stored for subscribers that are gone.
 *
 * Global and shard channels are two tables under one implementation. Entries disappear with their last subscriber,
 * else abandoned names would pile up.
 */
export class Registry {
  readonly options: DeliveryOptions
  readonly #listeners: SubscriptionListener[] = []
  /** For introspection. It is the first listener, so that the others see it up to date. */
  readonly listing: SubscriptionListing = new SubscriptionListing(this)
  readonly #channels = new Map<string, Entry>()
  readonly #shards = new Map<string, Entry>()
  /** These only list their subscribers: history and presence deliver to them. */
  readonly #follows = new Map<string, Entry>()
  readonly #watches = new Map<string, Entry>()
  readonly #patterns: PatternIndex
  readonly #turn: Turn
  #subscribers = 0
  #meteredPatterns = 0

  /** @param turn Notes the segments that are opened, for the flusher to end. */
  constructor(options: DeliveryOptions, turn: Turn) {
    this.options = options
    this.#patterns = new PatternIndex(options)
    this.#turn = turn
  }

  /** Subscribers with at least one subscription: INFO's `pubsub_clients`. */
  get subscriberCount(): number {
    return this.#subscribers
  }

  /** Distinct patterns: PUBSUB NUMPAT. */
  get patternCount(): number {
    return this.#patterns.size
  }

  /** Distinct patterns that only metered subscribers hold. */
  get meteredPatternCount(): number {
    return this.#meteredPatterns
  }

  listen(listener: SubscriptionListener): void {
    this.#listeners.push(listener)
  }

  /** Counts messages by name in a new meter from now on. @param random 0 to 1. */
  startMeter(random: () => number): TrafficMeter {
    return (this.#turn.meter = new TrafficMeter(random))
  }

  stopMeter(): void {
    this.#turn.meter = undefined
  }

  /** Channels with at least one exact subscriber. */
  channelCount(space: ChannelSpace): number {
    return this.#table(space).size
  }

  /** Their names (byte strings), in the order in which they came. */
  channelNames(space: ChannelSpace): IterableIterator<string> {
    return this.#table(space).keys()
  }

  /** Subscribers of a name; for a pattern those of the pattern itself. */
  countOf(space: HeldSpace, name: string): number {
    return this.#known(space, name)?.size ?? 0
  }

  /** Subscriptions that match a global channel, by its name or by a pattern. */
  countReceivers(channel: string): number {
    const patterns = this.#patterns.size === 0 ? [] : this.#patterns.matching(channel)
    return patterns.reduce((sum, { size }) => sum + size, this.countOf('channel', channel))
  }

  /** The subscribers of a name; for a pattern those of the pattern itself. Subscribing meanwhile is not allowed. */
  subscribersOf(space: HeldSpace, name: string): Iterable<Subscriber> {
    return this.#known(space, name)?.subscribers() ?? []
  }

  /** The subscribers that a message to a channel or a shard channel would reach, each with the name of its subscription. */
  *receiversOf(channel: string): IterableIterator<[name: string, subscriber: Subscriber]> {
    const exact = [this.#channels.get(channel), this.#shards.get(channel)]
    for (const entry of [...exact, ...this.#patterns.matching(channel)]) {
      if (!entry) continue
      for (const subscriber of entry.subscribers())
        if (subscriber.overlay?.mayReceive(channel) !== false) yield [entry.name, subscriber]
    }
  }

  /** A pattern has exceeded the budget of a message, and matches nothing more. */
  isDropped(pattern: string): boolean {
    return this.#patterns.get(pattern)?.isDropped ?? false
  }

  /** The patterns with at least one subscriber, in the order in which they came. @param channel Only those that may match it, in any order. */
  patterns(channel?: string): IterableIterator<PatternEntry> {
    return channel === undefined ? this.#patterns.entries() : this.#patterns.candidates(channel)
  }

  /**
   * SUBSCRIBE, PSUBSCRIBE or SSUBSCRIBE of one name.
   *
   * @param name Byte string.
   * @param owner The user (byte string) whose permissions allowed it.
   * @returns False where the subscription was there already.
   */
  subscribe(space: HeldSpace, subscriber: Subscriber, name: string, owner: string): boolean {
    const before = subscriber.subscriptions.any
    const known = this.#known(space, name)
    // All subscribers of a name share its string.
    if (!subscriber.subscriptions.add(space, known?.name ?? name, owner)) return false
    if (!before) this.#subscribers++
    const entry = known ?? this.#create(space, name)
    if (entry instanceof PatternEntry) {
      if (known && entry.isMetered) this.#meteredPatterns--
      entry.add(subscriber)
      if (entry.isDropped && !entry.isMetered) this.#patterns.restore(entry)
      if (entry.isMetered) this.#meteredPatterns++
    } else {
      entry.add(subscriber)
    }
    for (const listener of this.#listeners) {
      listener.joined({ space, name: entry.name, subscriber, count: entry.size })
    }
    return true
  }

  /** The inverse of {@link subscribe}. @returns False where there was no such subscription. */
  unsubscribe(space: HeldSpace, subscriber: Subscriber, name: string): boolean {
    if (!subscriber.subscriptions.delete(space, name)) return false
    if (!subscriber.subscriptions.any) this.#subscribers--
    this.#leave(space, subscriber, name, 'unsubscribed')
    return true
  }

  /**
   * Ends subscriptions of a subscriber, oldest first, at the cost of those alone. Sends no notice.
   *
   * @param most Maximum number.
   */
  unsubscribeSome(subscriber: Subscriber, most: number): void {
    let left = most
    for (const space of HELD_SPACES) {
      for (const name of subscriber.subscriptions.names(space).keys()) {
        if (left-- <= 0) return
        this.unsubscribe(space, subscriber, name)
      }
    }
  }

  /**
   * Ends every subscription of a subscriber that is gone for good, or, if there are very many, a part of them. The rest counts
   * until it is ended, and receives nothing.
   *
   * @returns A function that ends the next part and reports whether more are left; undefined if all are ended.
   */
  forget(subscriber: Subscriber): (() => boolean) | undefined {
    if (!subscriber.subscriptions.any) return undefined
    this.#subscribers--
    const { subscriptions } = subscriber
    if (subscriptions.total > FORGOTTEN_AT_ONCE) return this.#forgetInParts(subscriber)
    for (const space of HELD_SPACES) {
      for (const name of subscriptions.take(space))
        this.#leave(space, subscriber, name, 'disconnected')
    }
    return undefined
  }

  #forgetInParts(subscriber: Subscriber): (() => boolean) | undefined {
    const { subscriptions } = subscriber
    const held = HELD_SPACES.map((space) => ({
      space,
      names: subscriptions.take(space)[Symbol.iterator](),
    }))
    let at = 0
    const leaveSome = (): boolean => {
      for (let count = 0; count < FORGOTTEN_AT_ONCE; count++) {
        const current = held[at]
        if (!current) return false
        const next = current.names.next()
        if (next.done === true) at++
        else this.#leave(current.space, subscriber, next.value, 'disconnected')
      }
      return true
    }
    return leaveSome() ? leaveSome : undefined
  }

  /**
   * Runs a change of a subscriber's protocol or deny overlay, and moves its subscriptions to the groups that follow from it.
   * Messages delivered before stay as they were encoded.
   */
  regroup(subscriber: Subscriber, change: () => void): void {
    if (!subscriber.subscriptions.any) {
      change()
      return
    }
    const entries: Entry[] = []
    for (const space of HELD_SPACES) {
      for (const name of subscriber.subscriptions.names(space).keys()) {
        entries.push(this.#known(space, name) as Entry)
      }
    }
    for (const entry of entries) {
      entry.delete(subscriber)
      // Its output may end in a share that would go on growing with messages for the others.
      entry.closeSegments()
    }
    change()
    for (const entry of entries) entry.add(subscriber)
  }

  /**
   * Delivers a message to the current subscribers, at most once. The payload is only read if there are any.
   *
   * @returns Deliveries: exact subscribers, and for global channels one for each pattern of each subscriber.
   */
  deliver({ space, key, payload }: Message, audience?: Audience): number {
    const { options } = this
    const exact = typeof audience === 'function' ? undefined : this.#table(space).get(key)
    let deliveries = exact ? exact.deliver(key, payload, options, this.#turn) : 0
    if (audience !== 'exact' && space === 'channel' && this.#patterns.size > 0) {
      for (const entry of this.#patterns.matching(key)) {
        if (audience?.(entry.name) === false) continue
        deliveries += entry.deliver(key, payload, options, this.#turn)
      }
    }
    if (options.counters) options.counters.messagesDelivered += deliveries
    return deliveries
  }

  #table(space: ChannelSpace): Map<string, Entry> {
    if (space === 'channel') return this.#channels
    if (space === 'shard') return this.#shards
    return space === 'follow' ? this.#follows : this.#watches
  }

  #known(space: HeldSpace, name: string): Entry | undefined {
    return space === 'pattern' ? this.#patterns.get(name) : this.#table(space).get(name)
  }

  #create(space: HeldSpace, name: string): Entry {
    if (space === 'pattern') return this.#patterns.add(name)
    const entry = space === 'shard' ? new ShardEntry(name) : new ChannelEntry(name)
    this.#table(space).set(name, entry)
    return entry
  }

  #leave(space: HeldSpace, subscriber: Subscriber, name: string, cause: LeaveCause): void {
    const entry = this.#known(space, name) as Entry
    if (entry instanceof PatternEntry) {
      if (entry.isMetered) this.#meteredPatterns--
      entry.delete(subscriber)
      if (entry.size === 0) this.#patterns.delete(entry)
      else if (entry.isMetered) this.#meteredPatterns++
    } else {
      entry.delete(subscriber)
      if (entry.size === 0 && space !== 'pattern') this.#table(space).delete(name)
    }
    for (const listener of this.#listeners) {
      listener.left({ space, name, subscriber, count: entry.size }, cause)
    }
  }
}
