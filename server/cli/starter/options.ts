import { toByteString } from '../../base/byte-string.ts'
import { findDirective, type Directive } from '../../config/directives.ts'
import { readList } from '../../config/lists.ts'
import { readOrigins } from '../../config/origins.ts'
import { concernsChannels, readChannels, SAMPLE_CHANNELS } from '../../config/starter/users.ts'
import { parseValue } from '../../config/values.ts'

/** The text of `--help`. */
export const USAGE = `Usage: respcast init [folder] [flags]

Creates a starter configuration in a folder (by default the current one): respcast.conf, users.acl with an admin user, a backend
user and a role, backend-password, backend.env, and jwt-secret, the token signing secret. Existing files are never overwritten.

  --channels <patterns>   your application's channels, such as 'room:*,org:*'; those of the guides by default
  --origin <origins>      the origins of your pages, such as https://app.example.com
  --history [patterns]    keep these channels' messages and senders, or pass a whole rule: 'answer:* count 20000'
  --presence [patterns]   track who is subscribed to these channels
  --hook [pattern] <url>  let your backend check messages from browsers; creates hook-secret
  --issuer <text>         the expected iss claim of your tokens, respcast by default
  --audience <text>       the expected aud claim of your tokens, respcast by default
  --env                   print the variables for respcast --platform, and write no files

Separate several values with commas, or repeat the flag. Without a pattern, a flag applies to all your channels.
`

/** Flags of `respcast init`. */
export const INIT_FLAGS: readonly string[] = USAGE.match(/(?<=^ {2})--\w+/gm) ?? []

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
export function readOptions(args: readonly string[]): InitOptions | string {
  const folder = args[0]?.startsWith('-') ? undefined : args[0]
  const flags = readFlags(args.slice(folder === undefined ? 0 : 1))
  if (typeof flags === 'string') return flags
  const valuesOf = (flag: string): string[] =>
    flags.flatMap(([name, ...words]) => (name === flag ? words.join(' ').trim() : []))
  const [issuer = 'respcast', audience = 'respcast'] = ['--issuer', '--audience'].map((flag) =>
    valuesOf(flag).at(-1),
  )
  if (![issuer, audience].every((value) => /^\S+$/.test(value)))
    return '--issuer and --audience take one word each'
  const isEnv = valuesOf('--env').length > 0
  if (isEnv && (folder ?? valuesOf('--env').join('')))
    return '--env writes no files, so it takes no folder or value'
  const empty = ['--channels', '--origin', '--hook'].find((flag) => valuesOf(flag).includes(''))
  if (empty) return `${empty} requires a value`
  if (flags.some((words) => words[0] === '--channels' && words.length > 2))
    return "--channels takes one quoted list, such as 'room:*,org:*', and the folder comes first"
  const lists = valuesOf('--channels')
  const channels = itemsOf(lists.length > 0 ? lists : [SAMPLE_CHANNELS], readChannels)
  if (typeof channels === 'string') return `--channels: ${channels}`
  const origins = itemsOf(valuesOf('--origin'), readOrigins)
  if (typeof origins === 'string') return `--origin: ${origins}`
  const rulesOf = (flag: string): string[] =>
    valuesOf(flag).flatMap((value) =>
      value === '' ? channels : value.split(/ *, */).filter(Boolean),
    )
  const rules = {
    history: rulesOf('--history').map((rule) => (rule.includes(' ') ? rule : `${rule} sender yes`)),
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

/** Reads each value of a repeated flag by itself, so that a comment ends with its value. */
function itemsOf(values: readonly string[], read: typeof readChannels): string[] | string {
  const lists = values.map(read)
  const problem = lists.find((list) => typeof list === 'string')
  const items = lists.flat()
  const isUnsafe = items.some((item) => /[\0-\x1f\\]/.test(item))
  return problem ?? (isUnsafe ? 'it cannot contain backslashes or control characters' : items)
}

/** @returns Each flag with the words after it. */
function readFlags(args: readonly string[]): string[][] | string {
  const flags: string[][] = []
  for (const arg of args) {
    const last = flags.at(-1)
    if (last && !arg.startsWith('--')) last.push(arg)
    else flags.push(/^([^=]*)=(.*)$/s.exec(arg)?.slice(1) ?? [arg])
  }
  for (const [name = '', ...words] of flags) {
    if (!INIT_FLAGS.includes(name)) return `unknown option '${name}'`
    if (name === '--channels' || name === '--origin') continue
    if (/[\0-\x1f"'\\]| #/.test(words.join(' ')))
      return `${name} cannot contain quotes, backslashes, comments or control characters`
  }
  return flags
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
      if (typeof items === 'string') return `${flag}: ${items}`
      if (items[0] !== pattern) return `${flag}: write only the patterns, separated by commas`
      if (!concernsChannels(toByteString(pattern), channels.map(toByteString)))
        return `${flag}: no page could use ${pattern}. Add it to --channels`
    }
  }
  return undefined
}
