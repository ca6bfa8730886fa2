import { bytesOfString, byteString } from '../../../shared/base/bytes.ts'
import { NOT_A_POSITION } from '../../../shared/protocol/position-errors.ts'
import { isUnixTime } from '../../../shared/protocol/position.ts'
import { MAX_ID_BYTES, RETRY_PING } from '../../../shared/protocol/retry-window.ts'
import { MAX_STATE_TTL_MS } from '../../../shared/protocol/state-limits.ts'
import { SYNTAX_ERROR } from '../../../shared/protocol/texts.ts'
import { cursorOf } from '../subscription/cursor.ts'
import type { Cursor } from '../subscription/cursor.ts'
import type { SubscriptionKind } from '../types.ts'

/** The kinds of subscriptions, and followed channels. */
export type Space = SubscriptionKind | 'follow'

/**
 * The commands that the imitations of the server understand, by type: the socket of server-sent events, the hub of shared tabs, and the
 * test server. Names are byte strings.
 */
export interface Commands {
  subscribe: { readonly space: SubscriptionKind; readonly names: readonly string[] }
  follow: {
    readonly cursors: ReadonlyMap<string, Cursor>
    readonly hasTime: boolean
    readonly replaces: boolean
  }
  /** No names: all. */
  unsubscribe: { readonly space: Space; readonly names: readonly string[] }
  watch: { readonly channel: string; readonly countOnly: boolean }
  /** No names: all. */
  unwatch: { readonly names: readonly string[] }
  setState: {
    readonly channel: string
    readonly state: Uint8Array
    readonly ttlMs: number | undefined
    readonly ifUnset: boolean
  }
  range: {
    readonly channel: string
    /** The lower and the upper bound, in either direction. */
    readonly start: string
    readonly end: string
    readonly count: number
    readonly isReversed: boolean
    readonly hasTime: boolean
    readonly isStrict: boolean
  }
  position: object
  publish: {
    readonly space: 'channel' | 'shard'
    readonly channel: string
    readonly payload: Uint8Array
    /** Only XPUBLISH and XCHECK have one. */
    readonly id?: string
  }
  auth: { readonly user: string; readonly secret: string }
  ping: { readonly echo: Uint8Array | undefined }
  /** The PING that asks for the push `retry`. */
  retryWindow: { readonly echo: Uint8Array }
  /** A command that is not in the table. */
  other: object
  /** The server's error for the arguments. */
  invalid: { readonly error: string }
}

type Parsed<Type extends keyof Commands = keyof Commands> = {
  [One in Type]: { readonly type: One } & Commands[One]
}[Type]

export type Command<Type extends keyof Commands = keyof Commands> = Parsed<Type> & {
  /** In upper case, with the subcommand of `PRESENCE`. */
  readonly name: string
  /** The whole request. */
  readonly words: readonly Uint8Array[]
}

/** An imitation has one for each type, so a new type fails to compile until all of them answer it. */
export type Handlers<Result> = {
  readonly [Type in keyof Commands]: (command: Command<Type>) => Result
}

const BAD_SYNTAX = invalid(SYNTAX_ERROR)
const NOT_AN_INTEGER = invalid('ERR value is not an integer or out of range')
export const INVALID_ID = 'ERR Invalid stream ID specified as stream command argument'
const UNBALANCED = invalid(
  "ERR Unbalanced 'xsubscribe' list of streams: for each channel an ID or '$' must be specified.",
)

const INVALID_TTL = invalid(
  `ERR PX must be an integer from 1 to ${MAX_STATE_TTL_MS} (milliseconds)`,
)

/** More messages than any channel keeps. */
const MAX_COUNT = 1e9

type Row = readonly [
  fewest: number,
  most: number,
  parse: (args: readonly string[], bytes: readonly Uint8Array[]) => Parsed,
]

const subscribe = (space: SubscriptionKind): Row => [
  1,
  Infinity,
  (names) => ({ type: 'subscribe', space, names }),
]
const unsubscribe = (space: Space): Row => [
  0,
  Infinity,
  (names) => ({ type: 'unsubscribe', space, names }),
]
const publish = (space: 'channel' | 'shard'): Row => [
  2,
  2,
  ([channel = ''], [, payload = new Uint8Array()]) => ({
    type: 'publish',
    space,
    channel,
    payload,
  }),
]

/** By name: the number of arguments, and how to read them. */
const TABLE = new Map<string, Row>([
  ['SUBSCRIBE', subscribe('channel')],
  ['PSUBSCRIBE', subscribe('pattern')],
  ['SSUBSCRIBE', subscribe('shard')],
  ['XSUBSCRIBE', [3, Infinity, readFollow]],
  ['UNSUBSCRIBE', unsubscribe('channel')],
  ['PUNSUBSCRIBE', unsubscribe('pattern')],
  ['SUNSUBSCRIBE', unsubscribe('shard')],
  ['XUNSUBSCRIBE', unsubscribe('follow')],
  ['PRESENCE WATCH', [1, Infinity, readWatch]],
  ['PRESENCE UNWATCH', [0, Infinity, (names) => ({ type: 'unwatch', names })]],
  ['PRESENCE SET', [2, Infinity, readState]],
  ['XRANGE', [3, Infinity, (args) => readRange(args, false)]],
  ['XREVRANGE', [3, Infinity, (args) => readRange(args, true)]],
  ['XPOSITION', [0, 0, () => ({ type: 'position' })]],
  ['PUBLISH', publish('channel')],
  ['SPUBLISH', publish('shard')],
  ['XPUBLISH', [3, 3, readPublishOnce]],
  ['XCHECK', [3, 3, readPublishOnce]],
  ['AUTH', [1, 2, ([user = '', secret = '']) => ({ type: 'auth', user, secret })]],
  ['PING', [0, 1, readPing]],
])

