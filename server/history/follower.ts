import type { Position } from '../../shared/protocol/position.ts'
import type { Scheduler } from '../foundation/base/scheduler.ts'
import type { Pacer } from '../core/delivery/output.ts'
import { Segment } from '../core/delivery/segment.ts'
import type { DeliveryOptions } from '../core/pubsub/entry.ts'
import type { Subscriber } from '../core/pubsub/subscriber.ts'
import type { Bursts } from './bursts.ts'
import { LIVE_SEGMENT_BYTES, type Feed } from './feed.ts'
import { gapFrame, noSendersFrame, positionFrame } from './frames.ts'
import { Backlog, ReplayStep, type Cursor } from './replay.ts'
import type { SortedList } from '../foundation/base/sorted-list.ts'
import type { HistoryStore } from './store.ts'

/** The most that followed messages hold in a client's output, except for a single larger message or a burst. */
const MAX_QUEUED_BYTES = 524_288

/** A socket that is blocked with more than this waiting is slow. */
const SLOW_BYTES = 65_536

/** The channel that a queued `xposition` is filed under. No rule matches the empty name. */
const NO_CHANNEL = ''

export interface FollowerCounters {
  /** Followers that have a channel to catch up on. */
  behind: number
  replayedMessages: number
  gaps: number
}

export interface FollowerParts {
  readonly bursts: Bursts
  readonly store: HistoryStore
  readonly scheduler: Scheduler
  readonly counters: FollowerCounters
  readonly options: DeliveryOptions
  /** See `FeedParts.holding`. */
  readonly holding: SortedList<Feed>
}

/**
 * The followed channels of one client. Each is live, sharing segments like any subscription, or behind, holding only a position. A slow
 * socket puts all of them behind, and each time the socket drains it gets the next part of the log.
 */
export class Follower implements Pacer {
  exemptBytes = MAX_QUEUED_BYTES
  readonly #subscriber: Subscriber
  readonly #parts: FollowerParts
  readonly #cursors = new Map<string, Cursor>()
  #behind: Backlog | undefined
  #isStepDue = false
  /** It asked for the replay, which therefore counts against its rate. Catching up after a slow spell does not. */
  #isRequested = false
  /** The last `xposition`, which may still be queued. */
  #announced: Position | undefined
  /** As of the last checkpoint, conflation held back nothing up to here. Later holds have higher numbers. */
  #complete: Position | undefined

  constructor(subscriber: Subscriber, parts: FollowerParts) {
    this.#subscriber = subscriber
    this.#parts = parts
  }

  /** Adds a channel, which is behind until {@link catchUp}. */
  add(cursor: Cursor): void {
    this.#cursors.set(cursor.feed.channel, cursor)
    this.#isRequested = true
    this.#markBehind(cursor)
  }

