import { splitWords } from '../../../shared/base/words.ts'
import type { Directive } from './directives.ts'
import { parseValue, takesWords } from './values.ts'

/** The remedy for a comment after a value. */
export const COMMENT_REMEDY = 'Put comments on their own line.'

/** Marks a `#` while a line is split into words: no byte string contains this character. */
const MARK = '\u0100'

/** A password hash of a `user` line, also a mistyped one: the ACL has the better error for that. */
const LIKE_A_HASH = /^#([\da-f]+|.{32,})$/i

/** Positions of the words of a line that start with an unquoted `#`. */
export function unquotedHashes(line: string): number[] {
  if (!line.includes('#')) return []
  const words = splitWords(line.replaceAll(/(?<=^|\s)#/g, MARK)) ?? []
  return [...words.keys()].filter((at) => words[at]?.startsWith(MARK))
}

/** Positions of the arguments that are a lone `#`. A command line has no quotes, so `#name` is a value there. */
export function loneHashes(words: readonly string[]): number[] {
  return [...words.keys()].filter((at) => words[at] === '#')
}

/**
 * Reports whether the words of a multi-value directive end in a comment, which would otherwise be read as more values.
 *
 * A word that starts with `#` is a value only where the directive requires one: `jwt-group-role #admins admin`, or the only value
 * of a list.
 *
 * @param hashes Positions of the words that may start a comment.
 */
export function hasTrailingComment(
  directive: Directive,
  words: readonly string[],
  hashes: readonly number[],
): boolean {
  if (!takesWords(directive) && directive.type !== 'lines') return false
  const isComplete = (count: number): boolean =>
    count > 0 && !('reason' in parseValue(directive, words.slice(0, count)))
  return hashes.some((at) => {
    if (directive.name === 'user' && (at === 0 || LIKE_A_HASH.test(words[at] ?? ''))) return false
    return isComplete(at) || (at + 1 < words.length && isComplete(at + 1))
  })
}
