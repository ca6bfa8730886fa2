import { digestOf } from '../signing/signer.ts'

/** Without a colon, so that a guest's id can be a parameter of a channel. */
export const GUEST_PREFIX = 'guest~'

const SECRET = /^[\da-f-]{36}$/

/** A visitor without a session. */
export interface Guest {
  readonly id: string
  /** The page keeps it. The id is its hash, so a page can neither choose an id nor take one that it has seen. */
  readonly secret: string
}

/** The guest with a secret, or a new one. */
export async function guestOf(given = ''): Promise<Guest> {
  const secret = SECRET.test(given) ? given : crypto.randomUUID()
  return { secret, id: GUEST_PREFIX + (await digestOf(secret, 16)) }
}
