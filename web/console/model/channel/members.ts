import type { RespValue } from '../../../../shared/protocol/resp/types.ts'
import { showPayload } from '../format.ts'
import { bytesOf, listOf, pairsOf, textOf } from '../reply.ts'

/** The cursor that begins a scan, and that its last page returns. */
export const FIRST_CURSOR = '0'

/** A user who is present in a room. */
export interface Member {
  readonly user: string
  /** Both are ready for display, and empty if unset. */
  readonly info: string
  readonly state: string
}

interface MemberPage {
  /** The cursor of the next page; undefined on the last. */
  readonly next: string | undefined
  readonly members: readonly Member[]
}

/** Reads the reply of PRESENCE SCAN. */
export function readMemberPage(reply: RespValue): MemberPage {
  const [cursor, pairs] = listOf(reply)
  const members = pairsOf(pairs).map(([user, values]) => {
    const [info = '', state = ''] = listOf(values).map((value) =>
      value === null ? '' : showPayload(bytesOf(value), 'auto'),
    )
    return { user: textOf(user), info, state }
  })
  return {
    next: textOf(cursor) === FIRST_CURSOR ? undefined : textOf(cursor),
    members: members.sort((one, other) => one.user.localeCompare(other.user)),
  }
}
