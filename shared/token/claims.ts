import { utf8ByteString } from '../base/bytes.ts'
import { escapeGlob } from '../base/glob.ts'
import { isJsonObject, lookUp, plainName } from './text.ts'
import type { JsonObject } from './text.ts'
import type { PayloadRules } from './rules.ts'
import { quoteList, TokenFault, TokenLimitFault } from './fault.ts'

/** Most channel patterns of one token, expanded placeholders included. */
export const MAX_PATTERNS = 256

/** Longest pattern out of a token, in bytes. */
export const MAX_PATTERN_BYTES = 256

/** Longest role name, group, `jti` and `sub`, in bytes. */
export const MAX_NAME_BYTES = 256

/** Longest JSON text of the `info` claim, in bytes. */
export const MAX_INFO_BYTES = 512

/** Describes a valid name in error messages. */
export const NAME_RULE = `a string of 1 to ${MAX_NAME_BYTES} bytes without whitespace or control characters`

/** The grants that a token asks for. A list is `undefined` if it is absent; absent and empty differ. All byte strings. */
export interface ClaimedGrant {
  /** Names without the `role:` that the ACL users have. */
  readonly roles: readonly string[] | undefined
  readonly channels: readonly string[] | undefined
  readonly subscribe: readonly string[] | undefined
  readonly publish: readonly string[] | undefined
  readonly presence?: readonly string[] | undefined
  readonly deny: readonly string[]
  readonly group: string | undefined
  /** JSON text that other members of a room see. */
  readonly info?: string | undefined
  /** Entries that the lists leave out. Undefined if there are none. */
  readonly omitted?: readonly OmittedName[] | undefined
}

/** An entry of a `literal` grant that is not a valid name. */
export interface OmittedName {
  readonly list: (typeof GRANT_LISTS)[number]
  /** Text as in the token, not a byte string. Untrusted. */
  readonly name: string
}

/** The grants of a token without a claim for them, or with an empty one. */
const NO_CLAIMS: ClaimedGrant = {
  roles: undefined,
  channels: undefined,
  subscribe: undefined,
  publish: undefined,
  deny: [],
  group: undefined,
}

/**
 * Reads the grants that a token asks for, in the format of its issuer.
 *
 * All formats have the same rules: a malformed part rejects the whole token; a claim that is present is an explicit list, even
 * if nothing in it is for this server; only an absent claim leaves the decision to `acl-pubsub-default`.
 *
 * @param payload The verified payload.
 * @throws TokenFault for a malformed part, or more than 256 patterns in all.
 */
export function readGrants(
  payload: JsonObject,
  { claim, format }: Pick<PayloadRules, 'claim' | 'format'>,
): ClaimedGrant {
  switch (format.kind) {
    case 'respcast':
      return readClaim(payload, claim)
    case 'scope':
      return readScopes(payload, format.claim, format.prefix)
    case 'authorization-details':
      return readDetails(payload)
    case 'groups':
      return readGroups(payload, format.claim, format.roles)
  }
}

/** Adds the roles that an issuer gives to all its tokens. */
export function withDefaultRoles(
  grant: ClaimedGrant,
  roles: readonly string[] | undefined,
): ClaimedGrant {
  if (roles === undefined) return grant
  return { ...grant, roles: grant.roles ? [...new Set([...grant.roles, ...roles])] : roles }
}

/** The lists of the grants claim that allow channels. */
export const GRANT_LISTS = ['channels', 'subscribe', 'publish', 'presence'] as const

const CLAIM_KEYS: readonly string[] = ['roles', 'group', 'info', 'literal', 'deny', ...GRANT_LISTS]

/**
 * Reads the claim object of the server's own format, strictly: a grant that is understood only in part is no grant.
 * The exception is an invalid name in a `literal` list. A page may have chosen it, and leaving it out only grants less.
 *
 * @param path Claim name, or dotted path of own keys.
 */