/** Reads a request. */
export function commandOf(words: readonly Uint8Array[]): Command {
  const nameOf = (length: number): string =>
    words.slice(0, length).map(byteString).join(' ').toUpperCase()
  const length = nameOf(1) === 'PRESENCE' ? 2 : 1
  const name = nameOf(length)
  const bytes = words.slice(length)
  const [fewest, most, parse] = TABLE.get(name) ?? []
  // Only the server takes `AFTER`: the hub passes it on, and the others do not offer it.
  if (!parse || (name === 'XPUBLISH' && bytes.length === 5)) return { type: 'other', name, words }
  if (bytes.length < (fewest ?? 0) || bytes.length > (most ?? 0)) {
    const shown = name.toLowerCase().replace(' ', '|')
    return { ...invalid(`ERR wrong number of arguments for '${shown}' command`), name, words }
  }
  // A payload may be large, and is not needed as text.
  const texts = bytes.slice(0, name.endsWith('PUBLISH') ? -1 : undefined).map(byteString)
  return { ...parse(texts, bytes), name, words }
}

export function dispatch<Result>(handlers: Handlers<Result>, command: Command): Result {
  return (handlers[command.type] as (command: Command) => Result)(command)
}

function invalid(error: string): Parsed<'invalid'> {
  return { type: 'invalid', error }
}

/** @returns Undefined for an unknown option. A flag has the empty value. */
function readOptions(
  args: readonly string[],
  flags: readonly string[],
  valued: string,
): Map<string, string> | undefined {
  const options = new Map<string, string>()
  for (let at = 0; at < args.length; at++) {
    const word = args[at]?.toUpperCase() ?? ''
    const value = flags.includes(word) ? '' : word === valued ? args[++at] : undefined
    if (value === undefined) return undefined
    options.set(word, value)
  }
  return options
}

function integerOf(text: string): number {
  return /^(0|-?[1-9]\d{0,17})$/.test(text) ? Number(text) : Number.NaN
}

function readPublishOnce(
  [id = '', channel = '']: readonly string[],
  [, , payload = new Uint8Array()]: readonly Uint8Array[],
): Parsed {
  if (id.length > 0 && id.length <= MAX_ID_BYTES)
    return { type: 'publish', space: 'channel', channel, payload, id }
  return invalid(
    `ERR the id of XPUBLISH must have 1 to ${MAX_ID_BYTES} bytes, and has ${id.length}`,
  )
}

function readPing([text]: readonly string[], [echo]: readonly Uint8Array[]): Parsed {
  return echo && text === RETRY_PING ? { type: 'retryWindow', echo } : { type: 'ping', echo }
}

function readFollow(args: readonly string[]): Parsed {
  const at = args.findIndex((word) => word.toUpperCase() === 'STREAMS')
  const options = readOptions(args.slice(0, at), ['LATEST', 'WITHTIME', 'REPLACE'], 'COUNT')
  if (at < 0 || !options) return BAD_SYNTAX
  const last = integerOf(options.get('COUNT') ?? '1')
  if (!(last >= 0)) return NOT_AN_INTEGER
  const channels = args.slice(at + 1)
  if (channels.length === 0 || channels.length % 2 === 1) return UNBALANCED
  const ids = channels.splice(channels.length / 2)
  if (!ids.every((id) => /^([$+]|\d{1,20}(-\d{1,20})?)$/.test(id))) return invalid(INVALID_ID)
  if (ids.some(isUnixTime)) return invalid(NOT_A_POSITION)
  const cursors = new Map(
    ids.map((id, index) => {
      const from = id === '$' ? 'now' : id === '+' ? { last } : id
      return [channels[index] ?? '', cursorOf(from, options.has('LATEST'))]
    }),
  )
  return {
    type: 'follow',
    cursors,
    hasTime: options.has('WITHTIME'),
    replaces: options.has('REPLACE'),
  }
}

function readWatch([channel = '', ...rest]: readonly string[]): Parsed {
  const countOnly = rest.length > 0
  if (countOnly && rest.join().toUpperCase() !== 'COUNT') return BAD_SYNTAX
  return { type: 'watch', channel, countOnly }
}

function readState([channel = '', text = '', ...rest]: readonly string[]): Parsed {
  const options = readOptions(rest, ['NX'], 'PX')
  if (!options) return BAD_SYNTAX
  const ttl = options.get('PX')
  const ttlMs = ttl === undefined ? undefined : integerOf(ttl)
  if (ttlMs !== undefined && !(ttlMs > 0 && ttlMs <= MAX_STATE_TTL_MS)) return INVALID_TTL
  return {
    type: 'setState',
    channel,
    state: bytesOfString(text),
    ttlMs,
    ifUnset: options.has('NX'),
  }
}

function readRange(
  [channel = '', from = '', to = '', ...rest]: readonly string[],
  isReversed: boolean,
): Parsed {
  const options = readOptions(rest, ['WITHTIME', 'STRICT'], 'COUNT')
  if (!options) return BAD_SYNTAX
  const count = integerOf(options.get('COUNT') ?? `${MAX_COUNT}`)
  if (Number.isNaN(count)) return NOT_AN_INTEGER
  return {
    type: 'range',
    channel,
    start: isReversed ? to : from,
    end: isReversed ? from : to,
    count: Math.max(0, Math.min(count, MAX_COUNT)),
    isReversed,
    hasTime: options.has('WITHTIME'),
    isStrict: options.has('STRICT'),
  }
}
