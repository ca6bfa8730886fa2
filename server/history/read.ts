import { comparePositions, type Position } from '../../shared/protocol/position.ts'
import { indexOfTime, type Bound } from '../../shared/protocol/range-bound.ts'
import { ENTRY_BYTES } from '../../shared/protocol/resp/reply-size.ts'
import { SortedList } from '../foundation/base/sorted-list.ts'
import { isJumpedOver } from './jumps.ts'
import type { FollowExtent, Numbering, Start } from './store.ts'
import type { Recorded, Tail } from './tail.ts'

/** An id of XREAD with the number 0 or none, which may be a Unix time in milliseconds. */
export interface TimeStart extends Bound {
  /** It has no number, unlike every position that a server issues. */
  readonly isBare: boolean
}

/** One channel of an XREAD. */
export interface ReadSource {
  readonly tail: Tail
  readonly start: Start
}

export interface ReadLimits {
  /** For each channel. */
  readonly count: number
  /** A larger message is a gap, because the reader cannot receive it. */
  readonly maxMessageBytes: number
}

/** One channel's part of a reply. It grows up to the count or the next gap, which the next read reports. */
export class Stream {
  readonly channel: string
  readonly messages: Recorded[] = []
  /** The message that {@link take} would add. */
  next: Recorded | undefined
  readonly #tail: Tail
  readonly #first: number
  readonly #limits: ReadLimits

  constructor(tail: Tail, first: number, limits: ReadLimits) {
    this.channel = tail.channel
    this.next = tail.at(first)
    this.#tail = tail
    this.#first = first
    this.#limits = limits
  }

  take(): void {
    const { count, maxMessageBytes } = this.#limits
    const taken = this.next as Recorded
    const length = this.messages.push(taken)
    const next = length < count ? this.#tail.at(this.#first + length) : undefined
    this.next =
      next?.epoch === taken.epoch && next.payload.length <= maxMessageBytes ? next : undefined
  }
}

/** Something after a channel's start is lost. Everything that is kept after the loss follows `position`. */
export interface ReadGap {
  readonly channel: string
  readonly position: Position
}

/** What a gateway has to load for a start. To find the end of a gap, it needs everything that is kept after the start. */
export function extentOf(start: Start, head: Position): FollowExtent {
  if ('last' in start) return { start, isLatest: false }
  const isKnown = start.epoch === head.epoch && start.number <= head.number
  return { start: isKnown ? start : { last: Infinity }, isLatest: false, forgiven: Infinity }
}

/** Turns a time into the kept messages after it. `<ms>-0` stays a position if an epoch may have begun then, so that its gap is reported. */
export function resolveTime(
  start: Start | TimeStart,
  tail: Tail,
  head: Position,
  nowMs: number,
): Start {
  if (!('isBare' in start)) return start
  const index = indexOfTime(start, head, tail)
  if (index === undefined) return start
  const next = tail.at(index) ?? { epoch: head.epoch, timeMs: nowMs }
  const isWithinEpoch = next.epoch < start.epoch && start.epoch <= next.timeMs
  return start.isBare || isWithinEpoch ? { last: tail.length - index } : start
}

/** @returns An empty stream for each source, or the first gap. */
export function openStreams(
  sources: readonly ReadSource[],
  history: Numbering,
  limits: ReadLimits,
): readonly Stream[] | ReadGap {
  const streams: Stream[] = []
  for (const { tail, start } of sources) {
    const index = firstIndexOf(tail, start, history)
    if (typeof index !== 'number') return { channel: tail.channel, position: index }
    const first = tail.at(index)
    if (first && first.payload.length > limits.maxMessageBytes) {
      return { channel: tail.channel, position: first }
    }
    streams.push(new Stream(tail, index, limits))
  }
  return streams
}

/** What a message counts against the size of a reply. */
export function replyBytesOf({ payload }: Recorded): number {
  return ENTRY_BYTES + payload.length
}

/** Takes all messages, unless they exceed `maxBytes`. @returns Their size, or a size above the limit. */
export function takeAll(streams: readonly Stream[], maxBytes: number): number {
  let bytes = 0
  for (const stream of streams) {
    for (; stream.next && bytes <= maxBytes; stream.take()) bytes += replyBytesOf(stream.next)
  }
  return bytes
}

/** Takes the oldest messages of all streams. The first may exceed `maxBytes`. @returns Their size. */
export function takePage(streams: readonly Stream[], count: number, maxBytes: number): number {
  const nextOf = (at: number): Recorded => streams[at]?.next as Recorded
  const order = new SortedList<number>((a, b) => comparePositions(nextOf(a), nextOf(b)) || a - b)
  for (const [at, { next }] of streams.entries()) if (next) order.add(at)
  let bytes = 0
  for (let taken = 0; taken < count && order.first !== undefined; taken++) {
    const at = order.first
    const size = replyBytesOf(nextOf(at))
    if (taken > 0 && bytes + size > maxBytes) break
    bytes += size
    order.delete(at)
    const stream = streams[at] as Stream
    stream.take()
    if (stream.next) order.add(at)
  }
  return bytes
}

/** @returns The index of the first message after a start, or the position at which its gap ends. */
function firstIndexOf(tail: Tail, start: Start, { head, log }: Numbering): number | Position {
  if ('last' in start) return Math.max(0, tail.length - start.last)
  const isIssued = comparePositions(start, head) <= 0
  // Numbers continue across epochs, and a follower's resume position has the current epoch even among older messages.
  const isCurrent = start.epoch === head.epoch
  const isAfter = (message: Position): boolean =>
    isCurrent ? message.number > start.number : comparePositions(message, start) > 0
  const after = isIssued ? tail.search(isAfter) : 0
  const isUnbroken = isCurrent || (tail.at(after) ?? head).epoch === start.epoch
  const isLost = tail.floor > start.number || isJumpedOver(log.jumps, start.number)
  if (isIssued && isUnbroken && !isLost) return after
  const aboveFloor = tail.search(({ number }) => number > tail.floor)
  const next = tail.at(Math.max(after, aboveFloor))
  return next ? { epoch: next.epoch, number: next.number - 1 } : head
}
