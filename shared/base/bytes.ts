const encoder = new TextEncoder()
// A byte order mark is content here: without `ignoreBOM` the decoder would drop it.
const decoder = new TextDecoder('utf-8', { ignoreBOM: true })

/** The UTF-8 bytes of a text. Lone surrogates become U+FFFD. */
export function utf8Bytes(text: string): Uint8Array {
  // Under jsdom, the encoder belongs to another realm.
  return bytesIn(encoder.encode(text)) as Uint8Array
}

/** Completes the error for a text that {@link hasLoneSurrogate}. */
export const LONE_SURROGATE = 'contains a lone surrogate, which is not valid Unicode'

/** Reports whether a text has half of a surrogate pair, as `slice` can leave of an emoji. UTF-8 cannot encode it. */
export function hasLoneSurrogate(text: string): boolean {
  return /[\ud800-\udfff]/u.test(text)
}

/** Returns a text that UTF-8 can encode. @param what Named in the error. @throws {TypeError} For any other. */
export function wellFormed(text: string, what: string): string {
  if (hasLoneSurrogate(text)) throw new TypeError(`${what} ${LONE_SURROGATE}`)
  return text
}

/** The text of UTF-8 bytes. Bytes that are not UTF-8 become U+FFFD: for display, never as a key. */
export function utf8Text(bytes: Uint8Array): string {
  return decoder.decode(bytes)
}

/** Returns the number of bytes that {@link utf8Bytes} would make of a text. */
export function utf8Length(text: string): number {
  let length = 0
  for (let at = 0; at < text.length; at++) {
    const unit = text.charCodeAt(at)
    if (unit < 0x80) {
      length += 1
    } else if (unit < 0x800) {
      length += 2
    } else if (unit >= 0xd800 && unit < 0xdc00 && isLowSurrogate(text.charCodeAt(at + 1))) {
      length += 4
      at++
    } else {
      length += 3
    }
  }
  return length
}

/**
 * Writes the UTF-8 bytes of a text into `target`, starting at `at`. The target must have room.
 *
 * @returns The position after them.
 */
export function writeUtf8(target: Uint8Array, at: number, text: string): number {
  return at + encoder.encodeInto(text, target.subarray(at)).written
}

/** The byte string of bytes: one UTF-16 unit (0–255) per byte, so that different bytes never collide as a key. */
export function byteString(bytes: Uint8Array): string {
  let text = ''
  // In pieces that fit on the call stack. The `latin1` of TextDecoder is windows-1252.
  for (let from = 0; from < bytes.length; from += 8192) {
    // `apply` takes any value with a length, unlike its type; spreading would be five times slower.
    const units = bytes.subarray(from, from + 8192) as unknown as number[]
    text += String.fromCharCode.apply(null, units)
  }
  return text
}

/** The {@link byteString} of a text in UTF-8. */
export function utf8ByteString(text: string): string {
  return /^[ -~]*$/.test(text) ? text : byteString(utf8Bytes(text))
}

/** The bytes of a {@link byteString}. */
export function bytesOfString(text: string): Uint8Array<ArrayBuffer> {
  // `Uint8Array.from` would first copy the string into an array of characters.
  const bytes = new Uint8Array(text.length)
  for (let at = 0; at < text.length; at++) bytes[at] = text.charCodeAt(at)
  return bytes
}

/** Views a typed array, a `DataView` or an `ArrayBuffer` as bytes, also one of another realm, as in Jest. Undefined for other values. */
export function bytesIn(value: unknown): Uint8Array | undefined {
  if (value instanceof Uint8Array) return value
  if (ArrayBuffer.isView(value))
    return new Uint8Array(value.buffer, value.byteOffset, value.byteLength)
  const isBuffer = Object.prototype.toString.call(value).endsWith('ArrayBuffer]')
  return isBuffer ? new Uint8Array(value as ArrayBuffer) : undefined
}

/** Copies the parts into one buffer of the exact size. */
export function concatBytes(parts: readonly Uint8Array[]): Uint8Array<ArrayBuffer> {
  const whole = new Uint8Array(parts.reduce((total, { length }) => total + length, 0))
  let at = 0
  for (const part of parts) {
    whole.set(part, at)
    at += part.length
  }
  return whole
}

function isLowSurrogate(unit: number): boolean {
  return unit >= 0xdc00 && unit < 0xe000
}

const BASE64 = /^[\w+/-]*={0,2}$/

/** Accepts both alphabets, with or without padding. */
export function isBase64(text: string): boolean {
  return BASE64.test(text)
}
