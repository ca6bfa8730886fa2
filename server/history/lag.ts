import { comparePositions } from '../../shared/protocol/position.ts'
import { hasGap, type Cursor } from './replay.ts'
import type { HistoryStore } from './store.ts'

/** How far a follower is behind on one channel. */
export interface Lag {
  /** `gap`: it is behind, and what it missed can no longer be replayed in full. */
  readonly state: 'live' | 'behind' | 'gap'
  /** Kept messages that are not queued for it yet. */
  readonly messages: number
  /** The age of the oldest of them. */
  readonly ms: number
}

const LIVE: Lag = { state: 'live', messages: 0, ms: 0 }

/**
 * Derives the lag from the cursor on demand, so that delivery keeps no statistics.
 *
 * @param cursor Undefined for a live follower.
 * @param nowMs Monotonic.
 */
export function lagOf({ head, log }: HistoryStore, cursor: Cursor | undefined, nowMs: number): Lag {
  if (cursor === undefined) return LIVE
  const tail = log.read(cursor.feed.channel, cursor.feed.rule)
  const reached = { epoch: cursor.epoch, number: cursor.after }
  const next = tail.search((message) => comparePositions(message, reached) > 0)
  return {
    // A `LATEST` follower skips messages by design.
    state: !cursor.isLatest && hasGap(cursor, tail, head) ? 'gap' : 'behind',
    messages: tail.length - next,
    ms: Math.max(0, Math.round(nowMs - (tail.at(next)?.atMs ?? nowMs))),
  }
}