  remove(feed: Feed): void {
    const cursor = this.#cursors.get(feed.channel)
    if (cursor === undefined) return
    this.#cursors.delete(feed.channel)
    feed.leave(this.#subscriber)
    if (this.#behind?.delete(cursor) && this.#behind.size === 0) this.#clearBehind()
    if (this.#announced === undefined || this.#subscriber.output.isClosed) return
    // A revocation drops the channel's queued messages, so a queued `xposition` would claim too much.
    let isDropped = false
    this.#subscriber.output.dropQueued((kind, name) => {
      const isPosition = kind === 'xmessage' && name === NO_CHANNEL
      isDropped ||= isPosition
      return isPosition
    })
    this.#announced = undefined
    // It may have marked the end of another channel's replay. Later, because the same revocation may remove more channels.
    if (isDropped) this.#parts.scheduler.enqueue('replay', () => this.checkpoint())
  }

  get isBehind(): boolean {
    return this.#behind !== undefined
  }

  /** Undefined while the channel is live. */
  cursorBehind(channel: string): Cursor | undefined {
    const cursor = this.#cursors.get(channel)
    return cursor && this.#behind?.has(cursor) ? cursor : undefined
  }

  /** Sends the next part of the log if the output has room, and turns live in the same step in which it reaches the head. */
  catchUp(): void {
    const { output } = this.#subscriber
    const behind = this.#behind
    if (behind === undefined || output.isClosed || output.heldBytes > SLOW_BYTES) return
    const { store, counters } = this.#parts
    if (!store.isAvailable) return
    const rate = this.#isRequested ? output.requested : undefined
    const earned = rate?.whenEarned()
    if (earned) return this.#stepAfter(earned)
    const step = new ReplayStep(store, this.#subscriber)
    const isDone = step.run(behind, (bytes) => this.#hasRoom(bytes))
    rate?.charge(step.bytes)
    counters.gaps += step.gaps
    counters.replayedMessages += step.messages
    for (const bytes of step.tooLarge) this.#parts.options.onTooLarge?.(bytes, 1)
    if (!isDone) return
    for (const cursor of behind.cursors()) cursor.feed.join(this.#subscriber, cursor)
    this.#clearBehind()
    this.#announced = undefined
    this.checkpoint()
  }

  admits(bytes: number, segment?: Segment): boolean {
    // The segment keeps growing after this check.
    if (this.#hasRoom(bytes + LIVE_SEGMENT_BYTES)) return true
    if (segment && this.#admitsBurst(bytes, segment)) return true
    this.fallBehind()
    return false
  }

  #admitsBurst(bytes: number, segment: Segment): boolean {
    const { output } = this.#subscriber
    const { bursts } = this.#parts
    const cursor = this.#cursors.get(segment.name)
    // Once it has begun, any channel counts, because all of them fall behind together.
    if (!bursts.has(output) && !(cursor && bursts.mayBegin(cursor, bytes))) return false
    if (!bursts.admits(output, segment, Math.max(bytes, LIVE_SEGMENT_BYTES))) return false
    this.exemptBytes = Math.max(this.exemptBytes, output.heldBytes + bytes + LIVE_SEGMENT_BYTES)
    return true
  }

  /**
   * Called before the live delivery of a message that bypasses the shared segments. A client that cannot take it gets a gap in its place.
   *
   * @param payloadBytes `Infinity` if no follower gets it.
   */
  exceptional({ channel }: Feed, position: Position, payloadBytes: number): void {
    const { encoding, maxMessageBytes } = this.#subscriber
    if (payloadBytes <= maxMessageBytes && payloadBytes < Infinity) this.admits(payloadBytes)
    else if (this.admits(0)) {
      this.#queue(gapFrame(encoding, channel, position), channel)
      this.#parts.counters.gaps++
    }
  }

  /** Sends a gap on each channel. */
  reportPause(): void {
    for (const channel of this.#cursors.keys()) this.reportGap(channel)
  }

  /** Sends a gap without moving the channel's position, so that whatever is recorded later still arrives. */
  reportGap(channel: string): void {
    const { store, counters } = this.#parts
    const cursor = this.#cursors.get(channel)
    if (cursor === undefined) return
    const position = this.#behind?.has(cursor)
      ? { epoch: cursor.epoch || 0, number: cursor.after }
      : { epoch: store.head.epoch, number: this.#liveTo(cursor) }
    this.#queue(gapFrame(this.#subscriber.encoding, channel, position), channel)
    counters.gaps++
  }

  /** Reports that a channel's rule has stopped recording senders. */
  reportNoSenders(channel: string): void {
    this.#queue(noSendersFrame(this.#subscriber.encoding, channel), channel)
  }

  drained(): void {
    const { output } = this.#subscriber
    if (output.heldBytes <= SLOW_BYTES && this.#parts.bursts.end(output))
      this.exemptBytes = MAX_QUEUED_BYTES
    if (this.#cursors.size === 0 && output.heldBytes === 0) output.pacer = undefined
    if (this.#behind === undefined || this.#isStepDue) return
    this.#isStepDue = true
    this.#parts.scheduler.enqueue('replay', () => {
      this.#isStepDue = false
      this.catchUp()
    })
  }

  #stepAfter(earned: Promise<void>): void {
    if (this.#isStepDue) return
    this.#isStepDue = true
    void earned.then(() => {
      this.#isStepDue = false
      this.drained()
    })
  }

  checkpoint(): void {
    if (this.#behind || this.#cursors.size === 0) return
    const { epoch } = this.#parts.store.head
    const number = this.#allLiveTo(this.#complete?.epoch === epoch ? this.#complete.number : 0)
    this.#complete = { epoch, number }
    if (this.#announced?.epoch === epoch && this.#announced.number >= number) return
    this.#announced = this.#complete
    this.#queue(positionFrame(this.#subscriber.encoding, this.#announced), NO_CHANNEL)
  }

  /** The lowest {@link #liveTo} of all channels. It searches the newly held messages, or its own channels if those are fewer. */
  #allLiveTo(known: number): number {
    let { number } = this.#parts.store.head
    let steps = this.#cursors.size
    for (const feed of this.#parts.holding.from(({ heldNumber }) => heldNumber > known)) {
      if (--steps < 0) break
      const cursor = this.#cursors.get(feed.channel)
      if (cursor && this.#liveTo(cursor) < number) return this.#liveTo(cursor)
    }
    if (steps >= 0) return number
    for (const cursor of this.#cursors.values()) number = Math.min(number, this.#liveTo(cursor))
    return number
  }

  /** The number up to which a live channel has been queued. */
  #liveTo({ feed, isLatest }: Cursor): number {
    const { number } = this.#parts.store.head
    return isLatest ? Math.min(number, feed.completeTo(this.#subscriber)) : number
  }

  #hasRoom(bytes: number): boolean {
    const { heldBytes, isBlocked } = this.#subscriber.output
    if (heldBytes === 0) {
      this.exemptBytes = Math.max(MAX_QUEUED_BYTES, bytes)
      return true
    }
    return heldBytes + bytes <= MAX_QUEUED_BYTES && !(isBlocked && heldBytes > SLOW_BYTES)
  }

  /** Takes all channels off live delivery. */
  fallBehind(): void {
    if (this.#behind?.size === this.#cursors.size) return
    const subscriber = this.#subscriber
    subscriber.output.closeShare()
    for (const cursor of this.#cursors.values()) {
      if (this.#behind?.has(cursor)) continue
      cursor.after = this.#liveTo(cursor)
      cursor.epoch = this.#parts.store.head.epoch
      cursor.feed.leave(subscriber)
      this.#markBehind(cursor)
    }
  }

  #markBehind(cursor: Cursor): void {
    if (this.#behind === undefined) this.#parts.counters.behind++
    this.#behind ??= new Backlog()
    this.#behind.add(cursor)
  }

  #clearBehind(): void {
    this.#isRequested = false
    this.#behind = undefined
    this.#parts.counters.behind--
  }

  /** Queues a frame as a segment, which unlike a push can be dropped again. */
  #queue(frame: Buffer, channel: string): void {
    const segment = new Segment('xmessage', channel)
    segment.appendWhole(frame, undefined, Infinity)
    this.#subscriber.output.deliver(segment, 0, segment.length)
  }
}
