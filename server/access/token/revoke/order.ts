import { MAX_TTL_SECONDS } from '../../../../shared/operations/access-tasks.ts'
import { fromByteString } from '../../../foundation/base/byte-string.ts'
import { isOfKey, issuerLabel, PURPOSE_CODES, purposeOf, REVOCATION_KINDS } from './revocation.ts'
import type {
  Purpose,
  Revocation,
  RevocationKind,
  RevocationOrder,
  RevocationScope,
} from './revocation.ts'
import type { ErrorLine } from '../../../core/resp/reply-writer.ts'
import { userOrderOf, readShownName, subjectNameOf } from './user-pair.ts'
import { BAD_WAIT, readWait, type Wait } from './wait.ts'

/** The settings of an issuer that decide how long its tokens may live. */
export interface IssuerTerms {
  readonly alias: string | undefined
  /** The `iss` claim of its tokens, as a byte string. */
  readonly issuer?: string
  readonly leewaySeconds: number
  readonly maxLifetimeSeconds: number
}

/** The circumstances under which an order is parsed. */
interface OrderTerms {
  /** Wall clock. */
  readonly nowMs: number
  /** The issuers that are configured. */
  readonly issuers: readonly IssuerTerms[]
  /** `token-expiry-grace`: the time for which a session outlives its token. */
  readonly graceSeconds?: number
  /** For BEFORE NOW and LIVE: the latest issue time among a subject's live sessions. */
  readonly newestTokenMs?: (sub: string) => number
  /** The same among the subscribers of channels. */
  readonly newestSubscriberMs?: (pattern: string) => number
}

/** An order, or the error reply to the command. */
export type ReadOrder =
  | {
      readonly order: RevocationOrder
      /** The same for the user whose name `order` gives as the subject: see `user-pair.ts`. */
      readonly userOrder: RevocationOrder | undefined
      readonly dryRun: boolean
      /** The dry run counts on all gateways. */
      readonly fleet?: true | undefined
      /** The cutoff was given as NOW. */
      readonly now?: true | undefined
      /** LIVE: the cutoff also covers the tokens of live sessions. */
      readonly live?: true | undefined
      /** WAIT: see {@link readWait}. */
      readonly wait: Wait | undefined
    }
  | { readonly error: ErrorLine }

/** A {@link ReadOrder} that is no error. */
export type ParsedOrder = Exclude<ReadOrder, { error: ErrorLine }>

/** Longest REASON and MESSAGE, in bytes. */
const MOST_TEXT_BYTES = 1_024

/** Longest target, in bytes: names in tokens have 256 at most, channel patterns and key ids no limit of their own. */
const MOST_NAME_BYTES = 256
const MOST_PATTERN_BYTES = 1_024

/** A smaller time in milliseconds lies before 1974, and was most likely meant in seconds. */
const LEAST_BEFORE_MS = 100_000_000_000

/** The last millisecond that a `Date` can hold. */
const LAST_MS = 8_640_000_000_000_000

const TARGET_WORDS: Readonly<Record<Exclude<RevocationKind, 'all'>, string>> = {
  jti: 'a token id',
  sub: 'a subject',
  group: 'a group',
  role: 'a role',
  kid: 'a key id',
  key: 'a key thumbprint',
  issuer: 'an issuer alias',
  channel: 'a channel pattern',
}

/** Thrown within this module, and answered as an error reply. */
class OrderFault extends Error {}

/** Options as they were given. */
interface Options {
  from?: string
  scope?: RevocationScope
  only?: 'subscribe' | 'publish'
  before?: number
  hard?: true
  ttl?: number
  persist?: true
  reason?: string
  message?: string
  dryrun?: true
  fleet?: true
  now?: true
  live?: true
  purpose?: Purpose
  wait?: Wait
}

/**
 * Parses the words after `TOKEN REVOKE`, and applies its rules: the options that go with each kind, the least time that a record
 * has to live, and the defaults.
 *
 * @param words Byte strings.
 */
