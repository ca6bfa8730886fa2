import type { FaultCode } from '../../../../shared/token/fault.ts'
import { statusOf } from '../../../../shared/token/status.ts'
import type { JsonObject } from '../../../../shared/token/text.ts'
import { EVENT_PREFIX } from '../../../../shared/protocol/event-channels.ts'
import {
  allowingSelector,
  allowsChannel,
  allowsCommand,
  authorize,
  channelsOf,
  partsOf,
  type Denial,
  type Identity,
} from '../../acl/authorize.ts'
import type { CatalogEntry, CommandCatalog } from '../../acl/catalog.ts'
import { ruleForChannel } from '../../acl/remedy.ts'
import { hasCommand, isTokenUserName, type User } from '../../acl/user.ts'
import type { Overlay } from '../../../core/pubsub/subscriber.ts'
import { ArgumentList, type Request } from '../../../core/resp/request.ts'
import type { CompiledGrant, SourcedSelector } from '../grant/grants.ts'
import { couldMatch, describeOmission, type Omission } from '../grant/omissions.ts'
import {
  CHANNEL_COMMANDS,
  HISTORY_COMMANDS,
  HISTORY_RULE,
  PLAIN_SUBSCRIBE_RULES,
  PRESENCE_COMMANDS,
  PRESENCE_RULE,
  PUBLISH_RULES,
} from '../grant/token-commands.ts'
import { BEGINNING_ID } from '../revoke/beginning.ts'
import type { Revocation } from '../revoke/revocation.ts'
import { mayNameRole } from '../verify/issuer.ts'

/** A command that is asked about, with its arguments. */
export interface Question {
  readonly entry: CatalogEntry
  readonly request: Request
  /** The glob of the publish hook for its message, as a byte string. */
  readonly hook?: string | undefined
  /** The option `sender` of the history rule for its message. */
  readonly sender?: 'yes' | 'no' | undefined
  /** Its channel is one of an embedding application's. Undefined on a server that has no declarations. */
  readonly isDeclared?: boolean | undefined
}

/** A token session that is asked about, live or as it would be. */
export interface ExplainedGrant {
  readonly catalog: CommandCatalog
  readonly grant: CompiledGrant
  readonly sources: readonly SourcedSelector[]
  readonly omissions: readonly Omission[]
  readonly identity: Identity
  readonly overlay: Overlay | undefined
  /** A connection is logged in with it, so that `off` of a ceiling means nothing to it. */
  readonly isLive: boolean
  /** The revocation that refuses the token as a whole. */
  readonly revocation: Revocation | undefined
  /** Finds the revocation that takes a channel away. */
  readonly channelRevocation: (
    channel: string,
    kind: 'publish' | 'subscribe',
  ) => Revocation | undefined
  readonly findUser: (userName: string) => User | undefined
  /** The sources as they would be if the issuer could name every role. */
  readonly unboundSources: () => readonly SourcedSelector[]
}

/** The fixes for faults of a token; a fault that is not listed has none. */
export const FIX_FOR_FAULT: Readonly<Partial<Record<FaultCode, string>>> = {
  expired: 'request a new token',
  'too-long': 'raise jwt-max-token-size, or put fewer claims in the token',
  'key-removed': 'request a new token signed with a current key',
  'unknown-issuer': "configure an issuer that matches the 'iss' claim exactly",
  algorithm: 'sign with an allowed algorithm, or add this one to the algorithms of the issuer',
  'no-kid': 'add a kid header to the token, or set require-kid no for the issuer',
  'unknown-key': 'add the signing key and its kid to the key set of the issuer',
  'keys-unavailable': 'restore access to the JWKS endpoint; the token may be valid',
  signature: 'sign the token with a key that is configured for the issuer',
  'wrong-audience':
    "request a token for this audience, or add its 'aud' to the audiences of the issuer",
  'no-audience':
    "set the 'aud' claim to one of the audiences of the issuer, or set audience-claim for the issuer",
  'required-claim': 'request a token with this claim, or change require-claim for the issuer',
  'no-expiry': "add an 'exp' claim to the token",
  lifetime: 'shorten the token lifetime, or raise max-lifetime for the issuer',
  'issued-in-future': "synchronize the issuer's clock with this server's",
  'not-yet-valid': 'wait until the time in the nbf claim',
  'role-expansion': 'put fewer values in the claims that role placeholders expand',
  'too-many-names': 'list fewer names in the claim, or move the channels into a role',
}

