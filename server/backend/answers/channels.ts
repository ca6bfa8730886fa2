import { hasLoneSurrogate, utf8Bytes } from '../../../shared/base/bytes.ts'

/** Names that need no escaping in a glob or an ACL rule, and cannot leave their segment. */
const PLAIN = /^[\p{L}\p{N}_.@|+=~-]+$/u

/**
 * Returns the pattern of a user's answers, for the token.
 *
 * @example
 * respcast.token(user, { subscribe: [answerChannels(user)] })
 */
export function answerChannels(user: string): string {
  return `${prefixOf(user)}*`
}

/** The start of the names of a user's channels. @throws {TypeError} */
export function prefixOf(user: unknown): string {
  if (typeof user !== 'string' || user === '' || hasLoneSurrogate(user))
    throw new TypeError(
      `user must be the token's subject, a string such as "42", got ${typeof user}`,
    )
  // No user has the empty name, so no grant of the form `answer:<user>:*` covers the second form.
  return PLAIN.test(user) ? `answer:${user}:` : `answer::${hexOf(utf8Bytes(user))}:`
}

/** Returns 32 hex digits that identify a JSON value. */
export async function digestOf(value: unknown): Promise<string> {
  const bytes = new Uint8Array(utf8Bytes(JSON.stringify(value)))
  return hexOf(new Uint8Array(await crypto.subtle.digest('SHA-256', bytes), 0, 16))
}

function hexOf(bytes: Uint8Array): string {
  return Array.from(bytes, (byte) => byte.toString(16).padStart(2, '0')).join('')
}
