import type { Position } from '../../../shared/protocol/position.ts'
import { compareToEdge, type Edge } from '../../../shared/protocol/range-bound.ts'
import { RangeResult, searchRange, type RangeQuery } from '../range.ts'
import type { Extent, FollowExtent, Removal } from '../store.ts'
import type { Recorded, Tail } from '../tail.ts'

const LAST = Number.MAX_SAFE_INTEGER
const LAST_POSITION: Position = { epoch: LAST, number: LAST }

/** The most that one command reads for itself. */
const MAX_UNSHARED_MESSAGES = 1_000
const MAX_UNSHARED_BYTES = 1_048_576

/** The newest messages of a channel, as far as a gateway has cached them. */
export interface Suffix {
  readonly tail: Tail
  /** The tail has every kept message after this position. The number is 0 if it has them all. */
  readonly completeAfter: Position
  /** The upstream's floor at the last read. The tail's own floor also covers what is not cached. */
  readonly floor: number
}

/** A read of consecutive messages. Both ends are inclusive. */
export interface PageQuery {
  readonly start: Edge
  readonly end: Edge
  readonly count: number
  /** Takes the newest messages between the ends, instead of the oldest. */
  readonly isReversed: boolean
  /** No message is wanted if the channel's floor is higher. */
  readonly maxFloor: number
}

/** The answer to a {@link PageQuery}. */
export interface Page {
  /** Oldest first. */
  readonly messages: readonly Recorded[]
  readonly floor: number
  /** The kept message directly before the page. The number is 0 if there is none. */
  readonly older: Position
  /** The number of the message directly after the page, or 0. */
  readonly newerNumber: number
  /** No more messages lie between the ends of the query. */
  readonly isLast: boolean
}

/** Turns an {@link Extent} into reads. A suffix is undefined until the channel has been read. */
export interface Demand {
  /** Orders the demands of a channel: once the deepest is met, the others usually are. */
  depth(head: Position): number
  isMet(suffix: Suffix | undefined, head: Position): boolean
  /** Reports whether its next page will adjoin the suffix, and so be cached for others. */
  extends(suffix: Suffix): boolean
  next(suffix: Suffix | undefined, head: Position): PageQuery
  take?(page: Page): void
  /** Reports whether it has its own copy of a removed message. */
  holds?(removal: Removal): boolean
}

/** Creates the demand of one extent. It is valid until the cache is reset. */
export function demandOf(extent: Extent): Demand {
  return 'isReversed' in extent ? new RangeDemand(extent) : new FollowDemand(extent)
}

/** A follower replays from the cache, so the suffix grows backward until it reaches the follower's start. */
class FollowDemand implements Demand {
  /** Undefined if it starts with the last so many messages. */
  readonly #after: Position | undefined
  readonly #count: number
  readonly #maxFloor: number

  constructor({ start, isLatest, forgiven = 0 }: FollowExtent) {
    if ('last' in start) this.#count = Math.min(start.last, isLatest ? 1 : LAST)
    else this.#count = isLatest ? 1 : LAST
    this.#after = 'last' in start || isLatest ? undefined : start
    this.#maxFloor = this.#after ? Math.min(Math.max(this.#after.number, forgiven), LAST) : LAST
  }

  depth(head: Position): number {
    return this.#after ? head.number - this.#after.number : this.#count
  }

  isMet(suffix: Suffix | undefined, head: Position): boolean {
    if (suffix === undefined) return false
    return (
      suffix.completeAfter.number <= (this.#after?.number ?? 0) ||
      suffix.tail.length >= this.#countIn(head) ||
      suffix.floor > this.#maxFloor
    )
  }

  extends(): boolean {
    return true
  }

  next(suffix: Suffix | undefined, head: Position): PageQuery {
    return {
      start: { number: (this.#after?.number ?? 0) + 1 },
      end: suffix?.completeAfter ?? LAST_POSITION,
      count: this.#countIn(head) - (suffix?.tail.length ?? 0),
      isReversed: true,
      maxFloor: this.#maxFloor,
    }
  }

  /** A position of another epoch is a gap, which replays nothing. */
  #countIn(head: Position): number {
    return this.#after && this.#after.epoch !== head.epoch ? 0 : this.#count
  }
}

/**
 * A range is served from the suffix if it lies within it. Otherwise it is read by itself, however old it is. If it turns out to be
 * large, the suffix grows to cover it instead, so that its readers share one copy.
 */
class RangeDemand implements Demand {
  readonly #query: RangeQuery
  #result: RangeResult
  #isLarge = false
  /** The part of the range that is still unread. */
  #rest: Pick<RangeQuery, 'start' | 'end'>

  constructor(query: RangeQuery) {
    query.fetched = undefined
    this.#query = this.#rest = query
    this.#result = new RangeResult(query)
  }

  depth(): number {
    return Math.min(this.#query.count, LAST)
  }

  isMet(suffix: Suffix | undefined): boolean {
    const query = this.#query
    if (query.fetched) return true
    if (suffix === undefined) return false
    const { tail, completeAfter } = suffix
    if (completeAfter.number === 0 || compareToEdge(completeAfter, query.start) < 0) return true
    return query.isReversed && searchRange(tail, query).isFull
  }

  extends({ completeAfter }: Suffix): boolean {
    if (this.#isLarge) return true
    return this.#query.isReversed && compareToEdge(completeAfter, this.#rest.end) <= 0
  }

  next(suffix: Suffix | undefined): PageQuery {
    if (this.#isLarge) {
      const end = suffix?.completeAfter ?? LAST_POSITION
      return { start: this.#query.start, end, count: LAST, isReversed: true, maxFloor: LAST }
    }
    const { isReversed } = this.#query
    const count = Math.min(this.#query.count, LAST)
    const { start, end } = this.#rest
    return { start, end, count: count - this.#result.messages.length, isReversed, maxFloor: LAST }
  }

  holds(removal: Removal): boolean {
    if (this.#isLarge) return false
    return this.#result.messages.some(({ number }) => removal === 'all' || removal.has(number))
  }

  take({ messages, older, isLast }: Page): void {
    if (this.#isLarge) return
    const query = this.#query
    const { isReversed } = query
    // The earlier pages have been removed upstream, and messages after them may be gone too.
    if (!isReversed && older.number === 0) this.#result = new RangeResult(query)
    const inOrder = isReversed ? messages.toReversed() : messages
    for (const message of inOrder) this.#result.add(message)
    const reached = inOrder.at(-1)
    if (isLast || this.#result.isFull || reached === undefined) {
      query.fetched = this.#result.messages
      return
    }
    const { messages: read, payloadBytes } = this.#result
    this.#isLarge = read.length >= MAX_UNSHARED_MESSAGES || payloadBytes > MAX_UNSHARED_BYTES
    const { epoch, number } = reached
    this.#rest = isReversed
      ? { start: query.start, end: { epoch, number: number - 1 } }
      : { start: { epoch, number: number + 1 }, end: query.end }
  }
}
