import { hasInvisible } from '../../shared/base/words.ts'
import { detectEncoding, toUtf8 } from './text-encoding.ts'

/** Control characters and invalid UTF-8: the bytes are a binary secret, in which anything may occur. */
const BINARY = /[\0-\x08\x0e-\x1f\x7f\ufffd]/

const MISTAKES: readonly (readonly [RegExp, string])[] = [
  [/^\s*["'‘“„].*["'’”“]\s*$/s, 'is enclosed in quotes'],
  [/[\r\n]$/, 'ends with a line break or blank line'],
  [/\s$/, 'ends with white space'],
  [/^\s/, 'starts with white space'],
  [/\r(?!\n)/, 'has CR line ends'],
  [/^(export )?[A-Z][A-Z\d]*_[A-Z\d_]+=[^=]/, 'starts with a variable name and ='],
]

/**
 * Finds what an editor, a shell or a paste probably added to a secret or value. Callers keep the bytes and only report it, because the
 * other party may use the same bytes.
 *
 * @returns A clause such as `is enclosed in quotes`, which never repeats the value; undefined for clean text and for binary data.
 */
export function findTextMistake(bytes: Buffer): string | undefined {
  const { encoding, bomBytes } = detectEncoding(bytes)
  const text = toUtf8(bytes).toString('utf8')
  // Random bytes that start like UTF-16 decode to valid text too, but not to mostly ASCII.
  const isWide = encoding !== 'UTF-8' && text.replaceAll(/[^ -~]/g, '').length * 2 > text.length
  if (isWide) return `is encoded as ${encoding}`
  if (encoding !== 'UTF-8' || BINARY.test(text)) return undefined
  if (bomBytes > 0) return 'starts with a UTF-8 byte order mark (BOM)'
  const mistake = MISTAKES.find(([pattern]) => pattern.test(text))?.[1]
  if (mistake !== undefined) return mistake
  return hasInvisible(text.replaceAll(/\s/g, '')) ? 'contains an invisible character' : undefined
}

/** Removes a BOM, surrounding white space and enclosing quotes from a byte string in which none of them can be meant. */
export function unwrap(text: string): string {
  const trimmed = text.replace(/^\xef\xbb\xbf/, '').trim()
  return /^(["']).*\1$/s.test(trimmed) ? trimmed.slice(1, -1) : trimmed
}
