import { comparePositions as compare, parsePosition } from './position.ts'
import type { Position } from './position.ts'

/**
 * Orders two positions, which do not sort as strings. Pass it to `sort`.
 *
 * @returns Negative if `a` is older than `b`, zero if they are equal, and positive if `a` is newer.
 * @throws {TypeError} For a string that is no position.
 */
export function comparePositions(a: string, b: string): number {
  return Math.sign(compare(positionOf(a), positionOf(b)))
}

function positionOf(text: string): Position {
  const position = parsePosition(text)
  if (position) return position
  throw new TypeError(`Invalid position: ${text} (expected <epoch>-<number>)`)
}
