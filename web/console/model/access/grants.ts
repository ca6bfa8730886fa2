import { byteString, utf8Bytes } from '../../../../shared/base/bytes.ts'
import type { RespValue } from '../../../../shared/protocol/resp/types.ts'
import { quoteText } from '../../../../shared/base/words.ts'
import { listOf, recordOf, textOf } from '../reply.ts'
import { compareRules, wordsOf, type RuleChange } from './acl-rules.ts'

/** The Pub/Sub commands that need a channel. */
export const CHANNEL_COMMANDS: readonly string[] = [
  'subscribe',
  'psubscribe',
  'ssubscribe',
  'publish',
  'spublish',
]

/** The other commands that a role can grant. */
const OTHER_COMMANDS: readonly string[] = [
  'xsubscribe',
  'xrange',
  'xrevrange',
  'xread',
  'xposition',
  'presence',
]

/** Rules that stand for several commands, which RESPCAST CHECK lists one by one. */
const GROUPS: ReadonlyMap<string, readonly string[]> = new Map([
  [
    '@stream',
    [
      'xsubscribe',
      'xunsubscribe',
      'xrange',
      'xrevrange',
      'xread',
      'xposition',
      'xtrim',
      'xdel',
      'xscan',
    ],
  ],
  [
    'presence',
    ['watch', 'unwatch', 'set', 'count', 'scan', 'help'].map((name) => `presence|${name}`),
  ],
])

/** The check boxes of a row: the label of each rule. */
export const ROW_CHOICES: ReadonlyMap<string, string> = new Map([
  ...CHANNEL_COMMANDS.map((name) => [name, name] as const),
  ['@stream', 'history'],
  ['presence', 'presence'],
])

/** The effect of one selector: each of its commands is allowed on each of its channels. */
export interface Grant {
  readonly commands: readonly string[]
  readonly channels: readonly string[]
}

/** Answer of RESPCAST CHECK. */
export interface CheckedRules {
  readonly warnings: readonly string[]
  readonly grants: readonly Grant[]
}

/** A row of the editor of roles. */
export interface GrantRow {
  /** Those without a check box are kept: they count if the role is also a ceiling. */
  readonly commands: readonly string[]
  /** Space-separated, as typed. */
  readonly channels: string
}

/** Reads the reply of RESPCAST CHECK. */
export function readCheck(reply: RespValue): CheckedRules {
  const texts = (record: RespValue, name: string): string[] =>
    listOf(recordOf(record).get(name)).map((each) => textOf(each))
  return {
    warnings: texts(reply, 'warnings'),
    grants: listOf(recordOf(reply).get('grants')).map((grant) => ({
      commands: texts(grant, 'commands'),
      channels: texts(grant, 'channels'),
    })),
  }
}

/** The grants of a role as rows; undefined if rows would lose something, as of `+publish|channel` or the empty channel. */
export function rowsOf(grants: readonly Grant[]): readonly GrantRow[] | undefined {
  const isSpecial = ({ commands, channels }: Grant): boolean =>
    channels.includes('') || commands.some(hasFirstArgument)
  if (grants.some(isSpecial)) return undefined
  return grants
    .map(({ commands, channels }) => ({
      commands: grouped(commands),
      channels: channels.join(' '),
    }))
    .filter(({ commands, channels }) => commands.length > 0 || channels !== '')
}

function hasFirstArgument(name: string): boolean {
  return needsChannel(name) && name.includes('|') && !name.startsWith('presence|')
}

function grouped(commands: readonly string[]): readonly string[] {
  const whole = [...GROUPS].filter(([, names]) => names.every((name) => commands.includes(name)))
  const covered = whole.flatMap(([, names]) => names)
  return [...commands.filter((name) => !covered.includes(name)), ...whole.map(([rule]) => rule)]
}

/** The rules of a role with one selector for each row. */
export function rulesOfRows(rows: readonly GrantRow[]): string[] {
  const selectors = rows.map(({ commands, channels }) => {
    const patterns = wordsOf(channels).map((channel) => inSelector(`&${channel}`))
    // A rule for XRANGE also allows XREAD, unless that has its own.
    const denied =
      commands.includes('xrange') && !commands.includes('xread') && !commands.includes('@stream')
        ? ['-xread']
        : []
    return `(${['resetchannels', ...patterns, '-@all', ...commands.map((name) => inSelector(`+${name}`)), ...denied].join(' ')})`
  })
  return ['resetchannels', '-@all', ...selectors]
}

/** Within a selector quotes count, and a word that ends with `)` would end it. */
function inSelector(rule: string): string {
  return /["']|\)$/.test(rule) ? quoteText(byteString(utf8Bytes(rule))) : rule
}

/**
 * Compares grants by what they allow, however the rules are spelled or grouped: `subscribe, publish on news:*`.
 *
 * @param isRole Commands that tokens cannot hold are left out.
 */
export function compareGrants(
  before: readonly Grant[],
  after: readonly Grant[],
  isRole: boolean,
): RuleChange {
  const { added, removed } = compareRules(
    permissionsOf(before, isRole),
    permissionsOf(after, isRole),
  )
  return { added: byChannel(added), removed: byChannel(removed) }
}

/** Each permission once, as `command` or `command channel`. */
function permissionsOf(grants: readonly Grant[], isRole: boolean): string[] {
  const all = grants.flatMap(({ commands, channels }) =>
    commands.flatMap((name) => {
      if (needsChannel(name)) return channels.map((channel) => `${name} ${channel}`)
      return isRole ? [] : [name]
    }),
  )
  return [...new Set(all)]
}

function byChannel(permissions: readonly string[]): string[] {
  const commands = new Map<string | undefined, string[]>()
  for (const permission of permissions) {
    const [name = '', channel] = permission.split(' ')
    commands.set(channel, [...(commands.get(channel) ?? []), name])
  }
  return [...commands].map(
    ([channel, names]) => names.join(', ') + (channel === undefined ? '' : ` on ${channel}`),
  )
}

function needsChannel(name: string): boolean {
  if (name === 'presence|unwatch' || name === 'presence|help') return false
  const command = name.replace(/\|.*/s, '')
  return CHANNEL_COMMANDS.includes(command) || OTHER_COMMANDS.includes(command)
}
