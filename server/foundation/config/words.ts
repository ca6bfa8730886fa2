import { splitWords } from '../../../shared/base/words.ts'
import { unwrap } from '../base/text-mistakes.ts'
import { loneHashes } from './comments.ts'
import { findDirective, type Directive } from './directives.ts'
import type { Statement } from './parse.ts'
import { holdsSecret } from './tables/tokens.ts'
import { parseValue, takesWords } from './values.ts'

type Words = readonly string[]

/** ASCII white space. In a byte string, `\s` would also match 0xA0, a byte of characters such as à. */
export const BLANKS = /[\t-\r ]+/

/**
 * Undoes what shells, environment files and manifests do to the words of a statement: quotes and line ends that were kept, and
 * several words in one argument. Free text and secrets keep every byte.
 */
export function normalizeWords(statement: Statement): Statement {
  const directive = findDirective(statement.name)
  if (!directive) return statement
  const words = isOneWord(directive)
    ? oneWord(directive, statement)
    : severalWords(directive, statement)
  if (words.length === statement.words.length) return { ...statement, words }
  // As in `parseValue`, only a lone # before more words starts a comment within one argument.
  return { ...statement, words, hashes: loneHashes(words.slice(0, -1)) }
}

/** Reports whether the value of a directive is a single word, which may contain spaces. */
export function isOneWord(directive: Directive): boolean {
  return !takesWords(directive) && directive.type !== 'lines'
}

/** Reports whether words are a valid value of a directive. */
export function isValid(directive: Directive, words: Words): boolean {
  return !('reason' in parseValue(directive, words))
}

/** Splits one argument into words. Quotes count only if a word starts with one, so a password such as `>it's` keeps its own. */
export function splitArgument(argument: string): Words {
  const text = argument.replace(/^\xef\xbb\xbf/, '')
  const bare = text.split(BLANKS).filter((word) => word !== '')
  const words = (bare.some((word) => /^["']/.test(word)) && splitWords(text)) || bare
  return words.length === 0 ? [''] : words
}

function oneWord(directive: Directive, { kind, words }: Statement): Words {
  const isText = directive.type === 'string'
  if (isText && isValid(directive, words)) return words
  const bare = kind === 'file' ? words : words.map((word) => unwrap(word) || word)
  if (!isText) return bare
  const joined = directive.phrase && bare.length > 1 ? [bare.join(' ')] : bare
  return isValid(directive, joined) ? joined : words
}

function severalWords(directive: Directive, { kind, words }: Statement): Words {
  // The syntax of files and variables has removed their quotes already.
  const isRaw = kind === 'command-line' || kind === 'option'
  const [only] = words
  if (only === undefined || words.length > 1) return isRaw ? unquoteEach(words) : words
  if (directive.type !== 'lines') return isRaw ? splitArgument(only) : words
  const unquoted = isRaw ? splitArgument(only) : words
  const split = unquoted.length === 1 ? splitArgument(unquoted[0] ?? '') : unquoted
  // A glob or a path may contain spaces, so the argument stays whole unless its words make a valid line.
  const readings = [...(split.length > 1 ? [split] : []), unquoted, words]
  return readings.find((reading) => isValid(directive, reading)) ?? split
}

function unquoteEach(words: Words): Words {
  const bare = words.map((word) =>
    word.startsWith('>') ? word : word.replace(/[\r\n]+$/, '').replace(/^(["'])(.*)\1$/s, '$2'),
  )
  return holdsSecret(bare) ? [...bare.slice(0, 2), ...words.slice(2)] : bare
}
