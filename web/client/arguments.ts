import type { CommandArgument } from '../../shared/protocol/resp/command.ts'
import { bytesIn, utf8Bytes, utf8Text, wellFormed } from '../../shared/base/bytes.ts'
import type { Codec } from './codec.ts'

/**
 * Reads a value that is sent: callers may be plain JavaScript.
 *
 * @param what Named in the error: `A channel`.
 * @param remedy Completes the error.
 * @returns A text, which is sent as UTF-8, or bytes, as they lie in memory.
 * @throws {TypeError} For anything else, and for a text with a lone surrogate.
 */
export function argumentOf(
  value: unknown,
  what: string,
  remedy = 'pass a string or bytes',
): CommandArgument {
  if (typeof value === 'string') return wellFormed(value, what)
  const bytes = bytesIn(value)
  if (bytes) return bytes
  throw new TypeError(`${what} cannot be ${kindOf(value)}: ${remedy}`)
}

/** {@link argumentOf}, as bytes that later changes by the caller do not affect. */
export function bytesOf(value: unknown, what: string): Uint8Array {
  const argument = argumentOf(value, what)
  return typeof argument === 'string' ? utf8Bytes(argument) : new Uint8Array(argument)
}

/** Warns about a channel name that looks like a pattern. It is not an error, because a name may contain any byte. */
export function warnIfPattern(channel: Uint8Array): void {
  const name = utf8Text(channel)
  if (/[*?[]/.test(name)) console.warn(`${name} is a channel: patterns have no history or presence`)
}

/**
 * Makes a payload: bytes are sent unchanged, everything else passes the codec.
 *
 * @throws {TypeError} For data that the codec does not make text or bytes of. What the codec throws.
 */
export function payloadOf(data: unknown, codec: Pick<Codec<unknown>, 'encode'>): CommandArgument {
  const encoded = bytesIn(data) ?? codec.encode(data)
  return argumentOf(encoded, 'A payload', "pass a string or bytes, or use codec: 'json'")
}

function kindOf(value: unknown): string {
  if (value === null || value === undefined) return String(value)
  if (Array.isArray(value)) return 'an array'
  return typeof value === 'object' ? 'an object' : `a ${typeof value}`
}
