import { isUnixTime, type Position } from './position.ts'

/** The result of `respcast.snapshot`: the options with which `useChannel` continues from loaded state. */
export interface Snapshot<Value> {
  readonly from: string
  readonly initial: Value
}

/** No server has this epoch, so following from it starts with a gap, at which the page loads a new snapshot. */
const UNKNOWN_EPOCH = 1

/** The `from` of a snapshot that could not get a position. It has the time, because a page recognizes a new snapshot by it. */
export function unknownPosition(nowMs: number): string {
  return `${UNKNOWN_EPOCH}-${nowMs}`
}

/** `TestServer` has the same epoch, with small numbers. */
export function isUnknownPosition({ epoch, number }: Position): boolean {
  return epoch === UNKNOWN_EPOCH && isUnixTime(`${number}`)
}
