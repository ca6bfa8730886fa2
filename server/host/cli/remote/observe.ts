import { escapeGlob } from '../../../../shared/base/glob.ts'
import { call, type Link } from '../../../../shared/operations/operation.ts'
import { isError } from '../../../../shared/protocol/resp/types.ts'

/**
 * Subscribes a token user to one channel. It tries a pattern first, because pattern subscribers are not members of a room.
 *
 * @returns False if it had to subscribe by name.
 * @throws {BackendError}
 */
export async function observe(link: Link, channel: string): Promise<boolean> {
  if (!isError(await link.send(['PSUBSCRIBE', escapeGlob(channel)]))) return true
  await call(link, 'SUBSCRIBE', channel)
  return false
}