export function readOrder(words: readonly string[], terms: OrderTerms): ReadOrder {
  return readWith(words, terms, (kind, target, options) => {
    const sub = subjectNameOf({ kind, target, scope: options.scope })
    if (!(options.now ?? options.live) || options.before === undefined) return options
    // The issuer's clock may be ahead, and a token that is in use was certainly issued before now.
    const issued =
      sub === undefined
        ? [(options.live && kind === 'channel' && terms.newestSubscriberMs?.(target)) || 0]
        : [sub, readShownName(sub).sub].map((name) => terms.newestTokenMs?.(name) ?? 0)
    return { ...options, before: Math.ceil(Math.max(options.before, ...issued)) }
  })
}

/** Parses the words after `TOKEN LIFT`, as the order that made the ban, mute or closure. */
export function readLift(words: readonly string[], terms: OrderTerms): ReadOrder {
  return readWith(words, terms, (kind, _target, options) => {
    const hasOthers = Object.keys(options).some(
      (name) => !['from', 'scope', 'only', 'wait'].includes(name),
    )
    if (hasOthers || (kind !== 'sub' && kind !== 'channel')) {
      throw new OrderFault(
        'TOKEN LIFT takes SUB or CHANNEL, and the options FOR, FROM, ONLY and WAIT',
      )
    }
    return { ...options, persist: true, ...(kind === 'sub' && { hard: true }) }
  })
}

/** The order as it was typed, then the one for the user of that name. */
export function ordersOf({ order, userOrder }: ParsedOrder): RevocationOrder[] {
  return userOrder ? [order, userOrder] : [order]
}

function readWith(
  words: readonly string[],
  terms: OrderTerms,
  complete: (kind: RevocationKind, target: string, given: Options) => Options,
): ReadOrder {
  try {
    const kind = readKind(words[0] ?? '')
    const target = kind === 'all' ? '' : readTarget(kind, words[1])
    const given = readOptions(words.slice(kind === 'all' ? 1 : 2), terms.nowMs)
    const options = complete(kind, target, given)
    checkOptions(kind, options)
    const order = build(kind, target, options, terms)
    const ofUser = userOrderOf(order)
    const isKnown = issuersNamed(ofUser?.issuer, terms.issuers).length > 0
    return {
      order,
      userOrder: isKnown ? ofUser : undefined,
      dryRun: options.dryrun === true,
      fleet: options.fleet,
      now: options.now,
      live: options.live,
      wait: options.wait,
    }
  } catch (error) {
    if (error instanceof OrderFault) return { error: `ERR ${error.message}` }
    throw error
  }
}

function readKind(word: string): RevocationKind {
  const kind = REVOCATION_KINDS.find((known) => known === word.toLowerCase())
  if (kind !== undefined) return kind
  const known = REVOCATION_KINDS.map((each) => each.toUpperCase()).join(', ')
  throw new OrderFault(`Unknown revocation type '${shorten(word)}'. Use one of ${known}`)
}

function readTarget(kind: Exclude<RevocationKind, 'all'>, word: string | undefined): string {
  if (word === undefined) {
    throw new OrderFault(`TOKEN REVOKE ${kind.toUpperCase()} requires ${TARGET_WORDS[kind]}`)
  }
  return checkName(kind, word)
}

function checkName(kind: Exclude<RevocationKind, 'all'>, word: string): string {
  // An operator who copies the name of the ACL user means the role.
  const name = kind === 'role' ? word.replace(/^role:/, '') : word
  if (kind === 'channel' || kind === 'kid') {
    if (name.length <= MOST_PATTERN_BYTES && (name !== '' || kind === 'channel')) return name
    throw new OrderFault(`${TARGET_WORDS[kind]} must be at most ${MOST_PATTERN_BYTES} bytes`)
  }
  if (kind === 'key') return readThumbprint(word)
  const mayBeShown = kind === 'sub' && name.length <= MOST_PATTERN_BYTES
  const { length } = mayBeShown ? readShownName(name).sub : name
  if (name !== '' && length <= MOST_NAME_BYTES && !/[\u0000- \u007f]/.test(name)) return name
  throw new OrderFault(
    `${TARGET_WORDS[kind]} must be 1 to ${MOST_NAME_BYTES} bytes without whitespace or control characters`,
  )
}

