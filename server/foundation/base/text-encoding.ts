import { getBOMEncoding } from '@exodus/bytes/encoding-lite.js'
import { RespcastError } from './errors.ts'

/**
 * Converts text to UTF-8 without a byte order mark (BOM). Text without a BOM keeps its bytes, because stored names need not be UTF-8.
 *
 * @param name The directive and file, for the error.
 * @throws RespcastError `ERR_CONFIG`
 */
export function toUtf8(bytes: Buffer, name: string): Buffer {
  const encoding = getBOMEncoding(bytes)
  const unusable = (problem: string): RespcastError =>
    new RespcastError('ERR_CONFIG', `${name}: ${problem}. Save it as UTF-8.`)
  let text = encoding === 'utf-8' ? bytes.subarray(3) : bytes
  try {
    if (encoding !== null && encoding !== 'utf-8')
      text = Buffer.from(new TextDecoder(encoding, { fatal: true }).decode(bytes))
  } catch {
    throw unusable('it is not valid UTF-16')
  }
  if (text.includes(0))
    throw unusable(
      'it has NUL bytes, as in binary data, UTF-32, or UTF-16 without a byte order mark',
    )
  return text
}

/**
 * Decodes a text file as {@link toUtf8} does, with LF line ends, and without the BOMs that concatenated files leave.
 *
 * @returns A byte string.
 */
export function decodeTextFile(bytes: Buffer, name: string): string {
  const lines = toUtf8(bytes, name)
    .toString('latin1')
    .replaceAll(/(?<!\r)\r+\n/g, '\n')
  // A lone CR ends a line only if that is the text's usual line end. Otherwise it is data, as it is for Redis.
  const usesCr = lines.split('\r').length > lines.split('\n').length
  return (usesCr ? lines.replaceAll('\r', '\n') : lines).replaceAll(/(?<=^|\n)\xef\xbb\xbf/g, '')
}

/** As {@link decodeTextFile}, for a reader that leaves errors to the file's own. Empty for a file that is no text. */
export function textOrEmpty(bytes: Buffer): string {
  try {
    return decodeTextFile(bytes, '')
  } catch {
    return ''
  }
}
