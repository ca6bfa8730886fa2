import { comparePositions, type Position } from '../../shared/position.ts'
import { indexOfTime, type Bound } from '../../shared/range-bound.ts'
import { isJumpedOver } from './jumps.ts'
import type { FollowExtent, Numbering, Start } from './store.ts'
import type { Recorded, Tail } from './tail.ts'

/** What an entry counts against the size of a reply besides its payload, so that empty messages are bounded too. */
const ENTRY_BYTES = 128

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
  /** For all channels together. */
  readonly maxReplyBytes: number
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

/**
 * Reads the messages after each start, up to the count or the next gap.
 *
 * @returns The messages of each source, or the first gap. Undefined if they exceed `maxReplyBytes`.
 */
export function readStreams(
  sources: readonly ReadSource[],
  history: Numbering,
  { count, maxMessageBytes, maxReplyBytes }: ReadLimits,
): readonly (readonly Recorded[])[] | ReadGap | undefined {
  const streams: Recorded[][] = []
  let bytes = 0
  for (const { tail, start } of sources) {
    const index = firstIndexOf(tail, start, history)
    if (typeof index !== 'number') return { channel: tail.channel, position: index }
    const first = tail.at(index)
    if (first && first.payload.length > maxMessageBytes) {
      return { channel: tail.channel, position: first }
    }
    const messages: Recorded[] = []
    for (
      let next = first;
      next && messages.length < count;
      next = tail.at(index + messages.length)
    ) {
      // The next read reports the gap that follows.
      if (next.epoch !== first?.epoch || next.payload.length > maxMessageBytes) break
      bytes += ENTRY_BYTES + next.payload.length
      if (bytes > maxReplyBytes) return undefined
      messages.push(next)
    }
    streams.push(messages)
  }
  return streams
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
