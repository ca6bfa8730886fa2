import type { Glob } from '../../../../shared/base/glob.ts'
import { KEY_PAIR_ALGORITHMS, SECRET_ALGORITHMS } from '../../../../shared/token/algorithms.ts'
import type { PayloadRules } from '../../../../shared/token/rules.ts'
import { MIN_SECRET_BYTES } from '../../../../shared/token/secret.ts'
import { toByteString } from '../../../foundation/base/byte-string.ts'
import type { LineStart } from '../../../foundation/config/directives.ts'
import { keyUrlProblem } from './discovery.ts'

/** A secret, or the file that holds it, which still verifies while its successor is rolled out. */
export type PreviousSecret = ({ readonly secret: Uint8Array } | { readonly path: string }) & {
  /** Wall clock, ms since 1970: from then on it verifies nothing. */
  readonly validUntilMs: number
}

/** The source of an issuer's keys. */
export type KeySource =
  | { readonly kind: 'secret'; readonly secret: Uint8Array; readonly previous?: PreviousSecret }
  /** One trailing line break of the file is not part of the secret. */
  | { readonly kind: 'secret-file'; readonly path: string; readonly previous?: PreviousSecret }
  /** PEM, `PUBLIC KEY` or `CERTIFICATE`. */
  | { readonly kind: 'public-key-file'; readonly path: string }
  | { readonly kind: 'jwks-file'; readonly path: string }
  /** A key set, or an OIDC discovery document that names one. `caFile` replaces the default CAs. */
  | { readonly kind: 'jwks-url'; readonly url: string; readonly caFile?: string }

/** One party whose tokens log in: settings as plain data. */
export interface Issuer extends PayloadRules {
  /** `undefined` for the default issuer (`jwt-...` directives), else the name in `issuer <alias> ...`. */
  readonly alias: string | undefined
  /** The `iss` claim of its tokens, compared exactly. */
  readonly iss: string
  /** Accepted signature algorithms; may be empty for a secret, which then means HS256. */
  readonly algorithms: readonly string[]
  readonly keys: KeySource
  /** A token must name its key (`kid` in its header). */
  readonly requireKid: boolean
  /** The roles it may name (globs over byte strings, without `role:`); `undefined` is all. */
  readonly roles: readonly Glob[] | undefined
  /** Name of the ACL user that bounds the grants of its tokens (byte string); empty is none. */
  readonly ceiling: string
}

/** The algorithms with which tokens of an issuer may be signed. */
export function pinnedAlgorithms(issuer: Issuer): readonly string[] {
  return issuer.algorithms.length === 0 && hasSecret(issuer) ? ['HS256'] : issuer.algorithms
}

/** Name of the ACL user that a token is compiled into: `jwt:<sub>`, or `jwt@<alias>:<sub>`. Byte strings. */
export function tokenUserName(alias: string | undefined, sub: string): string {
  return alias === undefined ? `jwt:${sub}` : `jwt@${alias}:${sub}`
}

/** Reports whether tokens of an issuer may name a role; one that they may not name grants nothing to them. */
export function mayNameRole({ roles, defaultRoles }: Issuer, role: string): boolean {
  if (defaultRoles?.includes(role)) return true
  return roles === undefined || roles.some((glob) => glob.matches(role))
}

/** The id under which a session's key is known: one key that two issuers share is two keys. */
export function sessionKeyId(alias: string | undefined, keyId: string): string {
  return alias === undefined ? keyId : `${alias}:${keyId}`
}

/** The byte string of an issuer's `iss`. */
export function issuerName(issuer: Issuer): string {
  return toByteString(issuer.iss)
}

interface IssuerProblem {
  /** Those whose values can cause it. */
  readonly directives: readonly LineStart[]
  readonly text: string
}

/** Reports a problem of a property. @param others Further properties that can cause it. */
type Say = (name: string, text: string, ...others: string[]) => void

/** The problems of a list of issuers, one sentence each that names the directive. */
export function issuerProblems(issuers: readonly Issuer[]): IssuerProblem[] {
  const problems: IssuerProblem[] = []
  const aliases = new Set<string | undefined>()
  const names = new Map<string, LineStart>()
  for (const issuer of issuers) {
    problems.push(...problemsOf(issuer))
    if (aliases.has(issuer.alias)) {
      problems.push(aliasProblem(issuer, 'is configured twice'))
    }
    aliases.add(issuer.alias)
    const own = issuerDirective(issuer, 'issuer')
    const twin = names.get(issuer.iss)
    if (twin !== undefined && issuer.iss !== '') {
      problems.push({
        directives: [own, twin],
        text: `${own} is the same as ${twin}: '${issuer.iss}'`,
      })
    }
    names.set(issuer.iss, own)
  }
  return problems
}

/** The directive that sets a property of an issuer. */
export function issuerDirective(issuer: Pick<Issuer, 'alias'>, name: string): LineStart {
  return issuer.alias === undefined ? `jwt-${name}` : `issuer ${issuer.alias} ${name}`
}

/** Reports whether an issuer signs with a shared secret. */
export function hasSecret(issuer: Issuer): boolean {
  return issuer.keys.kind === 'secret' || issuer.keys.kind === 'secret-file'
}

function aliasProblem({ alias = 'default' }: Issuer, text: string): IssuerProblem {
  return { directives: ['issuer'], text: `issuer '${alias}' ${text}` }
}

