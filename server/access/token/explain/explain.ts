import { escapeInvisible } from '../../../../shared/base/words.ts'
import { roleHint } from '../../../../shared/protocol/texts.ts'
import { quoteList } from '../../../../shared/token/fault.ts'
import {
  allowingSelector,
  authorize,
  channelsOf,
  partsOf,
  type Denial,
} from '../../acl/authorize.ts'
import type { CatalogEntry, CommandCatalog } from '../../acl/catalog.ts'
import { describeUser } from '../../acl/describe.ts'
import type { Selector, User } from '../../acl/user.ts'
import { fromByteString, toByteString } from '../../../foundation/base/byte-string.ts'
import type { Client } from '../../client/client.ts'
import { ArgumentList } from '../../../core/resp/request.ts'
import { isDenied, type CompiledGrant } from '../grant/grants.ts'
import { couldMatch, describeOmission, nameOmissions } from '../grant/omissions.ts'
import { describeRoleProblem } from '../grant/role-problems.ts'
import { CHANNEL_COMMANDS } from '../grant/token-commands.ts'
import { TokenOverlay, type RevokedChannels } from '../revoke/channels.ts'
import { issuerLabel, messageOf, type Revocation } from '../revoke/revocation.ts'
import type { TokenAuthenticator } from '../session/authenticator.ts'
import { bareToken, decodeCompact } from '../verify/compact.ts'
import type { TokenRefusal } from '../verify/refusal.ts'
import { effectivePermissions, type EffectivePermissions } from './effective.ts'
import {
  fixForCeiling,
  fixForDeny,
  fixForGrant,
  fixForOff,
  fixForRevocation,
  fixForRoles,
  FIX_FOR_DECLARED,
  FIX_FOR_EVENTS,
  FIX_FOR_FAULT,
  isHiddenEvent,
  isUnusable,
  isUpToCallback,
  type ExplainedGrant,
  type Fix,
  type Question,
} from './fix.ts'

/** The answer of TOKEN EXPLAIN. Texts are byte strings; a field that does not apply is undefined. */
export interface Explanation extends Omit<Fix, 'fix'> {
  readonly allowed: boolean
  /** The user that the token is compiled into. */
  readonly user: string | undefined
  /** The alias of its issuer, or `default`. */
  readonly issuer: string | undefined
  /** The compiled user as a line of ACL LIST. */
  readonly grant: string | undefined
  /** The role that decides; without a command all roles that the token names, space-separated. */
  readonly role: string | undefined
  /** The rule that decides: a channel rule, a command rule, a `deny`; for a refused token its fault. */
  readonly rule: string | undefined
  /** The source of that rule: `role`, `claim`, or `default` (`acl-pubsub-default`, `notify-events`, and the commands of every token). */
  readonly source: 'role' | 'claim' | 'default' | undefined
  /** The ceiling that refuses; if the command is allowed, those that bound the token, space-separated. */
  readonly ceiling: string | undefined
  /** The revocation that refuses: its id, kind and target. */
  readonly revocation: string | undefined
  /** The smallest change that would allow it. */
  readonly fix: string | undefined
  /** The `kid` of the key that verified the token, else the one that its header claims. */
  readonly kid: string | undefined
  /** The thumbprint of the key that verified the token. */
  readonly key: string | undefined
  /** The glob of the publish hook that would decide about the message of an allowed command. */
  readonly hook: string | undefined
  /** Whether history would record the sender of that message. Absent without a history rule. */
  readonly sender?: Question['sender']
  /** The token lacks a channel about which the application's callback decides. */
  readonly declared?: 'yes'
}

/** The fields of an explanation after `allowed`, in the order of the reply. */
export const EXPLANATION_FIELDS = [
  'user',
  'issuer',
  'grant',
  'role',
  'rule',
  'source',
  'ceiling',
  'revocation',
  'fix',
  'kid',
  'key',
  'hook',
] as const satisfies readonly (keyof Explanation)[]

/** The fields that follow those, and only where they apply. */
export const FIX_FIELDS = [
  'fix-admits',
  'wider-fix',
  'wider-fix-admits',
] as const satisfies readonly (keyof Fix)[]

/** An explanation in which no field applies. */
const UNEXPLAINED: Explanation = {
  allowed: false,
  user: undefined,
  issuer: undefined,
  grant: undefined,
  role: undefined,
  rule: undefined,
  source: undefined,
  ceiling: undefined,
  revocation: undefined,
  fix: undefined,
  kid: undefined,
  key: undefined,
  hook: undefined,
}

/** The answer of TOKEN WHY: `ok`, or the reason that comes first in the order of precedence. */
type Verdict = 'deny' | 'ceiling' | 'channel' | 'command' | 'ok'

/** The answer of TOKEN WHY for a decision of {@link authorize}. */
export function verdictOf(denial: Denial | undefined): Verdict {
  if (denial === undefined) return 'ok'
  if (denial.by !== 'user') return denial.by
  return denial.reason === 'channel' ? 'channel' : 'command'
}

/**
 * Explains a token: whether it logs in, or the fate of one command. A revocation of the token beats all; then the
 * command is decided as {@link authorize} decides it.
 */