function readClaim(payload: JsonObject, path: string): ClaimedGrant {
  const found = lookUp(payload, path)
  if (found === undefined) return NO_CLAIMS
  // A path that ends in anything but an object is a fault, not an absence: under acl-pubsub-default
  // allchannels an absent claim means more than a present one.
  if (found === 'broken' || !isJsonObject(found.value)) {
    throw malformed('the grants claim must be an object')
  }
  const claim = found.value
  checkKeys(claim, CLAIM_KEYS, 'the grants claim')
  const isLiteral = Object.hasOwn(claim, 'literal') && claim['literal']
  if (typeof isLiteral !== 'boolean')
    throw malformed('literal in the grants claim must be true or false')
  const omitted: OmittedName[] = []
  const [channels, subscribe, publish, presence] = GRANT_LISTS.map((list) => {
    if (!isLiteral) return readList(claim, list, MAX_PATTERN_BYTES)
    const omit = (name: string): void => void omitted.push({ list, name })
    return readList(claim, list, MAX_PATTERN_BYTES, omit)?.map(escapeGlob)
  })
  const deny = readList(claim, 'deny', MAX_PATTERN_BYTES) ?? NO_CLAIMS.deny
  const roles = readList(claim, 'roles', MAX_NAME_BYTES)
  const [group, info] = [readGroup(claim), readInfo(claim)]
  const grant = { roles, channels, subscribe, publish, presence, deny, group, info }
  return checkCounts(omitted.length === 0 ? grant : { ...grant, omitted })
}

function readInfo(claim: JsonObject): string | undefined {
  if (!Object.hasOwn(claim, 'info')) return undefined
  const info = utf8ByteString(JSON.stringify(claim['info']))
  if (info.length <= MAX_INFO_BYTES) return info
  throw new TokenLimitFault(
    'grants',
    `info in the grants claim has ${info.length} bytes of JSON, the maximum is ${MAX_INFO_BYTES}`,
  )
}

/** @param omit Takes a string that is not a valid name. Without it, such a string rejects the token. */
function readList(
  claim: JsonObject,
  key: string,
  maxBytes: number,
  omit?: (name: string) => void,
): readonly string[] | undefined {
  if (!Object.hasOwn(claim, key)) return undefined
  const list = claim[key]
  if (!Array.isArray(list)) throw malformed(`${key} in the grants claim must be an array`)
  if (list.length > MAX_PATTERNS) throw tooMany(`entries in ${key}`)
  const names = list.map((entry: unknown, index) => {
    if (typeof entry !== 'string')
      throw invalidEntry(key, maxBytes, `the entry at index ${index} is not a string`)
    const name = plainName(entry, maxBytes)
    if (name !== undefined) return name
    if (!omit) throw invalidName(key, maxBytes, entry)
    omit(entry)
    return undefined
  })
  // Sessions keep the list, and a filtered copy has spare capacity.
  return names.every((name) => name !== undefined)
    ? names
    : names.filter((name) => name !== undefined)
}

/** Rejects a grant that the server would accept only in part. @throws TokenFault */
export function checkNothingOmitted({ omitted: [first] = [] }: ClaimedGrant): void {
  if (first) throw invalidName(first.list, MAX_PATTERN_BYTES, first.name)
}

function invalidName(key: string, maxBytes: number, name: string): TokenFault {
  return invalidEntry(key, maxBytes, `got ${quoteList([name], '')}`)
}

function invalidEntry(key: string, maxBytes: number, detail: string): TokenFault {
  return malformed(
    `${key} in the grants claim must contain only strings of 1 to ${maxBytes} bytes without whitespace or control characters: ${detail}`,
  )
}

function readGroup(claim: JsonObject): string | undefined {
  if (!Object.hasOwn(claim, 'group')) return undefined
  const group = plainName(claim['group'], MAX_NAME_BYTES)
  if (group === undefined) throw malformed(`group in the grants claim must be ${NAME_RULE}`)
  return group
}

/** RFC 6749 section 3.3: scope tokens, separated by single spaces. */
const SCOPES = /^[\x21\x23-\x5b\x5d-\x7e]+(?: [\x21\x23-\x5b\x5d-\x7e]+)*$/

/** The kinds of scopes: `<kind>:<name or pattern>`. */
const SCOPE_KINDS = ['subscribe', 'publish', 'channel', 'deny', 'role', 'group'] as const

