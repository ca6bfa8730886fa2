import { DIRECTIVES, SECTIONS, takesEffect } from '../../server/foundation/config/directives.ts'
import type { Directive, DirectiveName } from '../../server/foundation/config/directives.ts'
import { INT_MAX, LONG_MAX, UINT_MAX, ULONG_MAX } from '../../server/foundation/config/spec.ts'
import type { Bound, Spec } from '../../server/foundation/config/spec.ts'
import {
  CLUSTER_WITHOUT_EFFECT,
  KEYSPACE_WITHOUT_EFFECT,
  PERSISTENCE_WITHOUT_EFFECT,
  REPLICATION_WITHOUT_EFFECT,
} from '../../server/foundation/config/tables/keyspace.ts'
import { PROCESS_WITHOUT_EFFECT } from '../../server/foundation/config/tables/process.ts'
import { RETIRED_WITHOUT_EFFECT } from '../../server/foundation/config/tables/retired.ts'
import { withGenerated } from './generated.ts'

type Entry = readonly [name: string, spec: Spec]

const INTRODUCTION = `# Directives

You can set a directive in three places. Later ones override earlier ones:

1. The configuration file, in redis.conf syntax: \`http-port 8080\`
2. The environment: \`RESPCAST_CONF_HTTP_PORT=8080\`
3. The command line, \`--http-port 8080\`, or the [plugin's options](embedding.md#directives)

\`CONFIG GET\` shows the current value. \`CONFIG SET\` changes directives marked *live* immediately, and \`CONFIG REWRITE\`
saves them to the file. Directives marked *start* need a restart. A *public* default applies when \`http-bind\` is on a
public interface or a [proxy is trusted](../operate/proxies.md).

See [Value syntax](#value-syntax) for units, lists, comments and secrets. Redis directives that have no effect, and
retired ones, are listed in [Ignored directives](compatibility.md#ignored-directives).
`

const SYNTAX = `
## Value syntax

- **Memory** is a number of bytes, optionally with \`k\`, \`m\`, \`g\` (powers of 1000) or \`kb\`, \`mb\`, \`gb\` (powers of 1024).
- **Durations** take \`us\`, \`ms\`, \`s\`, \`m\`, \`h\`, \`d\` or \`w\`, as in \`500ms\` or \`1h30m\`, also within a line such as \`history room:* age 1h\`.
  A plain number has the directive's own unit, and so has the reply of \`CONFIG GET\`. Nothing is rounded.
- **Lists** are separated by spaces, not commas. \`""\` is an empty value. A second line of a list replaces the first.
  A variable also takes [commas or a JSON array](../operate/operations.md#file-formats).
- **Several words** can be separate arguments or one: \`--history 'room:*' count 5\` and \`--history 'room:* count 5'\` are the same rule.
- **Comments** must be on their own line: \`jwt-audience chat # production\` is rejected. In a file or environment variable,
  quote list values that start with \`#\` (\`jwt-audience chat "#ops"\`). Password hashes in \`user\` lines need no quotes. On
  the command line and in \`CONFIG SET\` of a list, \`#ops\` is a value and only a lone \`#\` counts as a comment.
- **Secrets** are write-only. \`CONFIG GET\` returns \`(redacted)\`, and \`CONFIG REWRITE\` leaves them where they are. The
  command line and \`CONFIG SET\` accept only the \`-file\` variant.
- **Passwords, passphrases and the query of a hook or JWKS URL** are redacted too. If you pass the redacted value to
  \`CONFIG SET\`, the current one stays. Anywhere else, \`(redacted)\` is an error.
- **A line** has at most 1 MiB, or 16 MiB if it defines a \`user\`.
- **Encodings**, line ends and stray quotes are covered in [File formats](../operate/operations.md#file-formats).
`

/** The directives that most deployments set. They open the manual and are not repeated under their topics. */
const COMMON: readonly DirectiveName[] = [
  'port',
  'bind',
  'http-port',
  'http-bind',
  'admin-port',
  'admin-bind',
  'ws-allowed-origins',
  'trusted-proxies',
  'jwt-issuer',
  'jwt-audience',
  'jwt-algorithms',
  'jwt-jwks-url',
  'jwt-public-key-file',
  'jwt-secret-file',
  'jwt-ceiling',
  'publish-hook',
  'publish-hook-secret-file',
  'requirepass',
  'aclfile',
  'user',
  'http-tls',
  'tls-port',
  'tls-cert-file',
  'tls-key-file',
  'upstream',
  'upstream-user',
  'upstream-password-file',
  'maxclients',
  'ws-max-payload',
  'metrics-token-file',
  'dir',
  'loglevel',
  'logfile',
  'drain-seconds',
]

