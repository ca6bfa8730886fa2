import { optionNames } from '../../../shared/base/options.ts'
import { quoteWord } from '../../../shared/base/words.ts'
import { toByteString } from '../base/byte-string.ts'
import { loneHashes } from './comments.ts'
import { findDirective, type Directive } from './directives.ts'
import { ConfigError, type Statement } from './parse.ts'
import { BLANKS, isOneWord, isValid, splitArgument } from './words.ts'

type Word = string | number | bigint | boolean

/**
 * The value of a directive in the plugin's options: one value, an array of words, or an array of lines. `undefined` is in the type so
 * that `process.env.NAME` compiles. It is rejected at run time, because a missing variable must not turn a password off.
 */
export type DirectiveValue = Word | readonly (Word | readonly Word[])[] | undefined

type Words = readonly string[]

/**
 * Converts the plugin's `directives` option to statements.
 *
 * @throws {ConfigError} A value has a type that its directive cannot take.
 */
export function optionStatements(
  directives: Readonly<Record<string, DirectiveValue>>,
): Statement[] {
  // A class may have getters that are not directives.
  const names = optionNames(directives).filter(
    (name) => Object.hasOwn(directives, name) || findDirective(name),
  )
  return names.flatMap((name) =>
    linesOf(name, directives[name]).map((words) => ({
      name,
      words,
      hashes: loneHashes(words),
      text: [name, ...words.map(quoteWord)].join(' '),
      kind: 'option',
      where: placeOf(name),
    })),
  )
}

function placeOf(name: string): string {
  return `option directives['${name}']`
}

function linesOf(name: string, value: DirectiveValue): Words[] {
  const directive = findDirective(name)
  // The loader reports the unknown name.
  if (!directive) return [['']]
  const { type } = directive
  // A line may contain a switch, as in `['room:*', 'sender', true]`.
  const mayBeSwitch =
    type === 'boolean' || type === 'enumeration' || (type === 'lines' && Array.isArray(value))
  const wordOf = (item: unknown): string => toWord(name, item, mayBeSwitch)
  if (!Array.isArray(value)) return splitText(directive, wordOf(value))
  const items: readonly unknown[] = value
  if (items.length === 0) return []
  if (!items.some((item) => Array.isArray(item))) return flatLines(directive, items.map(wordOf))
  return items.flatMap((item) =>
    Array.isArray(item) ? [item.map(wordOf)] : splitText(directive, wordOf(item)),
  )
}

/** A flat array is the words of one line, as in `['room:*', 'count', 5]`, or several lines, as in `['room:* count 5', 'chat:*']`. */
function flatLines(directive: Directive, items: Words): Words[] {
  if (directive.type === 'buffer-limits') return [items.flatMap(splitArgument)]
  if (directive.type !== 'lines') return [items]
  const lines = items.flatMap((item) => splitText(directive, item))
  const areLines = BLANKS.test(items[0] ?? '') && lines.every((line) => isValid(directive, line))
  return areLines || !isValid(directive, items) ? lines : [items]
}

function splitText(directive: Directive, text: string): Words[] {
  if (isOneWord(directive) || directive.name === 'include') return [[text]]
  if (directive.type !== 'lines') return [splitArgument(text)]
  const lines = text.split('\n').filter((line) => line.trim() !== '')
  return lines.map((line) => {
    const words = splitArgument(line)
    // A final space stands for an empty word: `'rename-command': 'CONFIG '` disables the command.
    const withEmpty = [...words, '']
    const endsEmpty = line.endsWith(' ') && !isValid(directive, words)
    return endsEmpty && isValid(directive, withEmpty) ? withEmpty : words
  })
}

function toWord(name: string, item: unknown, mayBeSwitch: boolean): string {
  if (typeof item === 'string') return toByteString(item)
  if (typeof item === 'bigint' || (typeof item === 'number' && Number.isFinite(item))) {
    return String(item)
  }
  if (typeof item === 'boolean' && mayBeSwitch) return item ? 'yes' : 'no'
  // An object may hold a secret, so only its type is shown.
  const shown =
    item && (typeof item === 'object' || typeof item === 'function') ? `of type ${typeof item}` : ''
  throw new ConfigError(
    placeOf(name),
    '',
    name,
    `the value is ${shown || String(item)}`,
    item === undefined
      ? 'Set the variable that it comes from, or remove the option. If it is in .env, load that first with process.loadEnvFile(): Vite does not put it into process.env.'
      : "Use a string, a number or an array of them, or '' for an empty value.",
  )
}
