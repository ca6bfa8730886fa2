import type { Clock } from '../foundation/base/clock.ts'
import type { Output } from '../core/delivery/output.ts'
import type { Segment } from '../core/delivery/segment.ts'
import type { Feed } from './feed.ts'
import type { Cursor } from './replay.ts'

/** A follower that has not caught up after this time is slow. */
const BURST_MS = 2_000

/** The most that is queued for one follower, and for all of them with each shared segment counted once. */
const MAX_BURST_BYTES = 8 * 1_048_576
const MAX_TOTAL_BYTES = 64 * 1_048_576

interface Burst {
  /** Counted from the first blocked write, because until then the delay is the server's. */
  endMs: number
  readonly segments: Set<Segment>
}

/**
 * Keeps followers live beyond their usual queue for a moment. A loop in an embedding application publishes faster than even a fast
 * socket takes its messages.
 */
export class Bursts {
  readonly #clock: Pick<Clock, 'monotonicMs'>
  readonly #bursts = new Map<Output, Burst>()
  readonly #segments = new Map<Segment, { readonly bytes: number; holders: number }>()
  readonly #expectedUntilMs = new WeakMap<Feed, number>()
  #totalBytes = 0

  constructor(clock: Pick<Clock, 'monotonicMs'>) {
    this.#clock = clock
  }

  /** Allows bursts on a channel for a while, because a message may take the way through the upstream. */
  expect(feed: Feed): void {
    this.#expectedUntilMs.set(feed, this.#clock.monotonicMs() + BURST_MS)
  }

  /** Reports whether a burst is expected, and messages of this size could leave the history before the follower has read them. */
  mayBegin({ feed, isLatest }: Cursor, bytes: number): boolean {
    const isExpected = this.#clock.monotonicMs() < (this.#expectedUntilMs.get(feed) ?? -Infinity)
    const keptBytes = Math.min(feed.rule.bytes, feed.rule.count * bytes)
    return isExpected && !isLatest && keptBytes < MAX_BURST_BYTES
  }

  has(output: Output): boolean {
    return this.#bursts.has(output)
  }

  /** Begins or continues a burst. @param bytes The size that the segment may reach. @returns False if there is no room or time left. */
  admits(output: Output, segment: Segment, bytes: number): boolean {
    const nowMs = this.#clock.monotonicMs()
    const burst = this.#bursts.get(output) ?? { endMs: Infinity, segments: new Set() }
    if (output.isBlocked) burst.endMs = Math.min(burst.endMs, nowMs + BURST_MS)
    if (nowMs >= burst.endMs || output.heldBytes + bytes > MAX_BURST_BYTES) return false
    if (burst.segments.has(segment)) return true
    const shared = this.#segments.get(segment)
    if (shared) shared.holders++
    else {
      if (this.#totalBytes + bytes > MAX_TOTAL_BYTES) return false
      this.#totalBytes += bytes
      this.#segments.set(segment, { bytes, holders: 1 })
    }
    burst.segments.add(segment)
    this.#bursts.set(output, burst)
    return true
  }

  /** Called when an output has drained or closed. @returns Whether it was in a burst. */
  end(output: Output): boolean {
    const burst = this.#bursts.get(output)
    if (burst === undefined) return false
    for (const segment of burst.segments) {
      const shared = this.#segments.get(segment)
      if (shared === undefined || --shared.holders > 0) continue
      this.#totalBytes -= shared.bytes
      this.#segments.delete(segment)
    }
    return this.#bursts.delete(output)
  }
}