function problemsOf(issuer: Issuer): IssuerProblem[] {
  const problems: IssuerProblem[] = []
  const say: Say = (name, text, ...others) => {
    const directives = [name, ...others].map((each) => issuerDirective(issuer, each))
    problems.push({ directives, text: `${directives[0]} ${text}` })
  }

  if (issuer.alias !== undefined && !/^[a-z0-9-]{1,32}$/.test(issuer.alias)) {
    problems.push(
      aliasProblem(issuer, "must have an alias of 1 to 32 characters from a-z, 0-9 and '-'"),
    )
  }
  if (issuer.alias === 'default') {
    problems.push(
      aliasProblem(issuer, 'is reserved for the jwt-* directives; choose a different alias'),
    )
  }
  if (issuer.iss === '') say('issuer', "must be the exact 'iss' claim of the tokens")
  if (issuer.audience.length === 0 || issuer.audience.includes('')) {
    say(
      'audience',
      "must be the 'aud' claim of the tokens, so that tokens for other services are rejected",
    )
  }
  if (issuer.audienceClaim === '' || issuer.audienceClaim === 'iss') {
    say(
      'audience-claim',
      'must name a claim that identifies your application, such as client_id or azp',
    )
  }
  if (issuer.subjectClaim === '' || issuer.subjectClaim === 'iss') {
    say('subject-claim', 'must name a claim that identifies the user, such as oid or uid')
  }
  if (issuer.requiredClaims?.some(({ claim, values }) => claim === '' || values.includes(''))) {
    say('require-claim', 'must name a claim, optionally followed by its accepted values')
  }
  if (issuer.defaultRoles?.some((role) => role === '' || role.startsWith('role:'))) {
    say('default-roles', "must list role names without the prefix 'role:'")
  }
  if (issuer.claim === '') say('claim', 'must name a claim')
  if (!isSeconds(issuer.leewaySeconds, 0, 300)) say('leeway', 'must be 0 to 300 seconds')
  if (!isSeconds(issuer.maxLifetimeSeconds, 1, Number.MAX_SAFE_INTEGER)) {
    say('max-lifetime', 'must be a whole number of seconds, at least 1')
  }
  formatProblems(issuer, say)
  algorithmProblems(issuer, (text) => say('algorithms', text))
  keyProblems(issuer, say)
  return problems
}

function formatProblems(issuer: Issuer, say: Say): void {
  const { format } = issuer
  if (format.kind === 'scope' && format.claim === '') say('scope-claim', 'must name a claim')
  if (format.kind !== 'groups') return
  if (format.claim === '') say('groups-claim', 'must name a claim')
  if (format.roles.size === 0) {
    say(
      'group-role',
      'must map at least one group to a role when claims-format is groups',
      'claims-format',
    )
  }
  for (const [group, roles] of format.roles) {
    const foreign = roles.find((role) => !mayNameRole(issuer, role))
    if (foreign === undefined) continue
    say(
      'group-role',
      `maps '${group}' to the role '${foreign}', which ${issuerDirective(issuer, 'roles')} does not allow`,
      'roles',
    )
  }
}

function isSeconds(value: number, least: number, most: number): boolean {
  return Number.isSafeInteger(value) && value >= least && value <= most
}

function algorithmProblems(issuer: Issuer, say: (text: string) => void): void {
  const wanted = hasSecret(issuer) ? SECRET_ALGORITHMS : KEY_PAIR_ALGORITHMS
  if (!hasSecret(issuer) && issuer.algorithms.length === 0) {
    say('must list the signature algorithms, for example ES256 or RS256')
  }
  for (const algorithm of issuer.algorithms) {
    if (wanted.includes(algorithm)) continue
    if (algorithm.toLowerCase() === 'none')
      say("must not include 'none': unsigned tokens are not accepted")
    else if (SECRET_ALGORITHMS.includes(algorithm)) {
      say(`must not include ${algorithm} with public keys: HMAC requires a shared secret`)
    } else if (KEY_PAIR_ALGORITHMS.includes(algorithm)) {
      say(`must not include ${algorithm} with a secret; use ${SECRET_ALGORITHMS.join(', ')}`)
    } else say(`has an unknown algorithm '${algorithm}'; use ${wanted.join(', ')}`)
  }
}

function keyProblems(issuer: Issuer, say: Say): void {
  const keys = issuer.keys
  if (keys.kind === 'secret' && keys.secret.length < MIN_SECRET_BYTES) {
    say('secret', `must be at least ${MIN_SECRET_BYTES} bytes; it has ${keys.secret.length}`)
  }
  if ((keys.kind === 'secret' || keys.kind === 'secret-file') && keys.previous !== undefined) {
    if ('secret' in keys.previous && keys.previous.secret.length < MIN_SECRET_BYTES) {
      say('previous-secret', `must be at least ${MIN_SECRET_BYTES} bytes`)
    }
    if (!(keys.previous.validUntilMs > 0 && Number.isFinite(keys.previous.validUntilMs))) {
      say('previous-secret-until', 'must be set to the expiry time of the previous secret')
    }
  }
  const urlProblem = keys.kind === 'jwks-url' ? keyUrlProblem(keys.url) : undefined
  if (urlProblem !== undefined) say('jwks-url', urlProblem)
  if ('path' in keys && keys.path === '') say(keys.kind, 'must name a file')
  const of = (name: string): string => issuerDirective(issuer, name)
  if (issuer.requireKid && keys.kind !== 'jwks-file' && keys.kind !== 'jwks-url') {
    say(
      'require-kid',
      `requires keys that have a kid. Set ${of('jwks-file')} or ${of('jwks-url')}, or ${of('require-kid')} no`,
      'jwks-file',
      'jwks-url',
    )
  }
}
