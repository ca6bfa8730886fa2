import { splitWords } from '../../shared/base/words.ts'
import { toByteString } from '../base/byte-string.ts'
import { COMMENT_REMEDY, unquotedHashes } from './comments.ts'
import { findDirective } from './directives.ts'
import { foreignListSyntax, LIST_REMEDY } from './lists.ts'
import { ConfigError, type Statement } from './parse.ts'
import { isOneWord, isValid } from './words.ts'

/** Prefix of the environment variables that count; clusters inject others that begin with `RESPCAST_`. */
const PREFIX = 'RESPCAST_CONF_'

/** The keyword of a line of an ACL file. Followed by a rule, it is the name of a user. */
const USER_KEYWORD =
  /(?:^|[ \t])user[ \t]+(?!(?:on|off|nopass|reset(?:pass|keys|channels)?|all(?:keys|channels|commands)|nocommands|clearselectors|(?:skip-)?sanitize-payload)(?:\s|$))(?=\w)/gim

/** A rule of a user that names the variable with its password. Compose and Kubernetes cannot escape a value for a line of words. */
const PASSWORD_FROM = /^password-from=(\w+)$/

export type Environment = Readonly<Record<string, string | undefined>>

/** Takes a mistake, after which the reading continues without its statement. It may throw it instead. */
export type OnMistake = (mistake: ConfigError) => void

/** The variable that sets a directive. Further lines of one may stand in numbered variables, as `RESPCAST_CONF_HISTORY_2`. */
export function variableOf(directive: string, line = 1): string {
  return PREFIX + directive.toUpperCase().replaceAll('-', '_') + (line > 1 ? `_${line}` : '')
}

export function readEnvironment(env: Environment, onMistake: OnMistake): Statement[] {
  const padded = (variable: string): string =>
    variable.replace(/(?<=_)\d+$/, (digits) => digits.padStart(9, '0'))
  return Object.keys(env)
    .filter((variable) => variable.startsWith(PREFIX))
    .toSorted((a, b) => (padded(a) < padded(b) ? -1 : 1))
    .flatMap((variable) => {
      try {
        return readVariable(variable, env)
      } catch (error) {
        if (!(error instanceof ConfigError)) throw error
        onMistake(error)
        return []
      }
    })
}

function readVariable(variable: string, env: Environment): Statement[] {
  const text = toByteString(env[variable] ?? '')
  const written = variable.slice(PREFIX.length).toLowerCase().replaceAll('_', '-')
  const unnumbered = written.replace(/-\d+$/, '')
  const name = findDirective(unnumbered)?.type === 'lines' ? unnumbered : written
  const directive = findDirective(name)
  const where = variablePlace(variable)
  // Splitting would report a JSON array as unbalanced quotes.
  const foreign = directive?.type === 'list' && foreignListSyntax(text)
  if (foreign) throw new ConfigError(where, '', name, foreign, LIST_REMEDY)
  // A single value may hold anything; quoting matters only for directives of several words.
  const values =
    directive && isOneWord(directive)
      ? [{ words: [text], hashes: [] }]
      : splitLines(name === 'user' ? fromAclFile(text) : text, where, name).filter(
          ({ words: [first] }) => directive?.type !== 'lines' || first !== '',
        )
  return values.map((value) => {
    // A line that was pasted from a configuration file starts with the directive.
    const skipped = Number(
      directive?.type === 'lines' && value.words[0] === name && !isValid(directive, value.words),
    )
    const words = value.words.slice(skipped)
    const hashes = value.hashes.map((at) => at - skipped)
    const line = [name, ...words].join(' ')
    const resolved = name === 'user' ? words.map((word) => ruleOf(word, env, where)) : words
    return { name, words: resolved, hashes, text: line, kind: 'environment', where }
  })
}

/** Replaces {@link PASSWORD_FROM} with the rule that adds the password. */
function ruleOf(word: string, env: Environment, where: string): string {
  const variable = PASSWORD_FROM.exec(word)?.[1]
  if (variable === undefined) return word
  const password = toByteString(env[variable] ?? '')
  if (password === '')
    throw new ConfigError(where, '', 'user', `${variable} is not set`, 'Set it to the password.')
  return `>${password}`
}

/** Accepts a pasted ACL file, even from a form that has joined its lines. */
function fromAclFile(text: string): string {
  const lines = text
    .replace(/^\xef\xbb\xbf/, '')
    .replaceAll(/^[ \t]*#.*/gm, '')
    .split('\n')
  const isPasted = (line: string): boolean => line.trimStart().search(USER_KEYWORD) === 0
  if (!lines.some(isPasted)) return text
  return lines
    .map((line) => (isPasted(line) ? line.replaceAll(USER_KEYWORD, '\n') : line))
    .join('\n')
}

function splitLines(
  text: string,
  where: string,
  name: string,
): Pick<Statement, 'words' | 'hashes'>[] {
  // A blank line must not empty the list before it.
  const lines = text
    .replace(/^\xef\xbb\xbf/, '')
    .split('\n')
    .filter((line) => /[^ \t\r]/.test(line))
  return (lines.length === 0 ? [''] : lines).map((line) => {
    const words = splitWords(line)
    if (words) return { words: words.length === 0 ? [''] : words, hashes: unquotedHashes(line) }
    if (/^\s*\[\s*["']/.test(text))
      throw new ConfigError(
        where,
        '',
        name,
        'the value is a JSON array',
        'Write it as in a configuration file.',
      )
    throw new ConfigError(
      where,
      '',
      name,
      'unbalanced quotes',
      /\s#/.test(line)
        ? `Close each quote. ${COMMENT_REMEDY}`
        : 'Close each quote, and follow it with a space or the end of the value.',
    )
  })
}

const VARIABLE_PLACE = 'environment '

/** The `where` of a value from a variable. */
export function variablePlace(variable: string): string {
  return VARIABLE_PLACE + variable
}

/** Recognizes {@link variablePlace}. */
export function isVariablePlace(where: string): boolean {
  return where.startsWith(VARIABLE_PLACE)
}
