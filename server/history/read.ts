import { comparePositions, type Position } from '../../shared/position.ts'
import { SortedList } from '../base/sorted-list.ts'
import { isJumpedOver } from './jumps.ts'
import { MAX_RANGE_BYTES } from './range.ts'
import type { FollowExtent, Numbering, Start } from './store.ts'
import type { Recorded, Tail } from './tail.ts'

/** What an entry counts against the size of a reply besides its payload, so that empty messages are bounded too. */
const ENTRY_BYTES = 64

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

/** Something after a channel's start is lost. Everything that is kept after the loss follows `position`. */
export interface ReadGap {
  readonly channel: string
  readonly position: Position
}

/** The unread part of a tail. */
interface Reading {
  readonly tail: Tail
  readonly serial: number
  readonly messages: Recorded[]
  index: number
  readonly end: number
}

/** What a gateway has to load for a start. To find the end of a gap, it needs everything that is kept after the start. */
export function extentOf(start: Start, head: Position): FollowExtent {
  if ('last' in start) return { start, isLatest: false }
  const isKnown = start.epoch === head.epoch && start.number <= head.number
  return { start: isKnown ? start : { last: Infinity }, isLatest: false, forgiven: Infinity }
}

/**
 * Reads the messages after each start. If the reply cannot hold all, the oldest come first, so that no channel starves.
 *
 * @returns The messages of each source, or the first gap.
 */
export function readStreams(
  sources: readonly ReadSource[],
  history: Numbering,
  { count, maxMessageBytes }: ReadLimits,
): readonly (readonly Recorded[])[] | ReadGap {
  const readings: Reading[] = []
  for (const [serial, { tail, start }] of sources.entries()) {
    const index = firstIndexOf(tail, start, history)
    if (typeof index !== 'number') return { channel: tail.channel, position: index }
    const first = tail.at(index)
    if (first && first.payload.length > maxMessageBytes) {
      return { channel: tail.channel, position: first }
    }
    // A reply ends with its epoch. The next read reports the gap that follows.
    const epochEnd = first ? tail.search(({ epoch }) => epoch > first.epoch) : index
    readings.push({ tail, serial, messages: [], index, end: Math.min(epochEnd, index + count) })
  }
  merge(readings, maxMessageBytes)
  return readings.map(({ messages }) => messages)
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

function merge(readings: readonly Reading[], maxMessageBytes: number): void {
  const nextOf = ({ tail, index }: Reading): Recorded => tail.at(index) as Recorded
  const order = new SortedList<Reading>(
    (a, b) => comparePositions(nextOf(a), nextOf(b)) || a.serial - b.serial,
  )
  for (const reading of readings) if (reading.index < reading.end) order.add(reading)
  let bytes = 0
  for (let reading = order.first; reading; reading = order.first) {
    const message = nextOf(reading)
    const { length } = message.payload
    order.delete(reading)
    if (length > maxMessageBytes) continue
    if (bytes > 0 && bytes + ENTRY_BYTES + length > MAX_RANGE_BYTES) return
    bytes += ENTRY_BYTES + length
    reading.messages.push(message)
    if (++reading.index < reading.end) order.add(reading)
  }
}
