import {
  comparePositions,
  formatPosition,
  isUnixTime,
  parsePosition,
} from '../../../shared/protocol/position.ts'
import type { Position } from '../../../shared/protocol/position.ts'

/** Start of a subscription: `'now'`, `'start'` (all that is kept), the last so many messages, or everything after a position. */
export type From = 'now' | 'start' | { readonly last: number } | (string & Record<never, never>)

/** The place of a subscriber in the history of its channel. */
export interface Cursor {
  /** The subscriber has, or does not want, everything up to here. */
  position?: Position | undefined
  /** Number of kept messages that it wants while it has no position. */
  readonly last: number
  readonly isLatest: boolean
}

/** Reads the options `from` and `latest`. @throws {TypeError} For a `from` that is malformed. */
export function cursorOf(from: From, isLatest: boolean): Cursor {
  if (from === 'now') return { last: 0, isLatest }
  // The server reads the position 0 as "all that is kept".
  if (typeof from === 'string' && /^(start|0(-0)?)$/.test(from)) return { last: Infinity, isLatest }
  const position = typeof from === 'string' && !isUnixTime(from) ? parsePosition(from) : undefined
  const last = typeof from === 'object' ? from.last : 0
  if (position || (typeof from === 'object' && Number.isSafeInteger(last) && last >= 0))
    return { position, last, isLatest }
  throw new TypeError(
    "from must be 'now', 'start', { last: count } or a position (<epoch>-<number>, not a time)",
  )
}

/** The options of the `XSUBSCRIBE` that starts at a cursor. Channels with equal options can share a command. */
export function optionsOf({ position, last, isLatest }: Cursor): string[] {
  const hasCount = !position && last > 0 && last < Infinity
  return [...(isLatest ? ['LATEST'] : []), ...(hasCount ? ['COUNT', `${last}`] : []), 'STREAMS']
}

/** The id of the `XSUBSCRIBE` that starts at a cursor. */
export function idOf({ position, last }: Cursor): string {
  if (position) return formatPosition(position)
  return last === 0 ? '$' : last < Infinity ? '+' : '0'
}

/** Any position is after none. */
export function isAfter(a: Position | undefined, b: Position | undefined): boolean {
  return a !== undefined && (!b || comparePositions(a, b) > 0)
}

/** The position from which the message at a position is the next one. */
export function justBefore({ epoch, number }: Position): Position {
  return { epoch, number: number - 1 }
}
