/** What an entry of a list counts besides its payload, so that many small entries are bounded too. */
export const ENTRY_BYTES = 128

/** The largest reply of XREAD to a backend, and the largest result of `read`. */
export const MAX_REPLY_MB = 512

/** The error line of a read above its size limit. */
export function replyTooLarge(maxMb: number): `ERR ${string}` {
  return `ERR the reply would exceed ${maxMb} MB: use a lower COUNT or fewer channels`
}
