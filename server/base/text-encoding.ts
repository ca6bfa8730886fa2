import { hasLoneSurrogate } from '../../shared/base/bytes.ts'

/** An encoding that editors and shells save text in. `UTF-8` also stands for any bytes that are none of the others. */
export type Encoding = 'UTF-8' | 'UTF-16LE' | 'UTF-16BE' | 'UTF-32LE' | 'UTF-32BE'

/** The encoding of some bytes, and the length of their byte order mark (BOM); 0 without one. */
export interface DetectedEncoding {
  readonly encoding: Encoding
  readonly bomBytes: number
}

/** Patterns of the first four bytes; the first match wins. Without a BOM, the zero bytes of an ASCII character give the encoding away. */
const SIGNATURES: readonly (readonly [RegExp, DetectedEncoding])[] = [
  [/^\xef\xbb\xbf/, { encoding: 'UTF-8', bomBytes: 3 }],
  [/^\xff\xfe\0\0/, { encoding: 'UTF-32LE', bomBytes: 4 }],
  [/^\0\0\xfe\xff/, { encoding: 'UTF-32BE', bomBytes: 4 }],
  [/^\xff\xfe/, { encoding: 'UTF-16LE', bomBytes: 2 }],
  [/^\xfe\xff/, { encoding: 'UTF-16BE', bomBytes: 2 }],
  [/^[\t\n\r -~]\0\0\0/, { encoding: 'UTF-32LE', bomBytes: 0 }],
  [/^\0\0\0[\t\n\r -~]/, { encoding: 'UTF-32BE', bomBytes: 0 }],
  [/^[\t\n\r -~]\0/, { encoding: 'UTF-16LE', bomBytes: 0 }],
  [/^\0[\t\n\r -~]/, { encoding: 'UTF-16BE', bomBytes: 0 }],
]

const PLAIN: DetectedEncoding = { encoding: 'UTF-8', bomBytes: 0 }

/** Detects the encoding of text from its BOM or, as RFC 4627 (section 3) does, from its first character. */
export function detectEncoding(bytes: Buffer): DetectedEncoding {
  const start = bytes.toString('latin1', 0, 4)
  return SIGNATURES.find(([pattern]) => pattern.test(start))?.[1] ?? PLAIN
}

/**
 * Converts text to UTF-8 without a BOM. Bytes that are not UTF-16 or UTF-32 stay as they are, even if they are not valid UTF-8.
 *
 * Invalid UTF-16 or UTF-32 becomes U+FFFD.
 */
export function toUtf8(bytes: Buffer): Buffer {
  const { encoding, bomBytes } = detectEncoding(bytes)
  const body = bytes.subarray(bomBytes)
  return encoding === 'UTF-8' ? body : Buffer.from(decodeWide(body, encoding), 'utf8')
}

/** Reports whether bytes are valid in their detected encoding, so that {@link toUtf8} loses nothing. */
export function isValidText(bytes: Buffer): boolean {
  const { encoding } = detectEncoding(bytes)
  return encoding === 'UTF-8'
    ? Buffer.from(bytes.toString('utf8')).equals(bytes)
    : !hasLoneSurrogate(decodeWide(bytes, encoding))
}

/**
 * Decodes a text file, however it was saved: {@link toUtf8}, then {@link normalizeLines}.
 *
 * @returns A byte string, so names that are not UTF-8 keep their bytes.
 */
export function decodeTextFile(bytes: Buffer): string {
  return normalizeLines(toUtf8(bytes).toString('latin1'))
}

/**
 * Ends every line of a byte string with LF, and drops the BOMs that concatenated files leave at the start of lines.
 *
 * A lone CR ends a line only if that is the text's usual line end. Otherwise it is data, as it is for Redis.
 */
export function normalizeLines(text: string): string {
  const lines = text.replaceAll(/(?<!\r)\r+\n/g, '\n')
  const usesCr = lines.split('\r').length > lines.split('\n').length
  return (usesCr ? lines.replaceAll('\r', '\n') : lines).replaceAll(/(?<=^|\n)\xef\xbb\xbf/g, '')
}

/** A lone surrogate: it becomes U+FFFD in UTF-8, but until then differs from a U+FFFD in the text. */
const REPLACEMENT = '\ud800'

function decodeWide(bytes: Buffer, encoding: Encoding): string {
  const decode = encoding.startsWith('UTF-16') ? decodeUtf16 : decodeUtf32
  return decode(bytes, encoding.endsWith('LE'))
}

function decodeUtf16(bytes: Buffer, isLittleEndian: boolean): string {
  const rest = bytes.length % 2
  const units = Buffer.from(bytes.subarray(0, bytes.length - rest))
  const text = (isLittleEndian ? units : units.swap16()).toString('utf16le')
  // A tool that is unaware of UTF-16 may have appended a one-byte line end.
  if (rest === 0) return text
  return text + (bytes.at(-1) === 0x0a ? '\n' : REPLACEMENT)
}

function decodeUtf32(bytes: Buffer, isLittleEndian: boolean): string {
  let text = ''
  for (let at = 0; at + 4 <= bytes.length; at += 4) {
    const point = isLittleEndian ? bytes.readUInt32LE(at) : bytes.readUInt32BE(at)
    const isScalar = point < 0xd800 || (point > 0xdfff && point <= 0x10ffff)
    text += isScalar ? String.fromCodePoint(point) : REPLACEMENT
  }
  return bytes.length % 4 === 0 ? text : text + REPLACEMENT
}