/** The fix for a channel that {@link isHiddenEvent}. */
export const FIX_FOR_EVENTS = `none: tokens cannot use the ${EVENT_PREFIX}* channels of notify-events; subscribe as a password user`

/** Reports whether a denial is of an event channel, which no token may use. */
export function isHiddenEvent({ by, object }: Denial): boolean {
  return by === 'deny' && object.startsWith(EVENT_PREFIX)
}

/** The narrowest change that would allow something, and a wider one. Each says whom it admits, unless that is only this user. */
export interface Fix {
  readonly fix: string
  readonly 'fix-admits'?: string
  readonly 'wider-fix'?: string
  readonly 'wider-fix-admits'?: string
}

/** The fix where a ceiling is off, so that no token logs in under it. */
export function fixForOff(ceiling: User): Fix {
  return ceilingFix(ceiling, 'on')
}

function ceilingFix({ name }: User, rules: string): Fix {
  const fix = `ACL SETUSER ${name} ${rules}`
  if (isTokenUserName(name)) return { fix }
  return { fix, 'fix-admits': `every token under the ceiling ${name}, as far as its own grants go` }
}

/** The fix where a revocation denies a token or a channel. Lifting it restores everything that it covers. */
export function fixForRevocation({ id, kind, target, scope, beforeMs }: Revocation): Fix {
  const lift = `TOKEN UNREVOKE ${id}`
  const holder = kind === 'channel' ? scope : { kind, name: target }
  const renewal = beforeMs && `issue a token with an 'iat' after ${beforeMs / 1000}`
  if (id === BEGINNING_ID) return { fix: 'issue a new token' }
  if (holder?.kind === 'sub' || kind === 'jti') {
    return { fix: renewal && kind === 'channel' ? `${renewal}, or ${lift}` : lift }
  }
  const among = holder && holder.kind !== 'all' ? ` with the ${holder.kind} ${holder.name}` : ''
  const admits = `every token${among} that the revocation covers`
  return renewal
    ? { fix: renewal, 'wider-fix': lift, 'wider-fix-admits': admits }
    : { fix: lift, 'fix-admits': admits }
}

/** The fix where a ceiling refuses a command. */
export function fixForCeiling(ceiling: User, question: Question): Fix {
  return ceilingFix(ceiling, rulesForCeiling(ceiling, question).join(' '))
}

/** The rules that a ceiling's root permissions lack for a command. */
export function rulesForCeiling(ceiling: User, { entry, request }: Question): string[] {
  const root = ceiling.selectors[0]
  const isPattern = entry.channels?.kind === 'pattern'
  const lacking = channelsOf(entry, request).filter(
    (name) => !allowsChannel(root, name, isPattern, true),
  )
  // A watcher also needs UNWATCH.
  const command = PRESENCE_COMMANDS.includes(entry.name) ? PRESENCE_RULE : `+${entry.name}`
  return [
    ...(partsOf(entry, request).every((part) => allowsCommand(root, entry, part)) ? [] : [command]),
    ...channelRules(lacking, entry),
  ]
}

/** The fix where the token itself denies a channel. */
export function fixForDeny(pattern: string): string {
  return `issue a token without ${JSON.stringify(pattern)} in deny`
}

/** The fix for the first role that a token names and that gives it nothing, else for the first omitted rule; undefined if there is none. */
export function fixForRoles({ grant, findUser, omissions }: ExplainedGrant): Fix | undefined {
  for (const role of grant.roles) {
    const admits = { 'fix-admits': holdersOf(role) }
    if (!mayNameRole(grant.token.issuer, role)) return { fix: boundLine(grant, role), ...admits }
    if (findUser(`role:${role}`) === undefined) {
      return {
        fix: `ACL SETUSER role:${role} off resetchannels <rules>: the role does not exist`,
        ...admits,
      }
    }
  }
  const omission = omissions.find(isUnusable) ?? omissions[0]
  return omission && { fix: describeOmission(omission) }
}

/** The token has a value for the rule. A missing claim is often intended. */
export function isUnusable({ cause }: Omission): boolean {
  return cause !== 'missing'
}

/** A token from anywhere else would bypass the callback. */
export const FIX_FOR_DECLARED =
  "none: either no open page has asked for this channel, or the application's callback has denied it"

