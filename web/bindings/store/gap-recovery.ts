import { parsePosition } from '../../../shared/protocol/position.ts'
import type { Position } from '../../../shared/protocol/position.ts'
import { isUnknownPosition } from '../../../shared/protocol/snapshot.ts'
import { isAfter } from '../../client/subscription/cursor.ts'
import type { From } from '../../client/subscription/cursor.ts'

/** Further calls of `onGap`, if its promise resolves and a new snapshot could be identical to the old. A cache may keep the old object then. */
const MAX_REMINDERS = 2

/** A value, and the place in the history from which messages are applied to it. */
export interface Start<Value> {
  readonly from: From | undefined
  readonly initial: Value
}

/** A start from which to rebuild a value. */
export interface Attempt<Value> extends Start<Value> {
  /** It skips from a snapshot to the end of the gap, so the hole may remain. */
  readonly isPartial?: boolean
}

/** Decides from where a channel's value is rebuilt after a gap. */
export class GapRecovery<Value> {
  /** The newest `from` and `initial` of the application. */
  offered: Start<Value>
  /** The position of the last snapshot that was used, unless one with other rows was offered since. */
  #used: From | undefined
  /** The last message before the hole. An older snapshot would lose messages that are shown. */
  #floor: Position | undefined
  #hole:
    | {
        readonly end: string | undefined
        readonly offered: From | undefined
        reminders: number
        isReloaded: boolean
      }
    | undefined

  constructor(start: Start<Value>) {
    this.offered = start
    this.#used = start.from
    this.#floor = positionOf(start.from)
  }

  get hasHole(): boolean {
    return this.#hole !== undefined
  }

  /** Only another snapshot can close the hole. */
  get needsSnapshot(): boolean {
    return this.hasHole && this.hasSnapshot
  }

  get hasSnapshot(): boolean {
    return isPosition(this.offered.from) && this.offered.initial !== undefined
  }

  /**
   * @param hasOtherRows Two queries can share a position.
   * @param isEcho The store has caused this rendering, so a new object is no new snapshot.
   * @returns Whether the application has rendered another snapshot, which may be too old.
   */
  offer(start: Start<Value>, hasOtherRows: boolean, isEcho: boolean): boolean {
    const isOther = !isEcho && start.initial !== this.offered.initial
    const hasMoved = start.from !== this.offered.from
    this.offered = start
    if (hasOtherRows || (isOther && this.#isAtEnd)) this.#used = undefined
    return isOther || hasMoved
  }

  /** The promise of `onGap` has resolved. */
  resolved(): void {
    if (this.#hole && this.#isAtEnd && this.#hole.reminders++ >= MAX_REMINDERS)
      this.#used = undefined
  }

  /** Nothing was published between the snapshot and the hole, so the next snapshot may have the same position. */
  get #isAtEnd(): boolean {
    const end = positionOf(this.#hole?.end)
    return end !== undefined && !isAfter(end, positionOf(this.offered.from))
  }

  /** The history has no trace of what an outage has lost, so no snapshot from before its end will do. */
  outage(end: string | undefined): void {
    this.gap(end)
    this.#used = this.offered.from
    this.#floor = positionOf(end)
  }

  delivered(position: string | undefined): void {
    if (!this.#hole) this.#floor = positionOf(position)
  }

  /** @param end The position after which messages continue. */
  gap(end: string | undefined): void {
    this.#hole = { end, offered: this.offered.from, reminders: 0, isReloaded: false }
    // The server does not know that position, so it orders nothing.
    if (isAfter(this.#floor, positionOf(end))) this.#floor = undefined
  }

  /** The attempt that is due, if any. */
  next(reloadOnGap: boolean): Attempt<Value> | undefined {
    if (!this.#hole) return undefined
    const { offered } = this
    const position = positionOf(offered.from)
    // Such an answer to `onGap` only looks old. Ignoring it would leave the hole, and ask for no other.
    const isUnordered =
      position && isUnknownPosition(position) && offered.from !== this.#hole.offered
    const isDue = position
      ? offered.initial !== undefined &&
        offered.from !== this.#used &&
        (isUnordered || !isAfter(this.#floor, position))
      : reloadOnGap && hasPast(offered.from) && !this.#hole.isReloaded
    return isDue ? offered : undefined
  }

  /** An attempt has caught up. */
  succeeded({ from, isPartial }: Attempt<Value>): void {
    if (isPartial) return
    this.#hole = undefined
    this.#used = from
    this.#floor = positionOf(from)
  }

  /** An attempt met a gap itself. @returns The next best attempt. */
  failed({ from, initial, isPartial }: Attempt<Value>): Attempt<Value> | undefined {
    const hole = this.#hole
    const position = positionOf(from)
    if (!hole || isPartial) return undefined
    hole.isReloaded = !position
    if (!position) return undefined
    this.#used = from
    const isOlder = isAfter(positionOf(hole.end), position)
    if (isOlder && !isUnknownPosition(position)) this.#floor = position
    return isOlder ? { from: hole.end, initial, isPartial: true } : undefined
  }
}

/** Reports whether a subscription from there starts with kept messages. */
export function hasPast(from: From | undefined): boolean {
  return !!from && (typeof from === 'object' ? from.last !== 0 : from !== 'now')
}

/** Reports whether a start is the position of a snapshot. */
export function isPosition(from: From | undefined): boolean {
  return positionOf(from) !== undefined
}

function positionOf(from: From | undefined): Position | undefined {
  const position = typeof from === 'string' ? parsePosition(from) : undefined
  // The position 0 means all that is kept.
  return position?.epoch === 0 ? undefined : position
}
