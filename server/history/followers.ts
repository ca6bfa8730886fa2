import type { Clock } from '../foundation/base/clock.ts'
import type { Scheduler } from '../foundation/base/scheduler.ts'
import type { HistoryRule } from '../foundation/config/history-rules.ts'
import type { Turn } from '../core/delivery/turn.ts'
import type { Registry } from '../core/pubsub/registry.ts'
import type { Subscriber } from '../core/pubsub/subscriber.ts'
import type { BlockedReads } from './blocked-reads.ts'
import type { Bursts } from './bursts.ts'
import { Feed, type FeedParts } from './feed.ts'
import { Follower, type FollowerCounters, type FollowerParts } from './follower.ts'
import type { FollowMode } from './frames.ts'
import { bookmarkAt, type Cursor } from './replay.ts'
import { SortedList } from '../foundation/base/sorted-list.ts'
import type { FollowExtent, HistoryStore, Start } from './store.ts'

/** One channel of an XSUBSCRIBE. */
export interface FollowRequest extends FollowMode {
  readonly channel: string
  readonly rule: HistoryRule
  readonly start: Start
  /** Starts over if the channel is followed already. */
  readonly replaces: boolean
}

interface FollowersParts {
  /** They are woken by the same events. */
  readonly blockedReads: BlockedReads
  readonly bursts: Bursts
  readonly clock: Clock
  readonly registry: Registry
  readonly scheduler: Scheduler
  readonly store: HistoryStore
  readonly turn: Turn
  /** Called for a follower of a channel that has lost its rule. */
  readonly unrecorded: (subscriber: Subscriber) => void
}

/**
 * All subscriptions made with XSUBSCRIBE. The registry holds them in its `follow` space, so that limits, revocations and disconnects treat
 * them like any other. This class delivers their messages.
 */
export class Followers {
  readonly counters: FollowerCounters = { behind: 0, replayedMessages: 0, gaps: 0 }
  readonly #registry: Registry
  readonly #feeds = new Map<string, Feed>()
  readonly #feedParts: FeedParts
  readonly #followerParts: FollowerParts

  constructor({
    blockedReads,
    bursts,
    clock,
    registry,
    scheduler,
    store,
    turn,
    unrecorded,
  }: FollowersParts) {
    this.#registry = registry
    const holding = new SortedList<Feed>((a, b) => a.heldNumber - b.heldNumber)
    this.#followerParts = {
      bursts,
      store,
      scheduler,
      holding,
      counters: this.counters,
      options: registry.options,
    }
    this.#feedParts = {
      clock,
      holding,
      options: registry.options,
      turn,
      exceptional: (subscriber, feed, position, bytes) =>
        followerOf(subscriber)?.exceptional(feed, position, bytes),
    }
    store.listen({
      recorded: (channel, message) => {
        blockedReads.wake(channel)
        const feed = this.#feeds.get(channel)
        feed?.deliver(message)
        return feed?.followerCount ?? 0
      },
      skipped: (channel, position) => {
        blockedReads.wake(channel)
        this.#feeds.get(channel)?.skip(position)
      },
      removed: (channel, removal) => this.#feeds.get(channel)?.withdraw(removal),
      interrupted: () => {
        for (const feed of this.#feeds.values()) {
          for (const subscriber of this.#followersOf(feed)) followerOf(subscriber)?.fallBehind()
          feed.reset()
        }
      },
      paused: () => {
        blockedReads.wakeAll()
        const subscribers = new Set<Subscriber>()
        for (const feed of this.#feeds.values()) {
          for (const subscriber of this.#followersOf(feed)) subscribers.add(subscriber)
        }
        scheduler.forEach(subscribers, (subscriber) => followerOf(subscriber)?.reportPause())
      },
      resumed: () => {
        blockedReads.wakeAll()
        for (const feed of this.#feeds.values()) {
          const rule = store.rules.match(feed.channel)
          const losesSenders = feed.rule.hasSender && rule?.hasSender === false
          feed.rule = rule ?? feed.rule
          for (const subscriber of [...this.#followersOf(feed)]) {
            if (losesSenders) followerOf(subscriber)?.reportNoSenders(feed.channel)
            if (rule) followerOf(subscriber)?.drained()
            else unrecorded(subscriber)
          }
        }
      },
      unsent: (channel) => this.#unsent(channel),
    })
    registry.listen({
      joined: () => {},
      left: ({ space, name, subscriber }) => {
        if (space === 'follow') this.#remove(subscriber, name)
      },
    })
  }

  /** Channels that have a follower. */
  get channelCount(): number {
    return this.#feeds.size
  }

  /** Sends a gap to some followers of a channel, for a message that was never published. */
  reportGap(channel: string, isMeant: (subscriber: Subscriber) => boolean): void {
    for (const subscriber of this.#registry.subscribersOf('follow', channel))
      if (isMeant(subscriber)) followerOf(subscriber)?.reportGap(channel)
  }

  /**
   * Subscribes. A channel that is followed already stays as it is, unless the request replaces it. Nothing is sent before {@link catchUp}.
   *
   * @param owner The user whose permissions allowed it.
   */
  add(subscriber: Subscriber, request: FollowRequest, owner: string): void {
    const { channel, rule, start, isLatest, hasTime, replaces } = request
    const isNew = this.#registry.subscribe('follow', subscriber, channel, owner)
    if (!isNew && !replaces) return
    const feed = this.#feeds.get(channel) ?? new Feed(channel, rule, this.#feedParts)
    if (isNew && feed.followerCount++ === 0) this.#feeds.set(channel, feed)
    const follower = followerOf(subscriber) ?? new Follower(subscriber, this.#followerParts)
    subscriber.output.pacer = follower
    follower.remove(feed)
    const { store } = this.#followerParts
    const { after, epoch, forgiven } = bookmarkAt(start, store.log.read(channel, feed.rule), store)
    follower.add({ feed, isLatest, hasTime, after, epoch, forgiven })
  }

  /** Called before an embedding application publishes to a channel. */
  expectBurst(channel: string): void {
    const feed = this.#feeds.get(channel)
    if (feed) this.#followerParts.bursts.expect(feed)
  }

  /** Starts the replay of the channels that were added. */
  catchUp(subscriber: Subscriber): void {
    followerOf(subscriber)?.catchUp()
  }

  /** Where a follower stands in a channel; undefined while it is live. */
  cursorBehind(subscriber: Subscriber, channel: string): Cursor | undefined {
    return followerOf(subscriber)?.cursorBehind(channel)
  }

  /** Reports whether a follower has a channel to catch up on. */
  isBehind(subscriber: Subscriber): boolean {
    return followerOf(subscriber)?.isBehind === true
  }

  *#unsent(channel: string): IterableIterator<FollowExtent> {
    for (const subscriber of this.#registry.subscribersOf('follow', channel)) {
      const cursor = this.cursorBehind(subscriber, channel)
      if (cursor === undefined) continue
      const { epoch, after, isLatest, forgiven } = cursor
      yield { start: { epoch, number: after }, isLatest, forgiven }
    }
  }

  #followersOf({ channel }: Feed): Iterable<Subscriber> {
    return this.#registry.subscribersOf('follow', channel)
  }

  #remove(subscriber: Subscriber, channel: string): void {
    const feed = this.#feeds.get(channel)
    if (feed === undefined) return
    followerOf(subscriber)?.remove(feed)
    if (--feed.followerCount > 0) return
    feed.reset()
    this.#feeds.delete(channel)
  }
}

function followerOf({ output: { pacer } }: Subscriber): Follower | undefined {
  return pacer instanceof Follower ? pacer : undefined
}