function explain(subject: ExplainedGrant, question: Question | undefined): Explanation {
  const { grant, identity, revocation } = subject
  const { ceilings } = identity
  const known: Explanation = {
    ...UNEXPLAINED,
    user: grant.userName,
    issuer: issuerLabel(grant.issuerAlias),
    grant: describeUser(grant.user),
    kid: visible(grant.key.kid ?? grant.kid),
    key: grant.key.thumbprint,
  }
  const bounds = joined(ceilings.map(({ name }) => name))
  if (revocation !== undefined) return { ...known, ...revocationOf(revocation) }
  const off = subject.isLive ? undefined : ceilings.find(({ enabled }) => !enabled)
  if (off !== undefined) return { ...known, ceiling: off.name, ...fixForOff(off) }
  if (question === undefined) {
    const role = joined(grant.roles)
    return { ...known, allowed: true, role, ceiling: bounds, ...fixForRoles(subject) }
  }
  const denial = authorize(identity, subject.overlay, question.entry, question.request)
  if (denial) return { ...known, ...reasonOf(denial, subject, question) }
  return {
    ...known,
    ...permission(subject, question),
    allowed: true,
    ceiling: bounds,
    hook: question.hook,
    sender: question.sender,
  }
}

/** The fields that name the rule that refuses, and the fix. */
function reasonOf(
  denial: Denial,
  subject: ExplainedGrant,
  question: Question,
): Partial<Explanation> {
  switch (denial.by) {
    case 'ceiling':
      return { ceiling: denial.ceiling.name, ...fixForCeiling(denial.ceiling, question) }
    case 'user':
      return isUpToCallback(subject, question)
        ? { fix: FIX_FOR_DECLARED, declared: 'yes' }
        : fixForGrant(subject, question)
    case 'deny': {
      if (isHiddenEvent(denial)) {
        return { rule: 'notify-events', source: 'default', fix: FIX_FOR_EVENTS }
      }
      const channel = denial.object
      const rule = subject.grant.deny.find((one) => isDenied({ deny: [one] }, channel))?.pattern
      if (rule !== undefined) {
        return { rule: `deny ${rule}`, source: 'claim', fix: fixForDeny(rule) }
      }
      const kind = question.entry.channels?.kind === 'publish' ? 'publish' : 'subscribe'
      return revocationOf(subject.channelRevocation(channel, kind))
    }
  }
}

/** The fields that tell which rules allow a command. If several selectors share its channels, `source` is that of the first. */
function permission({ grant, sources }: ExplainedGrant, question: Question): Partial<Explanation> {
  const { entry } = question
  const parts = partsOf(entry, question.request).map((request) => {
    const decider = allowingSelector(grant.user.selectors, entry, request) as Selector
    const found = sources.find(({ selector }) => selector === decider)
    return { found, rules: rulesOf(decider, { entry, request }) }
  })
  return {
    role: joined([...new Set(parts.flatMap(({ found }) => found?.role ?? []))]),
    rule: joined([...new Set(parts.flatMap(({ rules }) => rules))]),
    source: parts[0]?.found?.source ?? 'default',
  }
}

/** The channel rules that let a command's channels pass, else the command rule. */
function rulesOf(selector: Selector, { entry, request }: Question): string[] {
  const names = channelsOf(entry, request)
  if (names.length === 0) return [`+${entry.name}`]
  if (selector.allChannels) return ['allchannels']
  const rules = names.map((name) =>
    selector.channels.find(({ pattern, glob }) =>
      entry.channels?.kind === 'pattern' ? pattern === name : glob.matches(name),
    ),
  )
  return rules.map((rule) => `&${rule?.pattern ?? ''}`)
}

function joined(names: readonly string[]): string | undefined {
  return names.length === 0 ? undefined : names.join(' ')
}

/** The fields that tell which revocation refuses. */
function revocationOf(revocation: Revocation | undefined): Partial<Explanation> {
  if (revocation === undefined) return {}
  const { id, kind, target } = revocation
  return {
    revocation: `${id} ${kind.toUpperCase()} ${target}`.trimEnd(),
    ...fixForRevocation(revocation),
  }
}

/** The revocations in force, as far as an explanation needs them. */
interface RevocationView {
  /** The revocation that refuses a token as a whole. */
  refusing(grant: CompiledGrant): Revocation | undefined
  /** The revocation that has ended a provisional token. */
  expiredBy(grant: CompiledGrant): Revocation | undefined
  /** Finds the revocation that takes a channel (byte string) away from a token. */
  readonly channels: RevokedChannels
}

/** What a token can really do, and why that may be less than its issuer meant. */
export interface TokenReview extends EffectivePermissions {
  /** Missing roles and unusable placeholder values, as text. */
  readonly problems: readonly string[]
}

/** The parts of a {@link TokenExplainer}. */
interface ExplainerParts {
  readonly authenticator: TokenAuthenticator
  readonly catalog: CommandCatalog
  readonly findUser: (userName: string) => User | undefined
  /** The grant of a live token session. */
  readonly grantOf: (client: Client) => CompiledGrant | undefined
  readonly revocations: RevocationView
}

