import { parsePosition, type Position } from './position.ts'

const LAST = Number.MAX_SAFE_INTEGER

/** The magnitudes from which a number is a Unix time in seconds, in milliseconds, and in a finer unit. */
const [SECONDS, MILLISECONDS, FINER] = [1e9, 1e11, 1e14]

/** An argument of XRANGE: a position, or a Unix time in milliseconds in place of its epoch. */
export interface Bound extends Position {
  readonly isStart: boolean
  readonly isExclusive: boolean
}

/** An inclusive end of a range. Without an epoch, only numbers are compared. */
export interface Edge {
  readonly epoch?: number
  readonly number: number
}

interface Timed extends Position {
  readonly timeMs: number
}

/** All kept messages of a channel, oldest first. */
export interface Kept {
  at(index: number): Timed | undefined
  /** The index of the first message that passes a test which all later ones pass too, or else their count. */
  search(passes: (message: Timed) => boolean): number
}

/** Parses `-`, `+`, or an id with an optional `(`. @returns Undefined if it is malformed. */
export function parseBound(text: string, isStart: boolean): Bound | undefined {
  const isExclusive = text.startsWith('(')
  const id =
    text === '-' ? '0-0' : text === '+' ? `${LAST}-${LAST}` : text.slice(isExclusive ? 1 : 0)
  const position = parsePosition(id, isStart ? 0 : LAST)
  return position && { ...position, isStart, isExclusive }
}

/** Reports whether a bound is a time in another unit than milliseconds. A huge upper bound is a common way to write `+`. */
export function hasWrongUnit({ epoch, number, isStart }: Bound, head: Position): boolean {
  if (epoch === head.epoch || (number !== 0 && (isStart || number < LAST))) return false
  return (epoch >= SECONDS && epoch < MILLISECONDS) || (isStart && epoch >= FINER)
}

/** Reports whether an id may be a time. An epoch is the time at which it began, so only the kept messages can decide. */
export function mayBeTime({ epoch, number }: Position, head: Position): boolean {
  if (epoch < MILLISECONDS || epoch >= FINER || epoch === head.epoch) return false
  return epoch > head.epoch || number === 0 || number >= LAST
}

/**
 * Finds a time among the kept messages. An epoch without messages there passes for a time, which has the same place.
 *
 * @returns The index of the first message on the newer side of the bound, or undefined if the bound is a position.
 */
export function indexOfTime(bound: Bound, head: Position, kept: Kept): number | undefined {
  if (!mayBeTime(bound, head)) return undefined
  if (kept.at(kept.search(({ epoch }) => epoch >= bound.epoch))?.epoch === bound.epoch)
    return undefined
  const fromMs = bound.epoch + Number(bound.isStart === bound.isExclusive)
  return kept.search(({ epoch, timeMs }) => epoch > bound.epoch || timeMs >= fromMs)
}

/** Turns a bound into an inclusive one. @param kept Needed if it {@link mayBeTime}. */
export function edgeOf(bound: Bound, head: Position, kept?: Kept): Edge {
  const { epoch, isStart, isExclusive } = bound
  const index = kept && indexOfTime(bound, head, kept)
  if (index !== undefined) return { number: (kept?.at(index)?.number ?? LAST) - (isStart ? 0 : 1) }
  const number = bound.number + Number(isExclusive) * (isStart ? 1 : -1)
  // Numbers continue across epochs, and a follower's resume position has the current epoch even among older messages.
  return epoch === head.epoch && bound.number > 0 ? { number } : { epoch, number }
}

/** Negative if a position is older than an edge, and zero if it is on the edge. */
export function compareToEdge(
  position: Position,
  { epoch = position.epoch, number }: Edge,
): number {
  return position.epoch - epoch || position.number - number
}