/**
 * Reads scopes, space-separated or in an array: `subscribe:<pattern>`, `publish:<pattern>`, `channel:<pattern>` (both), `deny:<pattern>`,
 * `role:<name>`, `group:<name>`. Scopes that begin in another way are for other servers and are ignored.
 *
 * @param path Claim name, or dotted path of own keys.
 * @param prefix Precedes each scope for this server, as in `respcast:subscribe:news`; may be empty.
 */
function readScopes(payload: JsonObject, path: string, prefix: string): ClaimedGrant {
  const found = lookUp(payload, path)
  if (found === undefined) return NO_CLAIMS
  const scopes = splitScopes(found === 'broken' ? undefined : found.value)

  const lists: Record<(typeof SCOPE_KINDS)[number], string[]> = {
    subscribe: [],
    publish: [],
    channel: [],
    deny: [],
    role: [],
    group: [],
  }
  for (const scope of scopes) {
    if (!scope.startsWith(prefix)) continue
    const own = scope.slice(prefix.length)
    const kind = SCOPE_KINDS.find((name) => own.startsWith(`${name}:`))
    if (kind === undefined) continue
    const most = kind === 'role' || kind === 'group' ? MAX_NAME_BYTES : MAX_PATTERN_BYTES
    const name = plainName(own.slice(kind.length + 1), most)
    if (name === undefined) {
      throw malformed(`scope '${kind}:' must be followed by 1 to ${most} bytes`)
    }
    lists[kind].push(name)
  }
  if (lists.group.length > 1) throw malformed('the scope claim has more than one group')
  return checkCounts({
    roles: lists.role,
    channels: orAbsent(lists.channel),
    subscribe: orAbsent(lists.subscribe),
    publish: orAbsent(lists.publish),
    deny: lists.deny,
    group: lists.group[0],
  })
}

function splitScopes(claim: unknown): readonly string[] {
  if (isTextList(claim)) return claim
  if (typeof claim !== 'string')
    throw malformed('the scope claim must be a string or an array of strings')
  if (claim !== '' && !SCOPES.test(claim)) {
    throw malformed('the scope claim must be a list of scopes separated by single spaces')
  }
  return claim.split(' ')
}

/** The name that RFC 9396 section 9.1 gives the claim in every token. */
const DETAILS = 'authorization_details'

const DETAIL_KEYS: readonly string[] = ['type', 'actions', 'channels', 'locations', 'roles']

/**
 * Reads `authorization_details` (RFC 9396): objects of the type `respcast` with `actions` (`subscribe`, `publish`) on `channels`
 * (or `locations`, the field that the RFC has for it), or with `roles`, or with both. Objects of other types are ignored.
 */
function readDetails(payload: JsonObject): ClaimedGrant {
  if (!Object.hasOwn(payload, DETAILS)) return NO_CLAIMS
  const details = payload[DETAILS]
  if (!Array.isArray(details)) throw malformed(`${DETAILS} must be an array`)

  const lists: Record<'subscribe' | 'publish', string[]> = { subscribe: [], publish: [] }
  const roles: string[] = []
  for (const detail of details as readonly unknown[]) {
    const type = isJsonObject(detail) && Object.hasOwn(detail, 'type') ? detail['type'] : undefined
    if (!isJsonObject(detail) || typeof type !== 'string') {
      throw malformed(`${DETAILS} must contain only objects with a type`)
    }
    if (type !== 'respcast') continue
    checkKeys(detail, DETAIL_KEYS, DETAILS)
    const channels = readChannels(detail)
    const actions = readNames(detail, 'actions', MAX_NAME_BYTES)
    if ((channels === undefined) !== (actions === undefined)) {
      throw malformed(`${DETAILS}: actions and channels must be specified together`)
    }
    for (const action of actions ?? []) {
      if (action !== 'subscribe' && action !== 'publish') {
        throw malformed(`${DETAILS}: each action must be subscribe or publish`)
      }
      lists[action].push(...(channels ?? []))
    }
    roles.push(...(readNames(detail, 'roles', MAX_NAME_BYTES) ?? []))
  }
  return checkCounts({
    ...NO_CLAIMS,
    roles,
    subscribe: orAbsent(lists.subscribe),
    publish: orAbsent(lists.publish),
  })
}