/** Reports whether an application's callback decides about a channel. A separate server knows that from the token of a page. */
export function isUpToCallback(
  { grant }: ExplainedGrant,
  { entry, isDeclared }: Question,
): boolean {
  if (!CHANNEL_COMMANDS.includes(entry.name) || entry.channels?.kind === 'pattern') return false
  return isDeclared ?? statusOf(JSON.parse(grant.token.payload) as JsonObject).rights !== undefined
}

/** The fix where nothing that a token has allows a command. */
export function fixForGrant(subject: ExplainedGrant, { entry, request }: Question): Fix {
  const { grant } = subject
  if (!CHANNEL_COMMANDS.includes(entry.name))
    return { fix: `none: tokens cannot be granted ${entry.name}` }
  const names = channelsOf(entry, request)
  const missing = names.filter((name) => {
    const alone = ArgumentList.of(...entry.name.split('|'), name)
    return allowingSelector(grant.user.selectors, entry, alone) === undefined
  })
  if (names.length > 1 && missing.length === 0)
    return { fix: 'send a separate command for each channel' }

  const lacking = missing.length === 0 ? names : missing
  const bound = subject
    .unboundSources()
    .find(
      ({ role, selector }) =>
        role !== undefined &&
        !mayNameRole(grant.token.issuer, role) &&
        partsOf(entry, request).some((part) => allowingSelector([selector], entry, part)) &&
        lacking.every((name) =>
          allowsChannel(selector, name, entry.channels?.kind === 'pattern', false),
        ),
    )
  const isByGroup = grant.token.issuer.format.kind === 'groups'
  const narrowest: Fix = {
    fix: claimLine(grant, entry, lacking),
    ...(isByGroup && { 'fix-admits': 'every token with that group' }),
  }
  const withRole = (role: string, line: string): Fix => ({
    ...narrowest,
    'wider-fix': line,
    'wider-fix-admits': holdersOf(role),
  })
  if (bound?.role !== undefined) return withRole(bound.role, boundLine(grant, bound.role))

  const omission = subject.omissions.find(
    (one) => isUnusable(one) && lacking.some((name) => couldMatch(one, name)),
  )
  if (omission !== undefined) return { fix: describeOmission(omission) }

  const extra = extraRuleOf(entry)
  const widened = extra && widenedLine(subject, extra, lacking)
  if (widened) return withRole(widened.role, widened.line)

  const named = grant.roles.filter((role) => mayNameRole(grant.token.issuer, role))
  const stored = named.find((role) => subject.findUser(`role:${role}`) !== undefined)
  const role = stored ?? named[0]
  if (role === undefined) return narrowest
  const start = `ACL SETUSER role:${role}${stored === undefined ? ' off resetchannels' : ''}`
  return withRole(role, `${start} (resetchannels ${roleRules(entry, lacking)})`)
}

function holdersOf(role: string): string {
  return `every token with the role ${role}`
}

/** The rules by which a role allows a command. A single brace would begin a placeholder. */
function roleRules(entry: CatalogEntry, names: readonly string[]): string {
  return [...commandRulesOf(entry), ...channelRules(names, entry)]
    .join(' ')
    .replaceAll(/[{}]/g, '$&$&')
}

/** The rule that a role needs next to `+subscribe` for a history or presence command. */
function extraRuleOf({ name }: CatalogEntry): string | undefined {
  if (HISTORY_COMMANDS.includes(name)) return HISTORY_RULE
  return PRESENCE_COMMANDS.includes(name) ? PRESENCE_RULE : undefined
}

/** The command rules of a new selector that allows a command. */
function commandRulesOf(entry: CatalogEntry): readonly string[] {
  const extra = extraRuleOf(entry)
  if (extra === PRESENCE_RULE) return [extra]
  if (extra !== undefined) return [...PLAIN_SUBSCRIBE_RULES, extra]
  return entry.channels?.kind === 'publish' ? PUBLISH_RULES : PLAIN_SUBSCRIBE_RULES
}

/**
 * The line that gives a role a command rule wherever it may subscribe. It repeats the stored patterns, since a name that a placeholder
 * produced would be granted to every member.
 *
 * @returns Undefined if no role may subscribe to all of the channels.
 */
