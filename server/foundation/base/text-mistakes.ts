import { hasInvisible } from '../../../shared/base/words.ts'

/** Control characters and invalid UTF-8: the bytes are a binary secret, in which anything may occur. */
const BINARY = /[\0-\x08\x0e-\x1f\x7f\ufffd]/

const MISTAKES: readonly (readonly [RegExp, string])[] = [
  [/^\ufeff/, 'starts with a UTF-8 byte order mark (BOM)'],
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
  const raw = bytes.toString('latin1')
  if (/^(\xff\xfe)?([\t-~]\0){2}/.test(raw)) return 'is encoded as UTF-16LE'
  if (/^(\xfe\xff)?(\0[\t-~]){2}/.test(raw)) return 'is encoded as UTF-16BE'
  const text = bytes.toString('utf8')
  if (BINARY.test(text)) return undefined
  const mistake = MISTAKES.find(([pattern]) => pattern.test(text))?.[1]
  if (mistake !== undefined) return mistake
  return hasInvisible(text.replaceAll(/\s/g, '')) ? 'contains an invisible character' : undefined
}

/** Removes a BOM, surrounding white space and enclosing quotes from a byte string in which none of them can be meant. */
export function unwrap(text: string): string {
  const trimmed = text.replace(/^\xef\xbb\xbf/, '').trim()
  return /^(["']).*\1$/s.test(trimmed) ? trimmed.slice(1, -1) : trimmed
}
