import { bytesOfString } from '../../../shared/base/bytes.ts'
import type { Link } from '../connection/link.ts'
import { idOf, optionsOf } from './cursor.ts'
import type { Cursor } from './cursor.ts'
import { FOLLOW } from './pushes.ts'

/** One channel of an `XSUBSCRIBE`. */
export interface FollowRequest {
  /** Byte string. */
  readonly key: string
  readonly start: Cursor
  /** Called as its confirmation is read. */
  confirmed(): void
}

/**
 * Follows channels from their cursors, in place of any subscription that the server holds. Replacing one keeps the user in its room.
 *
 * @param requests Their cursors have the same `optionsOf`.
 * @throws {RespcastError}
 */
export async function follow(link: Link, requests: readonly FollowRequest[]): Promise<void> {
  const [first] = requests
  if (!first) return
  const keys = requests.map(({ key }) => key)
  const ids = requests.map(({ start }) => idOf(start))
  await link.call(
    [
      FOLLOW.subscribe,
      'WITHTIME',
      'REPLACE',
      ...optionsOf(first.start),
      ...keys.map(bytesOfString),
      ...ids,
    ],
    new Set(keys),
    (key) => requests.find((request) => request.key === key)?.confirmed(),
  )
}
