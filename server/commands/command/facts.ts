import type { KeyUse } from '../../access/acl/catalog.ts'
import type { Category } from '../../access/acl/categories.ts'
import type { PublishSpace } from '../../core/pubsub/registry.ts'
import type { Argument } from './argument.ts'
import type { Refusal } from './error-texts.ts'
import type { Guards } from './guards/description.ts'

/** Flags as COMMAND INFO reports them, in its order. */
export const FLAGS = [
  'write',
  'readonly',
  'denyoom',
  'module',
  'admin',
  'pubsub',
  'noscript',
  'blocking',
  'loading',
  'stale',
  'skip_monitor',
  'skip_slowlog',
  'asking',
  'fast',
  'no_auth',
  'no_mandatory_keys',
  'no_async_loading',
  'no_multi',
  'movablekeys',
  'allow_busy',
] as const

/** A flag of COMMAND INFO. */
type CommandFlag = (typeof FLAGS)[number]

/** Groups of COMMAND DOCS. */
type CommandGroup =
  | 'pubsub'
  | 'stream'
  | 'connection'
  | 'server'
  | 'transactions'
  | 'cluster'
  | 'generic'

/** Positions of arguments of one kind; negative counts from the end, -1 being the last argument. */
export interface Positions {
  readonly first: number
  readonly last: number
  readonly step: number
}

/** Tips for cluster clients, as COMMAND INFO reports them. */
type CommandTip =
  | 'nondeterministic_output'
  | 'nondeterministic_output_order'
  | 'request_policy:all_nodes'
  | 'request_policy:all_shards'
  | 'response_policy:agg_min'
  | 'response_policy:agg_sum'
  | 'response_policy:all_succeeded'
  | 'response_policy:special'

/** One form of a subcommand that has several: its arguments, and the lines of HELP about it. */
type SyntaxForm = readonly [syntax: string, ...help: string[]]

/** A command as data, without the functions that run it. */
export interface CommandFacts {
  /** Number of arguments with the name included; negative: at least that many. */
  readonly arity: number
  readonly flags: readonly CommandFlag[]
  readonly categories: readonly Category[]
  readonly group: CommandGroup
  /** First version of Redis (or of Respcast) that had it. */
  readonly since: string
  /** One sentence for COMMAND DOCS; HELP shows it too, unless `help` says more. */
  readonly summary: string
  /** For COMMAND DOCS, in O notation. */
  readonly complexity?: string
  /** The arguments after the name, if there are any. */
  readonly syntax?: string | readonly SyntaxForm[]
  /** The arguments after the name, for COMMAND DOCS. */
  readonly arguments?: readonly Argument[]
  /** Versions of Redis that changed it, and what they changed. */
  readonly history?: readonly (readonly [since: string, change: string])[]
  /** Of a deprecated command: the version that deprecated it, and what to use instead. */
  readonly deprecated?: { readonly since: string; readonly replacedBy: string }
  /** Nobody needs it but developers of servers. */
  readonly isSystemCommand?: true
  /** The lines of HELP about a subcommand, in place of its summary; none: HELP does not list it. */
  readonly help?: readonly string[]
  /** In the order of Redis 8.0. */
  readonly tips?: readonly CommandTip[]
  readonly keys?: KeyUse
  /** Of a subcommand: the first arguments that an ACL rule may allow one by one, in lower case. */
  readonly firstArguments?: readonly string[]
  /** Shard channels, which a cluster routes like keys. */
  readonly shardChannels?: Positions
  /** See `CommandSource`. */
  readonly authorizedAs?: string
  readonly follows?: string
  /** The space that it publishes to. Its last two arguments are the channel and the payload. */
  readonly publishes?: PublishSpace
  /** It passes the guards of a publishing command and calls the hook, but delivers nothing. */
  readonly onlyAsksHook?: true
  /** A pause of writes holds it although it writes no key: Redis would tell its replicas. */
  readonly mayReplicate?: boolean
  /** A RESP2 client with subscriptions may still send it. */
  readonly whileSubscribed?: boolean
  /** It may wait for the disk, and nothing else. Inside EXEC it is executed in its place, and the reply of EXEC waits. */
  readonly awaitsDisk?: true
  /** Inside MULTI it runs at once instead of being queued. */
  readonly notQueued?: boolean
  /** The error with which it is refused after its arity, before any other check: nobody may use it. */
  readonly forbidden?: Refusal
}

/** What the table needs of a command. A subcommand's name is `container|subcommand`. */
export interface TableSpec extends CommandFacts, Guards {
  readonly name: string
  /** Typed in context.ts, because its context holds the table. */
  readonly handler?: unknown
}