const RESTRICTING_INTRODUCTION = `
### Unsupported access restrictions

In Redis or Valkey, these directives restrict access. Ignoring them would leave open something that you believe is closed,
so the values marked *rejected* stop the server from starting and fail in \`CONFIG SET\`. No other ignored directive
restricts anything that exists in Respcast.

`

/** The ignored directives by reason. The console shows the reason as their meaning. */
const IGNORED = [
  { title: 'Keyspace', reason: 'Respcast stores no keys.', table: KEYSPACE_WITHOUT_EFFECT },
  {
    title: 'Persistence',
    reason: 'Respcast writes no snapshots and no append-only file.',
    table: PERSISTENCE_WITHOUT_EFFECT,
  },
  {
    title: 'Replication',
    reason: 'Respcast has no keys to replicate.',
    table: REPLICATION_WITHOUT_EFFECT,
  },
  {
    title: 'Cluster bus',
    reason: 'Respcast never forms a Redis Cluster with other nodes.',
    table: CLUSTER_WITHOUT_EFFECT,
  },
  {
    title: 'Process and tuning',
    reason: 'Respcast does not have these Redis and Valkey features and tuning options.',
    table: PROCESS_WITHOUT_EFFECT,
  },
  {
    title: 'Retired directives',
    reason:
      'Respcast has retired these directives of its own. Remove them from your configuration.',
    table: RETIRED_WITHOUT_EFFECT,
  },
] as const

const BOUND_NAMES: ReadonlyMap<Bound, string> = new Map<Bound, string>([
  [INT_MAX, '2^31-1'],
  [UINT_MAX, '2^32-1'],
  [LONG_MAX, '2^63-1'],
  [ULONG_MAX, '2^64-1'],
])

/** The page docs/reference/directives.md: every directive that has an effect, the common ones first. */
export function directivesManual(): string {
  const common = COMMON.flatMap((name) => DIRECTIVES.filter((each) => each.name === name))
  const isCommon = ([name]: Entry): boolean => common.some((each) => each.name === name)
  const topics = SECTIONS.map(({ title, table }) => {
    const entries = Object.entries<Spec>(table).filter(([, spec]) => takesEffect(spec))
    if (entries.length === 0) return ''
    const above = entries.filter(isCommon).map(([name]) => code(name))
    const pointer =
      above.length === 0 ? '' : `See also [above](#common-directives): ${above.join(', ')}.\n\n`
    return `\n## ${title}\n\n${pointer}${tableOf(entries.filter((entry) => !isCommon(entry)))}`
  })
  const first = tableOf(common.map((directive) => [directive.name, directive]))
  return `${INTRODUCTION}\n## Common directives\n\n${first}${topics.join('')}${SYNTAX}`
}

/** The text of docs/reference/compatibility.md with the current ignored directives between its markers. */
export function withIgnoredDirectives(page: string): string {
  return withGenerated(page, 'server/foundation/config', ignoredDirectivesManual())
}

/** Every directive without effect but the hidden ones. */
export function ignoredDirectivesManual(): string {
  const groups = IGNORED.map(({ title, reason, table }) => {
    const entries = Object.entries<Spec>(table).filter(isListed)
    const lists = ['kept', 'fixed'].map((change) => {
      const items = entries.filter(([, spec]) => changeOf(spec) === change).map(itemOf)
      return items.length === 0 ? '' : `- *${change}*: ${items.join(', ')}\n`
    })
    return `\n### ${title}\n\n${reason}\n\n${lists.join('')}`
  })
  const restricting = DIRECTIVES.filter(({ closes }) => closes)
  const table = tableOf(restricting.map((directive) => [directive.name, directive]))
  return RESTRICTING_INTRODUCTION + table + groups.join('')
}

