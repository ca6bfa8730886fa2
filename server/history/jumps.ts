import { firstIndex } from '../foundation/base/sorted-list.ts'

/**
 * A step of the numbering at a restart. The numbers strictly between its ends were never issued here, so a client that has one got it
 * from a run whose messages are lost.
 */
export interface Jump {
  readonly from: number
  readonly to: number
}

/** @param jumps In ascending order. */
export function isJumpedOver(jumps: readonly Jump[], number: number): boolean {
  const jump = jumps[firstIndex(jumps.length, (index) => (jumps[index] as Jump).to > number)]
  return jump !== undefined && jump.from < number
}