/** Reads 32 bytes in base64url or as hexadecimal digits. @returns Base64url. */
function readThumbprint(word: string): string {
  const bytes = /^[0-9a-f]{64}$/i.test(word)
    ? Buffer.from(word, 'hex')
    : Buffer.from(word, 'base64url')
  const thumbprint = bytes.toString('base64url')
  if (bytes.length === 32 && (word.length === 64 || word === thumbprint)) return thumbprint
  throw new OrderFault(
    `${TARGET_WORDS.key} must be 43 base64url characters or 64 hexadecimal digits, as shown by TOKEN EXPLAIN and CLIENT LIST`,
  )
}

function readOptions(words: readonly string[], nowMs: number): Options {
  const options: Options = {}
  let at = 0
  const value = (name: string): string => {
    const word = words[at++]
    if (word === undefined) throw new OrderFault(`Option ${name} requires a value`)
    return word
  }
  const set = <K extends keyof Options>(key: K, name: string, given: Options[K]): void => {
    if (options[key] !== undefined)
      throw new OrderFault(`Option ${name} is specified more than once`)
    options[key] = given
  }
  for (let word = words[at++]; word !== undefined; word = words[at++]) {
    const name = word.toUpperCase()
    switch (name) {
      case 'FROM':
        set('from', name, value(name))
        break
      case 'FOR':
        set(
          'scope',
          name,
          readScope(value(name), () => value('FOR')),
        )
        break
      case 'ONLY':
        set('only', name, readDirection(value(name)))
        break
      case 'BEFORE': {
        const time = value(name)
        if (time.toUpperCase() === 'NOW') options.now = true
        set('before', name, options.now ? Math.floor(nowMs) : readBefore(time))
        break
      }
      case 'LIVE':
        set('live', name, true)
        break
      case 'PURPOSE':
        if (value(name).toUpperCase() !== 'RECHECK')
          throw new OrderFault('PURPOSE must be followed by RECHECK')
        set('purpose', name, 'recheck')
        break
      case 'FLEET':
        set('fleet', name, true)
        break
      case 'TTL':
        set('ttl', name, readTtl(value(name)))
        break
      case 'HARD':
        set('hard', name, true)
        break
      case 'PERSIST':
        set('persist', name, true)
        break
      case 'DRYRUN':
        set('dryrun', name, true)
        break
      case 'WAIT': {
        const wait = readWait(value(name), value(name))
        if (wait === undefined) throw new OrderFault(BAD_WAIT)
        set('wait', name, wait)
        break
      }
      case 'REASON':
        set('reason', name, readText(name, value(name)))
        break
      case 'MESSAGE':
        set('message', name, readText(name, value(name)))
        break
      default:
        throw new OrderFault(`Unknown option '${shorten(word)}' for TOKEN REVOKE`)
    }
  }
  return options
}

function readScope(word: string, value: () => string): RevocationScope {
  const kind = word.toLowerCase()
  if (kind !== 'sub' && kind !== 'role' && kind !== 'group') {
    throw new OrderFault('FOR must be followed by SUB, ROLE or GROUP and a name')
  }
  return { kind, name: checkName(kind, value()) }
}

function readDirection(word: string): 'subscribe' | 'publish' {
  const direction = word.toLowerCase()
  if (direction === 'subscribe' || direction === 'publish') return direction
  throw new OrderFault('ONLY must be followed by SUBSCRIBE or PUBLISH')
}

