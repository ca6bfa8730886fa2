import { ALL_COMMANDS } from '../../server/commands/command/commands.ts'
import type { CommandSpec } from '../../server/commands/command/context.ts'
import { withGenerated } from './generated.ts'

/** The pages that explain the commands with an entry. A subcommand defaults to the page of its container. */
const DETAILS: Readonly<Record<string, string>> = {
  xpublish: 'protocol.md#publishing-once',
  xcheck: 'protocol.md#checking-a-waiting-message',
  xsubscribe: 'protocol.md#history',
  xunsubscribe: 'protocol.md#history',
  xrange: 'protocol.md#history',
  xrevrange: 'protocol.md#history',
  xread: 'protocol.md#reading-with-xread',
  xtrim: 'protocol.md#history',
  xdel: '../guides/history.md#delete-messages',
  xscan: 'protocol.md#listing-channels-with-xscan',
  xposition: 'protocol.md#history',
  presence: 'protocol.md#presence',
  token: 'revocation.md#list-and-lift-revocations',
  'token|revoke': 'revocation.md#syntax',
  'token|explain': '#explain-a-command',
  'token|why': '#explain-a-command',
  respcast: '#respcast-subcommands',
  'respcast|audit': 'revocation.md#audit-log',
  'respcast|drain': '../operate/operations.md#draining',
  'respcast|fleet': '#asking-every-gateway',
  'respcast|nodes': '../operate/scaling.md#monitor-the-fleet',
  'respcast|ticket': '../operate/console.md#session-tickets',
}

/** Sections by container. The other commands are in the first. */
const SECTIONS = {
  '': 'Publishing and history',
  presence: 'Presence',
  token: 'Tokens',
  respcast: 'Operations',
} as const

/** Redis commands that keep their purpose, and how they differ. */
const CHANGES: Readonly<Record<string, string>> = {
  'publish spublish':
    "A [hook](../guides/publishing.md) can change or reject a token session's message. Gateways [count receivers differently](gateways.md#guarantees).",
  'subscribe psubscribe ssubscribe':
    'A gateway waits for its upstream, and can reply `TRYAGAIN`. `SUBSCRIBE` also joins a room with [presence](../guides/presence.md).',
  pubsub: 'Includes followers and [all gateways](gateways.md#pubsub).',
  'auth hello':
    'Accept a [token](tokens.md#log-in): `AUTH jwt <token>`, or as the password of `default`, even if that user has `nopass`.',
  reset: 'Keeps RESP3 on a [WebSocket](protocol.md#differences-from-tcp).',
  ping: 'Special messages request a [checkpoint](protocol.md#detecting-missed-messages) or the [retry window](protocol.md#publishing-once).',
  'client|kill':
    'Adds the filters `JWT-SUB`, `JWT-JTI`, `JWT-ISS` and `TRANSPORT`, and reaches [all gateways](gateways.md#killing-clients).',
  'client|list client|info info': 'Have [more fields](#info).',
  'acl|setuser acl|deluser acl|load':
    'Also edit [roles and ceilings](../operate/revocation.md#remove-permissions-from-live-sessions), on [all gateways](gateways.md#editing-users).',
  config: "Covers Respcast's [directives](directives.md), on one gateway.",
  shutdown: 'Stops [all workers](../operate/scaling.md#signals-and-commands).',
}

/** The text of docs/reference/commands.md with current entries between its markers. */
export function withCommands(page: string): string {
  return withGenerated(page, 'server/commands/command', commandsManual())
}

/** The entries of the commands. */
export function commandsManual(): string {
  const entries = ALL_COMMANDS.filter(hasEntry).toSorted((a, b) => (a.name < b.name ? -1 : 1))
  const sections = Object.entries(SECTIONS).map(([key, title]) => {
    const own = entries.filter(({ name }) => (rootOf(name) in SECTIONS ? rootOf(name) : '') === key)
    return `\n## ${title}\n${own.map(entryOf).join('')}`
  })
  const changes = Object.entries(CHANGES).map(
    ([names, change]) => `| ${listOf(names.split(' '))} | ${change} |\n`,
  )
  const described = [...Object.keys(DETAILS), ...Object.keys(CHANGES).join(' ').split(' ')]
  const others = ALL_COMMANDS.map(({ name }) => name).filter(
    (name) => !name.includes('|') && !described.includes(name),
  )
  return `${sections.join('')}
## Changed Redis commands

| Command | Change |
|---|---|
${changes.join('')}
## Other Redis commands

Respcast also knows ${listOf(others.toSorted())}.

[Redis compatibility](compatibility.md) lists those that have no effect or are rejected, and the differences in edge cases.
`
}

/** Respcast's own commands have its version in `since`. Redis' stream commands take channels here, so they need an entry too. */
function hasEntry({ name, since, group, handler }: CommandSpec): boolean {
  const isOwn = since.startsWith('0.') || group === 'stream'
  return isOwn && handler !== undefined && !name.endsWith('|help')
}

function entryOf({ name, syntax = '', summary, categories, authorizedAs }: CommandSpec): string {
  const details = DETAILS[name] ?? DETAILS[rootOf(name)]
  if (details === undefined) throw new Error(`add the page that explains ${name} to DETAILS`)
  const forms = typeof syntax === 'string' ? [[syntax, summary]] : syntax
  const usage = forms.map(([form, ...help]) => {
    const block = form === '' ? '' : `\`\`\`text\n${titleOf(name)} ${form}\n\`\`\`\n\n`
    // Markdown would take a placeholder for an HTML tag.
    return block + help.join(' ').replaceAll(/<.+?>/g, '`$&`')
  })
  const isAdmin = categories.join(' ') === 'admin slow dangerous'
  const listed = categories.map((category) => `\`@${category}\``).join(', ')
  const acl = authorizedAs ? `\`+${authorizedAs}\` (${listed})` : listed
  return `
### ${titleOf(name)}

${usage.join('\n\n')} [Details](${details}).
${isAdmin && !authorizedAs ? '' : `\nACL: ${acl}\n`}`
}

function rootOf(name: string): string {
  return name.replace(/\|.*/, '')
}

function titleOf(name: string): string {
  return name.replace('|', ' ').toUpperCase()
}

function listOf(names: readonly string[]): string {
  return names.map((name) => `\`${titleOf(name)}\``).join(', ')
}
