import { bytesOfString } from '../../../shared/base/bytes.ts'
import type { Link } from '../connection/link.ts'
import { mayBeUnsupported } from '../errors.ts'
import { idOf, optionsOf } from './cursor.ts'
import type { Cursor } from './cursor.ts'
import { FOLLOW } from './pushes.ts'

/** One channel of an `XSUBSCRIBE`. */
export interface FollowRequest {
  /** Byte string. */
  readonly key: string
  readonly start: Cursor
  /** The server holds the channel already. */
  readonly isOnServer: boolean
  isWanted(): boolean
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
  try {
    await send(link, ['WITHTIME', 'REPLACE'], requests)
  } catch (error) {
    const wanted = requests.filter((request) => request.isWanted())
    if (!mayBeUnsupported(error) || wanted.length === 0) throw error
    const held = wanted.flatMap(({ key, isOnServer }) => (isOnServer ? key : []))
    // Sent together, so that no other subscription to these channels comes between them.
    await Promise.all([
      held.length > 0 && link.call([FOLLOW.unsubscribe, ...held.map(bytesOfString)], new Set(held)),
      send(link, [], wanted),
    ])
  }
}

async function send(
  link: Link,
  options: readonly string[],
  requests: readonly FollowRequest[],
): Promise<void> {
  const [first] = requests
  if (!first) return
  const keys = requests.map(({ key }) => key)
  const ids = requests.map(({ start }) => idOf(start))
  await link.call(
    [FOLLOW.subscribe, ...options, ...optionsOf(first.start), ...keys.map(bytesOfString), ...ids],
    new Set(keys),
    (key) => requests.find((request) => request.key === key)?.confirmed(),
  )
}
