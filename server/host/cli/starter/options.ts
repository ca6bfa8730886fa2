import { hasParameter } from '../../../../shared/protocol/hook/pattern.ts'
import { toByteString } from '../../../foundation/base/byte-string.ts'
import { findDirective, type Directive } from '../../../foundation/config/directives.ts'
import { LIST_FORM, readList } from '../../../foundation/config/lists.ts'
import { readOrigins } from '../../../foundation/config/origins.ts'
import {
  concernsChannels,
  readChannels,
  SAMPLE_CHANNELS,
} from '../../../foundation/config/starter/users.ts'
import { parseValue } from '../../../foundation/config/values.ts'
import type { Arguments } from '../syntax/parse.ts'
import type { INIT } from '../syntax/table.ts'

/** The flag of each directive whose lines start with a channel pattern. */
const RULE_FLAGS = {
  history: '--history',
  presence: '--presence',
  'publish-hook': '--hook',
} as const

type RuleName = keyof typeof RULE_FLAGS

/** The application's facts. No text contains a quote or a line break. */
export interface InitOptions {
  readonly folder: string
  readonly isEnv: boolean
  readonly issuer: string
  readonly audience: string
  readonly channels: readonly string[]
  readonly origins: readonly string[]
  /** Lines, without the directive. */
  readonly rules: Readonly<Record<RuleName, readonly string[]>>
}

/** @returns The options, or what is wrong with the arguments. */
export function readOptions({ flags, words }: Arguments<typeof INIT>): InitOptions | string {
  const folder = words[0]?.text
  if (folder === '-') return 'the files cannot go to standard output. Name a folder, or use --env'
  for (const [name, values] of Object.entries(flags)) {
    if (name === '--channels' || name === '--origin') continue
    if ([values ?? []].flat().some((value) => /[\0-\x1f"'\\]| #/.test(value)))
      return `${name} cannot contain quotes, backslashes, comments or control characters`
  }
  const valuesOf = (flag: keyof typeof flags): string[] =>
    [flags[flag] ?? []].flat().map((value) => value.trim())
  const [issuer = 'respcast'] = valuesOf('--issuer')
  const [audience = 'respcast'] = valuesOf('--audience')
  if (![issuer, audience].every((value) => /^\S+$/.test(value)))
    return '--issuer and --audience take one word each'
  const isEnv = flags['--env'] !== undefined
  if (isEnv && (folder ?? valuesOf('--env')[0]))
    return '--env writes no files, so it takes no folder or value'
  const needValues = ['--channels', '--origin', '--hook'] as const
  const empty = needValues.find((flag) => valuesOf(flag).includes(''))
  if (empty) return `${empty} requires a value`
  const lists = valuesOf('--channels')
  const channels = itemsOf(lists.length > 0 ? lists : [SAMPLE_CHANNELS], readChannels)
  if (typeof channels === 'string') return `--channels: ${channels}`
  const origins = itemsOf(valuesOf('--origin'), readOrigins)
  if (typeof origins === 'string') return `--origin: ${origins}`
  const rulesOf = (flag: keyof typeof flags): string[] =>
    valuesOf(flag).flatMap((value) =>
      value === '' ? channels : value.split(/ *, */).filter(Boolean),
    )
  const rules = {
    history: rulesOf('--history').map(withSender),
    presence: rulesOf('--presence'),
    'publish-hook': valuesOf('--hook').flatMap(hookRules),
  }
  return (
    problemOfRules(rules, channels) ?? {
      folder: folder ?? '.',
      isEnv,
      issuer,
      audience,
      channels,
      origins,
      rules,
    }
  )
}

/** Reads each value of a repeated flag by itself. */
function itemsOf(values: readonly string[], read: typeof readChannels): string[] | string {
  const lists = values.map(read)
  const problem = lists.find((list) => typeof list === 'string')
  const items = lists.flat()
  const isUnsafe = items.some((item) => /[\0-\x1f\\]/.test(item))
  if (problem !== undefined) return `${problem}. ${LIST_FORM}`
  return isUnsafe ? 'it cannot contain backslashes or control characters' : items
}

function withSender(rule: string): string {
  return / sender( |$)/i.test(rule) ? rule : `${rule} sender yes`
}

function hookRules(value: string): string[] {
  const [, patterns = '*', url = value] = /^(?:(.+?)[ =]+)??(\w+:\/\/\S+)$/.exec(value) ?? []
  return (patterns.match(/[^ ,]+/g) ?? []).map((pattern) => `${pattern} ${url}`)
}

function problemOfRules(
  rules: InitOptions['rules'],
  channels: readonly string[],
): string | undefined {
  for (const [name, flag] of Object.entries(RULE_FLAGS)) {
    for (const words of rules[name as RuleName].map((rule) => rule.split(/ +/))) {
      const parsed = parseValue(findDirective(name) as Directive, words.map(toByteString))
      if ('reason' in parsed) return `${flag}: ${parsed.reason}`
      const [pattern = ''] = words
      const items = readList(pattern)
      if (typeof items === 'string')
        return `${flag}: ${items}. Write only the patterns, separated by commas`
      if (items[0] !== pattern) return `${flag}: write only the patterns, separated by commas`
      if (hasParameter(pattern) && !channels.includes(pattern))
        return `${flag}: ${pattern} is a template, and a separate server knows only globs. Write * for each parameter, as in room:*. If the braces are a hash tag, add the pattern to --channels too`
      if (!concernsChannels(toByteString(pattern), channels.map(toByteString)))
        return `${flag}: no page could use ${pattern}. Add it to --channels`
    }
  }
  return undefined
}