/** The module web/console/model/directive-data.ts. Its rows are tuples, because keys would add to the console's bundle. */
export function directiveData(): string {
  const described = (directives: readonly Directive[]): string =>
    arrayOf(
      directives.map((each) => [
        each.name,
        typeOf(each),
        defaultOf(each),
        changeOf(each),
        meaningOf(each),
      ]),
    )
  const groups = IGNORED.map(({ reason, table }) => {
    const entries = Object.entries<Spec>(table).filter(isListed)
    const rows = entries.map(([name, spec]) => [name, spec.default || '""', changeOf(spec)])
    return `[${JSON.stringify(reason)}, ${arrayOf(rows)}]`
  })
  const repeated = DIRECTIVES.filter(({ type }) => type === 'lines').map(({ name }) => name)
  return `// Generated from server/foundation/config/tables by \`npm run references\`. Do not edit.

type Row = readonly [name: string, type: string, initial: string, change: string, meaning: string]
type Group = readonly [reason: string, rows: readonly [name: string, initial: string, change: string][]]

/** The directives that have an effect. */
export const EFFECTIVE: readonly Row[] = ${described(DIRECTIVES.filter(takesEffect))}

/** The unsupported access restrictions. */
export const RESTRICTING: readonly Row[] = ${described(DIRECTIVES.filter(({ closes }) => closes))}

/** The other directives without effect, by reason. */
export const IGNORED: readonly Group[] = [${groups.join(', ')}]

/** The directives whose value has a line for each time that a config file names them. */
export const REPEATED: readonly string[] = ${JSON.stringify(repeated)}
`
}

/** An array literal with one row per line. The console shows plain text, so code spans lose their backticks. */
function arrayOf(rows: readonly (readonly string[])[]): string {
  return `[\n${rows.map((row) => `  ${JSON.stringify(row).replaceAll('`', '')},\n`).join('')}]`
}

/** Reports whether an ignored directive is listed under its reason. */
function isListed([, { hidden, closes }]: Entry): boolean {
  return !hidden && !closes
}

function code(text: string): string {
  return `\`${text}\``
}

function itemOf([name, spec]: Entry): string {
  const aliases = spec.aliases ? ` (${spec.aliases.map(code).join(', ')})` : ''
  return code(name) + aliases
}

function tableOf(entries: readonly Entry[]): string {
  const rows = entries.map(([name, spec]) => {
    const names = [name, ...(spec.aliases ?? [])].map(code).join(', ')
    return `| ${names} | ${typeOf(spec)} | ${defaultOf(spec)} | ${changeOf(spec)} | ${meaningOf(spec).replaceAll('|', '\\|')} |\n`
  })
  return `| Directive | Value | Default | Change | Description |\n|---|---|---|---|---|\n${rows.join('')}`
}

function defaultOf(spec: Spec): string {
  const fallback = spec.type === 'lines' ? '' : code(spec.default || '""')
  const beyond = spec.beyondLoopback === undefined ? '' : `; public ${code(spec.beyondLoopback)}`
  return fallback + beyond
}

function meaningOf({ text, closes, file, reloaded }: Spec): string {
  if (file && reloaded) return `${text} Reread on \`SIGHUP\`.`
  if (!closes) return text
  const [harmless = ''] = closes.harmless
  const others =
    closes.harmless.length > 1
      ? 'except for data type modules'
      : `unless ${harmless === '' ? 'empty' : code(harmless)}`
  return `${text} *Rejected* ${others}: ${closes.why}. ${closes.remedy}`
}

function typeOf(spec: Spec): string {
  const unit = spec.unit === undefined ? '' : ` ${spec.unit}`
  switch (spec.type) {
    case 'boolean':
      return 'yes, no'
    case 'integer':
      return `${rangeOf(spec)}${unit}`
    case 'seconds':
      return `seconds, ${rangeOf(spec)}`
    case 'octal':
      return 'octal'
    case 'memory':
      return `memory, ${rangeOf(spec)}`
    case 'memory-or-percent':
      return 'memory or percent'
    case 'enumeration':
      return spec.values?.join(', ') ?? ''
    case 'flags':
      return `any of ${spec.values?.join(', ')}`
    case 'string':
      return spec.secret ? 'secret' : 'text'
    case 'list':
      return 'list'
    case 'buffer-limits':
      return 'class and limits, repeatable'
    case 'lines':
      return 'one per line'
  }
}

function rangeOf({ range }: Spec): string {
  const [low, high] = range as readonly [Bound, Bound]
  return `${low}..${BOUND_NAMES.get(high) ?? high}`
}

function changeOf(spec: Spec): string {
  if (spec.effect === 'start') return 'start'
  return spec.mutable ? (spec.effect === 'none' ? 'kept' : 'live') : 'fixed'
}
