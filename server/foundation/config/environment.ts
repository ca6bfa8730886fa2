import { splitWords } from '../../../shared/base/words.ts'
import { toByteString } from '../base/byte-string.ts'
import { COMMENT_REMEDY, unquotedHashes } from './comments.ts'
import { findDirective } from './directives.ts'
import { LIST_FORM, readList } from './lists.ts'
import { ConfigError, type Statement } from './parse.ts'
import { isOneWord } from './words.ts'

/** Prefix of the environment variables that count; clusters inject others that begin with `RESPCAST_`. */
const PREFIX = 'RESPCAST_CONF_'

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
  const written = variable.slice(PREFIX.length).toLowerCase().replaceAll('_', '-')
  const unnumbered = written.replace(/-\d+$/, '')
  const name = findDirective(unnumbered)?.type === 'lines' ? unnumbered : written
  const where = variablePlace(variable)
  return linesOf(env[variable] ?? '', name, where).map(({ words, hashes }) => {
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

/** Splits a variable's value as its directive needs it. */
function linesOf(text: string, name: string, where: string): Pick<Statement, 'words' | 'hashes'>[] {
  const directive = findDirective(name)
  // A single value may hold anything; quoting matters only for directives of several words.
  if (!directive || isOneWord(directive)) return [{ words: [toByteString(text)], hashes: [] }]
  if (directive.type === 'list') return [{ words: itemsOf(text, name, where), hashes: [] }]
  const lines = text
    .replace(/^\ufeff/, '')
    .split('\n')
    .filter((line) => /[^ \t\r]/.test(line))
  return lines.map(toByteString).flatMap((line) => {
    const words = splitWords(line)
    // An empty variable may be left with its quotes.
    if (words) return words[0] === '' ? [] : { words, hashes: unquotedHashes(line) }
    const remedy = `Close each quote, and write no JSON array. ${COMMENT_REMEDY}`
    throw new ConfigError(where, '', name, 'unbalanced quotes', remedy)
  })
}

function itemsOf(text: string, name: string, where: string): string[] {
  const items = readList(text)
  if (typeof items === 'string') throw new ConfigError(where, '', name, items, LIST_FORM)
  // As in Redis, the only word of a list is split at spaces.
  if (items.length === 1 && items[0]?.includes(' '))
    throw new ConfigError(
      where,
      '',
      name,
      'the only item cannot contain a space',
      'Repeat it: ["a b","a b"].',
    )
  return items.length === 0 ? [''] : items.map(toByteString)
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