function readBefore(word: string): number {
  const ms = /^\d{1,16}$/.test(word) ? Number(word) : Number.NaN
  if (!(ms <= LAST_MS)) throw new OrderFault('BEFORE must be a Unix time in milliseconds')
  if (ms >= LEAST_BEFORE_MS) return ms
  throw new OrderFault(
    'BEFORE must be a Unix time in milliseconds, but this value looks like seconds',
  )
}

function readTtl(word: string): number {
  const seconds = /^\d{1,15}$/.test(word) ? Number(word) : Number.NaN
  if (seconds >= 1 && seconds <= MAX_TTL_SECONDS) return seconds
  throw new OrderFault('TTL must be a positive number of seconds; use PERSIST for no expiry')
}

function readText(name: string, word: string): string {
  if (word.length <= MOST_TEXT_BYTES) return fromByteString(word)
  throw new OrderFault(`${name} must be at most ${MOST_TEXT_BYTES} bytes`)
}

/** Refuses options that exclude each other, and those that make no sense for a kind. */
function checkOptions(kind: RevocationKind, options: Options): void {
  const word = kind.toUpperCase()
  const refuse = (isGiven: boolean, name: string): void => {
    if (isGiven) throw new OrderFault(`${name} does not apply to ${word}`)
  }
  refuse(options.from !== undefined && (kind === 'issuer' || kind === 'all'), 'FROM')
  refuse(options.scope !== undefined && kind !== 'channel', 'FOR')
  refuse(options.only !== undefined && kind !== 'channel', 'ONLY')
  const ignoresIssueTime = !looksAtIssueTime(kind)
  refuse(options.before !== undefined && ignoresIssueTime && kind !== 'channel', 'BEFORE')
  refuse(options.hard === true && ignoresIssueTime, 'HARD')
  for (const name of ['live', 'purpose'] as const) {
    if (!options[name]) continue
    refuse(kind !== 'sub' && kind !== 'channel', name.toUpperCase())
    if (options.before === undefined) throw new OrderFault(`${name.toUpperCase()} requires BEFORE`)
  }
  if (options.purpose && (options.scope ?? options.only))
    throw new OrderFault('PURPOSE cannot be combined with FOR or ONLY')
  if (options.hard && options.before !== undefined) {
    throw new OrderFault('HARD and BEFORE are mutually exclusive')
  }
  if (options.persist && options.ttl !== undefined) {
    throw new OrderFault('TTL and PERSIST are mutually exclusive')
  }
  if (options.dryrun && options.wait) throw new OrderFault('DRYRUN and WAIT are mutually exclusive')
  if (options.fleet && !options.dryrun) throw new OrderFault('FLEET requires DRYRUN')
  const mustSay = options.hard || (kind === 'channel' && options.before === undefined)
  if (mustSay && options.ttl === undefined && !options.persist) {
    throw new OrderFault(`${kind === 'channel' ? word : 'HARD'} requires TTL or PERSIST`)
  }
}