function widenedLine(
  { catalog, findUser, sources }: ExplainedGrant,
  rule: string,
  names: readonly string[],
): { readonly role: string; readonly line: string } | undefined {
  const id = catalog.lookup('subscribe')?.id
  if (id === undefined) return undefined
  const subscribing = sources.filter(({ selector }) => hasCommand(selector, id))
  const role = subscribing.find(
    (source) =>
      source.role !== undefined &&
      names.every((name) =>
        subscribing.some(
          (one) => one.role === source.role && allowsChannel(one.selector, name, false, false),
        ),
      ),
  )?.role
  const stored = role === undefined ? undefined : findUser(`role:${role}`)
  if (role === undefined || stored === undefined) return undefined
  const selectors = stored.selectors.filter((selector) => hasCommand(selector, id))
  const channels = selectors.some(({ allChannels }) => allChannels)
    ? ['&*']
    : selectors.flatMap((selector) => selector.channels.map(({ pattern }) => `&${pattern}`))
  const rules = [rule, ...new Set(channels)].join(' ')
  return { role, line: `ACL SETUSER ${stored.name} (resetchannels ${rules})` }
}

/**
 * The remedy of TOKEN WHY for a history or presence command that is denied on a channel that the session may subscribe to. It names no
 * role or ceiling, since the session itself reads it.
 */
export function missingRuleRemedy(
  catalog: CommandCatalog,
  session: Pick<ExplainedGrant, 'identity' | 'overlay'>,
  { entry, request }: Question,
  denial: Denial,
): string | undefined {
  const subscribe = catalog.lookup('subscribe')
  const extra = extraRuleOf(entry)
  if (subscribe === undefined || extra === undefined || denial.by === 'deny') return undefined
  const { identity, overlay } = session
  const plain = ArgumentList.of('subscribe', request.text(request.count - 1))
  if (authorize(identity, overlay, subscribe, plain) !== undefined) return undefined
  if (identity.token === undefined) {
    return `the user allows subscribe but not ${entry.name}: add +${entry.name} to it`
  }
  if (extra === PRESENCE_RULE && denial.by === 'user') {
    return `the token allows subscribe but not ${entry.name}: add ${extra} to its role, or the channel to its presence claim`
  }
  const holder = denial.by === 'ceiling' ? 'ceiling' : 'role'
  return `the ${holder} allows subscribe but not ${entry.name}: add ${extra} next to +subscribe`
}

/** The line that lets an issuer name a role. */
function boundLine({ token }: CompiledGrant, role: string): string {
  const { alias, roles } = token.issuer
  return `issuer ${alias} roles ${[...(roles ?? []).map(({ pattern }) => pattern), role].join(' ')}`
}

/** The rules that allow channels or patterns. After `&*` the ACL takes no other. */
function channelRules(names: readonly string[], entry: CatalogEntry): readonly string[] {
  const rules = names.map((name) => channelRule(name, entry))
  return rules.includes('&*') ? ['&*'] : rules
}

/** The rule that allows one channel, or the one pattern. */
function channelRule(name: string, { channels }: CatalogEntry): string {
  return ruleForChannel(name, channels?.kind === 'pattern')
}

/** The claims that a token lacks, in the format of its issuer's tokens. */
function claimLine(grant: CompiledGrant, entry: CatalogEntry, names: readonly string[]): string {
  const { format, claim, alias } = grant.token.issuer
  const isPresence = PRESENCE_COMMANDS.includes(entry.name)
  if (isPresence && format.kind !== 'respcast' && format.kind !== 'groups') {
    return `issue a token with a role that has ${roleRules(entry, names)}`
  }
  const direction = entry.channels?.kind === 'publish' ? 'publish' : 'subscribe'
  const action = isPresence ? 'presence' : direction
  const patterns = names.map((name) => channelRule(name, entry).slice(1))
  switch (format.kind) {
    case 'respcast':
      return `issue a token with ${JSON.stringify({ [claim]: { [action]: patterns } })}`
    case 'scope':
      return `issue a token with the scope ${patterns.map((one) => `${format.prefix}${action}:${one}`).join(' ')}`
    case 'authorization-details': {
      const detail = { type: 'respcast', actions: [action], channels: patterns }
      return `issue a token with ${JSON.stringify({ authorization_details: [detail] })}`
    }
    case 'groups':
      return `${alias === undefined ? 'jwt-group-role' : `issuer ${alias} group-role`} <group> <role>`
  }
}
