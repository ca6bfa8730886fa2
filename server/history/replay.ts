import { comparePositions, type Position } from '../../shared/protocol/position.ts'
import { Segment } from '../core/delivery/segment.ts'
import type { Subscriber } from '../core/pubsub/subscriber.ts'
import type { Feed } from './feed.ts'
import { gapFrame, messageFrame, type FollowMode } from './frames.ts'
import { SortedList } from '../foundation/base/sorted-list.ts'
import { isJumpedOver } from './jumps.ts'
import type { HistoryStore, Numbering, Start } from './store.ts'
import type { Tail } from './tail.ts'

/** Bytes of one step of a replay. A larger message is sent alone. */
export const REPLAY_BYTES = 262_144

/** Where a reader stands in one channel. */
export interface Bookmark {
  /** The client has, or does not want, everything up to this number. */
  after: number
  /** The epoch that `after` belongs to. Any other than the current one is a gap. */
  epoch: number
  /** Messages up to this number were gone before it asked for "what is kept", so they are no gap. */
  forgiven: number
}

/** One followed channel of one client. Its bookmark is only current while it is behind. */
export interface Cursor extends Bookmark, FollowMode {
  readonly feed: Feed
}

export function bookmarkAt(start: Start, tail: Tail, { head, log }: Numbering): Bookmark {
  if ('epoch' in start) {
    const isUnknown = start.number > head.number || isJumpedOver(log.jumps, start.number)
    const epoch = start.epoch === head.epoch && isUnknown ? NaN : start.epoch
    return { after: start.number, epoch, forgiven: 0 }
  }
  const first = tail.at(Math.max(0, tail.length - start.last))
  const after = first === undefined ? head.number : first.number - 1
  return { after, epoch: head.epoch, forgiven: tail.floor }
}

/** Reports whether a message after the cursor may be missing from the tail. */
export function hasGap(cursor: Bookmark, tail: Tail, head: Position): boolean {
  return cursor.epoch !== head.epoch || tail.floor > Math.max(cursor.after, cursor.forgiven)
}

/** A cursor in the order of a replay. */
interface Source {
  readonly cursor: Cursor
  /** Orders sources with the same number. */
  readonly serial: number
  /** Its next message, kept or lost, has at least this number. 0 until the cursor has been checked for a gap. */
  number: number
}

/** The channels on which a follower is behind. Their order outlives a step, so that a step visits only those that it sends from. */
export class Backlog {
  readonly order = new SortedList<Source>((a, b) => a.number - b.number || a.serial - b.serial)
  readonly #sources = new Map<Cursor, Source>()
  #serial = 0
  #epoch: number | undefined

  get size(): number {
    return this.#sources.size
  }

  cursors(): Iterable<Cursor> {
    return this.#sources.keys()
  }

  has(cursor: Cursor): boolean {
    return this.#sources.has(cursor)
  }