/** Explains the permissions of tokens. It logs no client in, and counts and logs nothing. */
export class TokenExplainer {
  readonly #parts: ExplainerParts

  constructor(parts: ExplainerParts) {
    this.#parts = parts
  }

  /**
   * Explains a token that is not logged in. Never rejects.
   *
   * @param token As it came, of any size.
   */
  async explainToken(token: string, question?: Question): Promise<Explanation> {
    const result = await this.#parts.authenticator.authenticate(token)
    if ('ok' in result) return explain(this.#subject(result.ok, undefined), question)
    return this.#refused(token, result.refused)
  }

  #refused(token: string, { code, detail, kid, key }: TokenRefusal): Explanation {
    const iss = claimedIssuer(token, this.#parts.authenticator.maxTokenBytes)
    const issuer = iss === undefined ? undefined : this.#parts.authenticator.issuers.ofName(iss)
    return {
      ...UNEXPLAINED,
      issuer: issuer && issuerLabel(issuer.alias),
      rule: toByteString(escapeInvisible(detail)),
      fix: FIX_FOR_FAULT[code],
      kid: visible(kid),
      key,
    }
  }

  /** Explains a live session. @returns Undefined if the client is not logged in with a token. */
  explainClient(client: Client, question?: Question): Explanation | undefined {
    const grant = this.#parts.grantOf(client)
    return grant === undefined ? undefined : explain(this.#subject(grant, client), question)
  }

  /** Reviews a token that is not logged in. @returns Undefined if it is rejected. */
  async reviewToken(token: string): Promise<TokenReview | undefined> {
    const result = await this.#parts.authenticator.authenticate(token)
    if ('refused' in result) return undefined
    const { catalog, grant, identity, overlay, omissions, findUser } = this.#subject(
      result.ok,
      undefined,
    )
    const problems = [
      describeRoleProblem(grant, findUser) ?? [],
      omissions.filter(isUnusable).map(describeOmission).map(fromByteString),
    ].flat()
    return { ...effectivePermissions(catalog, identity, overlay), problems }
  }

  /**
   * What a session's error reply adds about a denial, as a byte string: an omitted name, a missing or misspelt role, the MESSAGE of a mute, or for a
   * page that arrives after a channel was revoked, the text that the open pages got in a push.
   */
  denialCause(
    client: Client,
    { name, channels }: CatalogEntry,
    { by, object }: Denial,
  ): string | undefined {
    const grant = this.#parts.grantOf(client)
    if (grant && by === 'deny' && channels?.kind === 'publish') {
      const { only, message } =
        this.#parts.revocations.channels.find(grant, object, 'publish') ?? {}
      return only && message ? toByteString(message) : undefined
    }
    if (grant && by === 'deny' && client.isWeb && channels?.kind === 'subscribe') {
      const record = this.#parts.revocations.channels.find(grant, object, 'subscribe')
      const isNews = record && (record.message !== '' || record.beforeMs === undefined)
      // The text is for the channel's members.
      const isMember =
        isNews &&
        !authorize(
          client.identity,
          undefined,
          this.#parts.catalog.get('subscribe'),
          ArgumentList.of('subscribe', object),
        )
      return isMember ? toByteString(messageOf(record)) : undefined
    }
    if (grant === undefined || by !== 'user' || !CHANNEL_COMMANDS.includes(name)) return undefined
    const omitted = nameOmissions(grant.token.claimed).find((one) => couldMatch(one, object))
    const problem = omitted
      ? roleHint(`an invalid channel name, which is omitted: ${quoteList([omitted.name], '')}`)
      : describeRoleProblem(grant, this.#parts.findUser)
    return problem && toByteString(problem)
  }

  #subject(grant: CompiledGrant, client: Client | undefined): ExplainedGrant {
    const { authenticator, catalog, findUser, revocations } = this.#parts
    const { grants } = authenticator
    const { token } = grant
    return {
      catalog,
      grant,
      sources: grants.sourcesOf(grant.token),
      omissions: grants.omissionsOf(token),
      identity: client?.identity ?? grants.identityOf(grant),
      overlay: client ? client.overlay : new TokenOverlay(grant, revocations.channels),
      revocation: revocations.refusing(grant) ?? revocations.expiredBy(grant),
      channelRevocation: (channel, kind) => revocations.channels.find(grant, channel, kind),
      isLive: client !== undefined,
      findUser,
      unboundSources: () =>
        grants.sourcesOf({ ...token, issuer: { ...token.issuer, roles: undefined } }),
    }
  }
}

/** A byte string whose characters all show. */
function visible(name: string | undefined): string | undefined {
  return name && toByteString(escapeInvisible(fromByteString(name)))
}

/** The `iss` of a token, not verified. */
export function claimedIssuer(token: string, maxBytes: number): string | undefined {
  try {
    const { payload } = decodeCompact(bareToken(token), maxBytes)
    const iss = Object.hasOwn(payload, 'iss') ? payload['iss'] : undefined
    return typeof iss === 'string' ? iss.slice(0, 256) : undefined
  } catch {
    return undefined
  }
}
