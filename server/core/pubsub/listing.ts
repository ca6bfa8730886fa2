import type {
  HeldSpace,
  Space,
  Subscriber,
  SubscriptionEvent,
  SubscriptionListener,
} from './subscriber.ts'

/** What a listing reads of the registry. */
interface Index {
  listen(listener: SubscriptionListener): void
  channelCount(space: Exclude<HeldSpace, 'pattern'>): number
  channelNames(space: Exclude<HeldSpace, 'pattern'>): Iterable<string>
  countOf(space: HeldSpace, name: string): number
  subscribersOf(space: HeldSpace, name: string): Iterable<Subscriber>
  patterns(): Iterable<{ readonly name: string }>
}

/**
 * Subscriptions as PUBSUB, INFO and the metrics report them: a follower counts as a subscriber of its channel. Names are byte strings.
 */
export class SubscriptionListing {
  readonly #registry: Index
  readonly #followers = new Set<Subscriber>()
  /** Channels that have both a plain subscriber and a follower. */
  #mixedChannels = 0

  constructor(registry: Index) {
    this.#registry = registry
    registry.listen({
      joined: (event) => {
        if (event.count === 1 && this.#isMixed(event)) this.#mixedChannels++
        if (event.space === 'follow') this.#followers.add(event.subscriber)
      },
      left: (event) => {
        const { count, space, subscriber } = event
        if (count === 0 && this.#isMixed(event)) this.#mixedChannels--
        if (space === 'follow' && subscriber.subscriptions.names(space).size === 0) {
          this.#followers.delete(subscriber)
        }
      },
    })
  }

  /** Clients that follow at least one channel. */
  get followerCount(): number {
    return this.#followers.size
  }

  /** Channels with an exact subscriber or a follower. */
  channelCount(space: Exclude<Space, 'pattern'>): number {
    const plain = this.#registry.channelCount(space)
    if (space === 'shard') return plain
    return plain + this.#registry.channelCount('follow') - this.#mixedChannels
  }

  /** Their names, each once. */
  *channelNames(space: Exclude<Space, 'pattern'>): IterableIterator<string> {
    yield* this.#registry.channelNames(space)
    if (space === 'shard') return
    for (const name of this.#registry.channelNames('follow')) {
      if (this.#registry.countOf('channel', name) === 0) yield name
    }
  }

  /** Subscriptions of a name. A client that both subscribes and follows has two, and receives each message twice. */
  countOf(space: Space, name: string): number {
    const followers = space === 'channel' ? this.#registry.countOf('follow', name) : 0
    return this.#registry.countOf(space, name) + followers
  }

  /** The client of each subscription that {@link countOf} counts. */
  subscribersOf(space: Space, name: string): Subscriber[] {
    const followers = space === 'channel' ? this.#registry.subscribersOf('follow', name) : []
    return [...this.#registry.subscribersOf(space, name), ...followers]
  }

  patterns(): Iterable<{ readonly name: string }> {
    return this.#registry.patterns()
  }

  /** Reports whether the channel of an event is also held in the other way. */
  #isMixed({ space, name }: SubscriptionEvent): boolean {
    if (space === 'follow') return this.#registry.countOf('channel', name) > 0
    return space === 'channel' && this.#registry.countOf('follow', name) > 0
  }
}
