/** The shortest secret accepted, in bytes. */
export const MIN_SECRET_BYTES = 32

/** A secret as a file has it, without one line end behind it. */
export function withoutLineEnd(bytes: Uint8Array): Uint8Array {
  let end = bytes.length
  if (bytes[end - 1] === 0x0a) end--
  if (bytes[end - 1] === 0x0d && end < bytes.length) end--
  return bytes.subarray(0, end)
}

/** The shortest RSA key that may sign (RFC 7518 section 3.3). */
export const MIN_RSA_BITS = 2_048
