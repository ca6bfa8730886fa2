import { compareToEdge, type Edge } from '../../shared/protocol/range-bound.ts'
import type { Recorded, Tail } from './tail.ts'

/** The arguments of XRANGE and XREVRANGE. Both ends are inclusive. */
export interface RangeQuery {
  readonly start: Edge
  readonly end: Edge
  /** `Infinity` for all. Nothing else shortens a reply, so a shorter one is the end of the range. */
  readonly count: number
  readonly isReversed: boolean
  /** Messages with a larger payload are left out, because the reader cannot receive them. */
  readonly maxMessageBytes: number
  /** The answer, set by a gateway's `want` if the range lies outside its cache. */
  fetched?: readonly Recorded[] | undefined
}

/** Collects the messages of one reply. */
export class RangeResult {
  readonly messages: Recorded[] = []
  payloadBytes = 0
  readonly #query: RangeQuery

  constructor(query: RangeQuery) {
    this.#query = query
  }

  get isFull(): boolean {
    return this.messages.length >= this.#query.count
  }

  add(message: Recorded): void {
    const { length } = message.payload
    if (this.isFull || length > this.#query.maxMessageBytes) return
    this.payloadBytes += length
    this.messages.push(message)
  }
}

/** The messages of a reply, in its order. Pass the query that `HistoryStore.want` got. */
export function readRange(tail: Tail, query: RangeQuery): readonly Recorded[] {
  return query.fetched ?? searchRange(tail, query).messages
}

/** The part of a range that a tail holds. */
export function searchRange(tail: Tail, query: RangeQuery): RangeResult {
  const { start, end, isReversed } = query
  const from = tail.search((message) => compareToEdge(message, start) >= 0)
  const to = tail.search((message) => compareToEdge(message, end) > 0)
  const result = new RangeResult(query)
  for (let step = 0; step < to - from && !result.isFull; step++) {
    result.add(tail.at(isReversed ? to - 1 - step : from + step) as Recorded)
  }
  return result
}