function build(
  kind: RevocationKind,
  target: string,
  options: Options,
  { nowMs, issuers, graceSeconds = 0 }: OrderTerms,
): RevocationOrder {
  const from = labelOf(kind === 'issuer' ? target : options.from, issuers)
  const named = issuersNamed(from, issuers)
  if (named.length === 0) {
    throw new OrderFault(
      from === undefined
        ? 'No token issuer is configured'
        : `No issuer '${shorten(from)}' is configured; the issuer of the jwt-* directives is named 'default'`,
    )
  }
  const leewayMs = 1000 * Math.max(...named.map(({ leewaySeconds }) => leewaySeconds))
  const lifetimeMs = 1000 * Math.max(...named.map((each) => each.maxLifetimeSeconds))
  const looksAtIt = looksAtIssueTime(kind) && !options.hard
  const beforeMs = options.before ?? (looksAtIt ? Math.floor(nowMs) + leewayMs : undefined)
  // A session that only loses a channel stays open, so the record has to outlast its grace period too.
  const graceMs = kind === 'channel' ? graceSeconds * 1000 : 0
  // The last token that is named was issued at BEFORE at the latest, and lives as long as any may.
  const leastMs = lifetimeMs + graceMs + Math.max(leewayMs, (beforeMs ?? 0) - nowMs)
  return {
    kind,
    target: kind === 'issuer' ? (from ?? target) : target,
    issuer: kind === 'issuer' ? undefined : from,
    scope: options.scope,
    only: options.only,
    beforeMs,
    hard: options.hard === true,
    issuedByMs:
      beforeMs === undefined && kind !== 'channel'
        ? Math.floor(nowMs) + leewayMs
        : options.purpose && PURPOSE_CODES[options.purpose],
    expiresAtMs: expiryOf(kind, options, nowMs, leastMs),
    reason: options.reason ?? '',
    message: options.message ?? '',
  }
}

/** The issuer with a label, or all without one. */
function issuersNamed(label: string | undefined, issuers: readonly IssuerTerms[]): IssuerTerms[] {
  return issuers.filter(({ alias }) => label === undefined || issuerLabel(alias) === label)
}

/** Accepts an issuer's `iss`, which CLIENT LIST shows, in place of its alias. */
function labelOf(name: string | undefined, issuers: readonly IssuerTerms[]): string | undefined {
  if (name === undefined || issuersNamed(name, issuers).length > 0) return name
  const named = issuers.find(({ issuer }) => issuer === name)
  return named ? issuerLabel(named.alias) : name
}

function expiryOf(
  kind: RevocationKind,
  { ttl, persist, before, hard }: Options,
  nowMs: number,
  leastMs: number,
): number | undefined {
  if (persist || (isOfKey(kind) && ttl === undefined)) return undefined
  const least = Math.ceil(leastMs / 1000)
  // A ban's TTL ends it for new tokens only: the table keeps rejecting those issued by `issuedByMs`.
  const takesAnyTtl = hard || (kind === 'channel' && before === undefined)
  if (ttl !== undefined && !takesAnyTtl && ttl < least) {
    const hint =
      looksAtIssueTime(kind) && before === undefined ? '. To ban for a time, add HARD' : ''
    throw new OrderFault(
      `TTL is too short: matching tokens may be valid for another ${least} seconds${hint}`,
    )
  }
  return Math.ceil(nowMs) + (ttl ?? least) * 1000
}

/** Reports whether a kind goes by `iat` by default. A stolen key signs new tokens, and a channel is denied to all of them. */
function looksAtIssueTime(kind: RevocationKind): boolean {
  return kind !== 'jti' && kind !== 'channel' && !isOfKey(kind)
}

function shorten(word: string): string {
  return word.slice(0, 128)
}

/** The options of a record in the words of TOKEN REVOKE. */
export function optionsOf(record: Revocation): string {
  const purpose = record.kind === 'channel' && purposeOf(record) ? ['PURPOSE', 'RECHECK'] : []
  return [...optionWords(record), ...purpose].join(' ')
}

/** The same, word by word, and without PURPOSE. */
export function optionWords(record: RevocationOrder & Pick<Revocation, 'atMs'>): string[] {
  const { issuer, scope, only, beforeMs, hard, expiresAtMs } = record
  const words: string[] = []
  if (scope) words.push('FOR', scope.kind.toUpperCase(), scope.name)
  if (issuer !== undefined) words.push('FROM', issuer)
  if (only) words.push('ONLY', only.toUpperCase())
  if (hard) words.push('HARD')
  if (beforeMs !== undefined) words.push('BEFORE', String(beforeMs))
  if (expiresAtMs === undefined) words.push('PERSIST')
  else words.push('TTL', String(Math.round((expiresAtMs - record.atMs) / 1000)))
  return words
}