  add(cursor: Cursor): void {
    const source = { cursor, serial: this.#serial++, number: 0 }
    this.#sources.set(cursor, source)
    this.order.add(source)
  }

  delete(cursor: Cursor): boolean {
    const source = this.#sources.get(cursor)
    if (source) this.order.delete(source)
    return this.#sources.delete(cursor)
  }

  move(source: Source, number: number): void {
    // Most replays have one channel, and move it for every message.
    if (this.size === 1) return void (source.number = number)
    this.order.delete(source)
    source.number = number
    this.order.add(source)
  }

  /** A new epoch is a gap on every channel, so the order starts over. */
  enter(epoch: number): void {
    if (epoch !== (this.#epoch ?? epoch)) {
      for (const source of this.#sources.values()) this.move(source, 0)
    }
    this.#epoch = epoch
  }
}

/** A tail, and the index of a cursor's next message in it. Valid for one step. */
interface Reading {
  readonly tail: Tail
  index: number
}

/** One step of a replay: gaps first, then the messages of all channels, merged by position. */
export class ReplayStep {
  readonly #store: HistoryStore
  readonly #subscriber: Subscriber
  /** Names the channel of each frame, so that a revocation can drop one channel from it. */
  readonly #segment = new Segment('xmessage')
  readonly #readings = new Map<Cursor, Reading>()
  gaps = 0
  messages = 0
  /** The sizes of the messages that exceed `ws-max-message-out`. */
  readonly tooLarge: number[] = []

  constructor(store: HistoryStore, subscriber: Subscriber) {
    this.#store = store
    this.#subscriber = subscriber
  }

  /** Of the frames that it has queued. */
  get bytes(): number {
    return this.#segment.length
  }

  /**
   * Queues the next frames and advances the cursors.
   *
   * @param admits Reports whether the output may take a first frame of this size.
   * @returns True if all cursors have reached the head.
   */
  run(backlog: Backlog, admits: (bytes: number) => boolean): boolean {
    backlog.enter(this.#store.head.epoch)
    const isDone = this.#merge(backlog, admits)
    const segment = this.#segment
    if (segment.length > 0) this.#subscriber.output.deliver(segment, 0, segment.length)
    return isDone
  }

  #open(cursor: Cursor): Reading {
    const tail = this.#store.log.read(cursor.feed.channel, cursor.feed.rule)
    const index = cursor.isLatest ? this.#newest(cursor, tail) : this.#first(cursor, tail)
    const reading = { tail, index }
    this.#readings.set(cursor, reading)
    return reading
  }

  /** The index of the next message to send. A gap is never filled in part: the application reloads instead. */
  #first(cursor: Cursor, tail: Tail): number {
    const { head } = this.#store
    if (hasGap(cursor, tail, head)) this.#gap(cursor, head)
    return tail.search(({ number }) => number > cursor.after)
  }

  /** The same for `LATEST`, where only a lost newest value is a gap. */
  #newest(cursor: Cursor, tail: Tail): number {
    const { head } = this.#store
    const { newest } = tail
    const isCurrent = cursor.epoch === head.epoch
    const held = { epoch: cursor.epoch, number: cursor.after }
    const hasNewest =
      newest === undefined ||
      (isCurrent
        ? newest.number <= cursor.after
        : cursor.epoch < head.epoch && comparePositions(newest, held) <= 0)
    const isLost = tail.floor > Math.max(cursor.after, cursor.forgiven, newest?.number ?? 0)
    if (!isCurrent || isLost) {
      // A client that resumes from the gap's position must still get the message that follows it.
      this.#gap(cursor, hasNewest ? head : { epoch: newest.epoch, number: newest.number - 1 })
      cursor.forgiven = tail.floor
    }
    return hasNewest ? tail.length : tail.length - 1
  }

  #gap(cursor: Cursor, position: Position): void {
    const { channel } = cursor.feed
    this.#append(gapFrame(this.#subscriber.encoding, channel, position), channel)
    cursor.epoch = this.#store.head.epoch
    cursor.after = position.number
    this.gaps++
  }

  #merge(backlog: Backlog, admits: (bytes: number) => boolean): boolean {
    const { head } = this.#store
    const { encoding, maxMessageBytes } = this.#subscriber
    for (;;) {
      const source = backlog.order.first
      if (source === undefined || source.number > head.number) return true
      if (this.#segment.length >= REPLAY_BYTES) return false
      const { cursor } = source
      const reading = this.#readings.get(cursor) ?? this.#open(cursor)
      const { tail } = reading
      const next = tail.at(reading.index)
      // The source's number is only a lower bound, so another channel may come first.
      const isDue = next !== undefined && next.number <= source.number
      if (next === undefined) cursor.after = head.number
      else if (isDue && next.payload.length > maxMessageBytes) {
        this.tooLarge.push(next.payload.length)
        this.#gap(cursor, head)
        reading.index = tail.length
      } else if (isDue) {
        const frame = messageFrame(encoding, tail.channel, next, cursor, head.epoch)
        const { length } = this.#segment
        if (length === 0 ? !admits(frame.length) : length + frame.length > REPLAY_BYTES)
          return false
        this.#append(frame, tail.channel)
        cursor.after = next.number
        this.messages++
        reading.index++
      }
      backlog.move(source, tail.at(reading.index)?.number ?? head.number + 1)
    }
  }

  #append(frame: Buffer | string, channel: string): void {
    this.#segment.appendWhole(frame, channel, REPLAY_BYTES)
  }
}