function readChannels(detail: JsonObject): readonly string[] | undefined {
  const channels = readNames(detail, 'channels', MAX_PATTERN_BYTES)
  const locations = readNames(detail, 'locations', MAX_PATTERN_BYTES)
  if (channels !== undefined && locations !== undefined) {
    throw malformed(`${DETAILS}: channels and locations are mutually exclusive`)
  }
  return channels ?? locations
}

function readNames(detail: JsonObject, key: string, most: number): readonly string[] | undefined {
  if (!Object.hasOwn(detail, key)) return undefined
  const list = detail[key]
  const names = Array.isArray(list)
    ? list.map((entry: unknown) => plainName(entry, most))
    : [undefined]
  if (!names.every((name) => name !== undefined)) {
    throw malformed(
      `${DETAILS}: ${key} must be an array of strings of 1 to ${most} bytes without whitespace or control characters`,
    )
  }
  return names
}

/**
 * Reads one group or a list, and returns the roles that the configuration has for them. Unknown groups are ignored: an identity
 * provider keeps groups for other servers too.
 *
 * @param path Claim name, or dotted path of own keys.
 * @param table Roles by group, byte strings.
 */
function readGroups(
  payload: JsonObject,
  path: string,
  table: ReadonlyMap<string, readonly string[]>,
): ClaimedGrant {
  const found = lookUp(payload, path)
  if (found === undefined) return NO_CLAIMS
  const value = found === 'broken' ? undefined : found.value
  const groups = typeof value === 'string' ? [value] : value
  if (!isTextList(groups))
    throw malformed('the groups claim must be a string or an array of strings')
  const roles = new Set(groups.flatMap((group) => table.get(utf8ByteString(group)) ?? []))
  if (roles.size > MAX_PATTERNS) throw tooMany('roles')
  return { ...NO_CLAIMS, roles: [...roles] }
}

/** Halves of surrogate pairs are refused: all of them would become the same bytes. */
function isTextList(value: unknown): value is readonly string[] {
  return (
    Array.isArray(value) && value.every((one) => typeof one === 'string' && !/\p{Cs}/u.test(one))
  )
}

/** An empty list makes no alternative; the roles alone make the grants explicit. */
function orAbsent(list: readonly string[]): readonly string[] | undefined {
  return list.length === 0 ? undefined : list
}

function checkKeys(object: JsonObject, known: readonly string[], place: string): void {
  for (const key of Object.keys(object)) {
    if (known.includes(key)) continue
    // JSON keeps the key on one line of the log, the cut keeps the line short.
    throw malformed(`unknown key ${JSON.stringify(key.slice(0, 64))} in ${place}`)
  }
}

/** Counts the patterns in a token's own lists. Presence on a pattern that may be subscribed to is free. */
export function countPatterns({
  channels,
  subscribe,
  publish,
  presence,
  deny,
}: Partial<Record<(typeof GRANT_LISTS)[number] | 'deny', readonly string[] | undefined>>): number {
  const readable = presence && new Set([...(channels ?? []), ...(subscribe ?? [])])
  const presenceOnly = presence?.filter((pattern) => !readable?.has(pattern))
  return [channels, subscribe, publish, presenceOnly, deny].reduce(
    (sum, list) => sum + (list?.length ?? 0),
    0,
  )
}

/** Passes a grant on that has at most 256 patterns in all, and at most 256 roles. */
function checkCounts(grant: ClaimedGrant): ClaimedGrant {
  if (countPatterns(grant) > MAX_PATTERNS) throw tooMany('channel patterns')
  if ((grant.roles?.length ?? 0) > MAX_PATTERNS) throw tooMany('roles')
  return grant
}

function malformed(detail: string): TokenFault {
  return new TokenFault('grants', detail)
}

function tooMany(names: string): TokenFault {
  return new TokenLimitFault('too-many-names', `too many ${names}: the maximum is ${MAX_PATTERNS}`)
}

/**
 * Converts a claim value to the byte string that fills a placeholder; undefined if it cannot fill one. A number beyond the
 * safe integers may have been rounded to another room's id.
 */
export function placeholderText(value: unknown): string | undefined {
  return Number.isSafeInteger(value) ? String(value) : plainName(value, MAX_PATTERN_BYTES)
}
