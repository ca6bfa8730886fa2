import { quoteList } from '../../../shared/token/fault.ts'
import { isRoleName, type User } from '../acl/user.ts'
import type { UserTable } from '../acl/users.ts'
import { fromByteString } from '../../foundation/base/byte-string.ts'
import type { Logger, PeerLog } from '../../foundation/base/log.ts'
import type { LineStart } from '../../foundation/config/directives.ts'
import { issuersOf } from '../../foundation/config/issuers.ts'
import type { Settings } from '../../foundation/config/settings.ts'
import type { CompiledGrant, GrantCompiler } from './grant/grants.ts'
import { describeOmission, nameOmissions } from './grant/omissions.ts'
import { holdsAny, parseRolePattern } from './grant/placeholders.ts'
import { issuerDirective, issuerName, mayNameRole, pinnedAlgorithms } from './verify/issuer.ts'
import type { Issuer } from './verify/issuer.ts'
import type { TrustedIssuers } from './verify/trusted-issuers.ts'
import type { TrustedIssuer } from './verify/verify.ts'

/** A token setting that is valid, but weak or ineffective. */
interface TokenWarning {
  readonly directive: LineStart
  readonly text: string
}

/** RFC 7518 section 3.2: a secret is at least as long as the hash output. Longest first. */
const SECRET_BYTES = [
  ['HS512', 64],
  ['HS384', 48],
] as const

/** Room for the command around a token, in bytes. */
const LOGIN_COMMAND_BYTES = 256

/** Omitted rules that are remembered as logged. Role edits could otherwise grow the set without limit. */
const MAX_LOGGED_OMISSIONS = 1024

/** Lists the warnings about issuers and their roles, for the log and `--check`. */
export function tokenWarnings(
  config: Settings,
  issuers: TrustedIssuers,
  users: UserTable,
): TokenWarning[] {
  const separators = config.text('placeholder-separators')
  return [
    ...[...issuers.byIss.values()].flatMap((trusted) => [
      ...shortSecrets(trusted),
      ...missingRoles(trusted.issuer, users),
      ...unusableIssuer(trusted.issuer, users, separators),
    ]),
    ...unusedPreviousSecrets(config, issuers),
    ...oversizedTokens(config),
  ]
}

function shortSecrets({ issuer, keys }: TrustedIssuer): TokenWarning[] {
  const strongest = SECRET_BYTES.find(([name]) => pinnedAlgorithms(issuer).includes(name))
  if (strongest === undefined) return []
  const [algorithm, needed] = strongest
  const secrets = keys.candidates(algorithm, undefined)
  // Only key sets load asynchronously, and they hold no secrets.
  if (secrets instanceof Promise) return []
  const bytes = Math.min(...secrets.map(({ material }) => material.symmetricKeySize ?? needed))
  if (bytes >= needed) return []
  const text = `${algorithm} requires a secret of at least ${needed} bytes (RFC 7518, section 3.2), but one has ${bytes}. Use a longer secret, or HS256.`
  return [{ directive: issuerDirective(issuer, 'algorithms'), text }]
}

function unusedPreviousSecrets(config: Settings, issuers: TrustedIssuers): TokenWarning[] {
  return issuersOf(config).flatMap(({ alias, previousSecretUntil }) => {
    const trusted = issuers.ofAlias(alias)
    if (previousSecretUntil === 0 || trusted === undefined) return []
    const { issuer, keys } = trusted
    const hasPrevious = 'previous' in issuer.keys
    if (hasPrevious && keys.ids().length > 1) return []
    const text = hasPrevious
      ? `${new Date(previousSecretUntil * 1000).toISOString()} is in the past, so tokens signed with the previous secret are rejected. Set a later Unix time in seconds, or remove it and the previous secret.`
      : 'it has no effect without a current and a previous secret. Remove it.'
    return { directive: issuerDirective(issuer, 'previous-secret-until'), text }
  })
}

function missingRoles(issuer: Issuer, users: UserTable): TokenWarning[] {
  return (issuer.defaultRoles ?? [])
    .filter((role) => users.get(`role:${role}`) === undefined)
    .map((role) => ({
      directive: issuerDirective(issuer, 'default-roles'),
      text: `the ACL user role:${fromByteString(role)} does not exist, so the role grants nothing. Create it.`,
    }))
}

function unusableIssuer(issuer: Issuer, users: UserTable, separators: string): TokenWarning[] {
  if (!holdsAny(issuerName(issuer), separators)) return []
  return users.list().flatMap((user) => {
    const role = user.name.slice('role:'.length)
    if (!isRoleName(user.name) || !mayNameRole(issuer, role)) return []
    return patternsWithIssuer(user).map((pattern) => ({
      directive: issuerDirective(issuer, 'issuer'),
      text: `${fromByteString(describeOmission({ role, pattern, cause: 'separator' }))}.`,
    }))
  })
}

function patternsWithIssuer({ selectors }: User): string[] {
  const patterns = new Set(
    selectors.flatMap(({ channels }) => channels.map(({ pattern }) => pattern)),
  )
  return [...patterns].filter((pattern) => {
    const parts = parseRolePattern(pattern)
    return (
      typeof parts !== 'string' &&
      parts.some((part) => typeof part !== 'string' && part.kind === 'iss')
    )
  })
}

function oversizedTokens(config: Settings): TokenWarning[] {
  const needed = config.memory('jwt-max-token-size') + LOGIN_COMMAND_BYTES
  if (
    config.source('jwt-max-token-size').kind === 'default' ||
    config.memory('ws-max-payload') >= needed
  )
    return []
  const text = `a WebSocket cannot send a token of jwt-max-token-size. Set it to at least ${needed}.`
  return [{ directive: 'ws-max-payload', text }]
}

/**
 * Makes a function that logs the rules that a login did not get: once per rule and cause, since each login would repeat it.
 * Omitted names are sampled instead, because pages can choose any number of them.
 */
export function omissionLogger(
  grants: GrantCompiler,
  log: Logger,
  peerLog: PeerLog,
): (grant: CompiledGrant) => void {
  const logged = new Set<string>()
  return ({ hasOmissions, token, userName }) => {
    if (token.claimed.omitted) {
      peerLog.write('grantOmitted', () => {
        const names = nameOmissions(token.claimed).map(({ name }) => name)
        return { user: fromByteString(userName), channels: quoteList(names, ', ') }
      })
    }
    if (!hasOmissions) return
    const rules = grants.omissionsOf(token).filter(({ cause }) => cause !== 'name')
    for (const detail of rules.map(describeOmission)) {
      if (logged.has(detail) || logged.size >= MAX_LOGGED_OMISSIONS) continue
      logged.add(detail)
      log.warn(
        { user: fromByteString(userName), detail: fromByteString(detail) },
        'a token cannot fill a role placeholder',
      )
    }
  }
}
