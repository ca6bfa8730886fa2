import { KEY_PAIR_ALGORITHMS } from '../../../../shared/token/algorithms.ts'
import type { ClaimsFormat } from '../../../../shared/token/rules.ts'
import { compileGlob } from '../../../../shared/base/glob.ts'
import { fromByteString } from '../../../foundation/base/byte-string.ts'
import { issuersOf, type IssuerSettings } from '../../../foundation/config/issuers.ts'
import type { Settings } from '../../../foundation/config/settings.ts'
import { RespcastError } from '../../../foundation/base/errors.ts'
import type { Issuer, KeySource, PreviousSecret } from './issuer.ts'
import { discoveryUrl } from './discovery.ts'

/**
 * The configured issuers, in the form in which verification takes them.
 *
 * @throws RespcastError `ERR_CONFIG`: an issuer has no key source, or several.
 */
export function configuredIssuers(settings: Settings): Issuer[] {
  return issuersOf(settings).map((configured) => ({
    alias: configured.alias,
    iss: fromByteString(configured.issuer),
    audience: configured.audience.map(fromByteString),
    audienceClaim: configured.audienceClaim && fromByteString(configured.audienceClaim),
    subjectClaim: configured.subjectClaim && fromByteString(configured.subjectClaim),
    requiredClaims: configured.requiredClaims?.map(([claim = '', ...values]) => ({
      claim: fromByteString(claim),
      values: values.map(fromByteString),
    })),
    defaultRoles: configured.defaultRoles,
    algorithms: configured.algorithms,
    keys: keySource(configured),
    requireKid: configured.requireKid,
    claim: fromByteString(configured.claim),
    format: claimsFormat(configured),
    roles: configured.roles?.map((glob) => compileGlob(glob)),
    ceiling: configured.ceiling,
    leewaySeconds: configured.leewaySeconds,
    maxLifetimeSeconds: configured.maxLifetimeSeconds,
  }))
}

function claimsFormat(configured: IssuerSettings): ClaimsFormat {
  const kind = configured.claimsFormat
  switch (kind) {
    case 'respcast':
    case 'authorization-details':
      return { kind }
    case 'scope':
      return {
        kind,
        claim: fromByteString(configured.scopeClaim),
        prefix: fromByteString(configured.scopePrefix),
      }
    case 'groups': {
      const roles = new Map<string, readonly string[]>()
      for (const [group = '', role = ''] of configured.groupRoles) {
        roles.set(group, [...(roles.get(group) ?? []), role])
      }
      return { kind, claim: fromByteString(configured.groupsClaim), roles }
    }
  }
}

function keySource(configured: IssuerSettings): KeySource {
  const prefix = configured.alias === undefined ? 'jwt-' : `issuer ${configured.alias} `
  const sources: KeySource[] = []
  const previous = previousSecret(configured)
  const kept = previous ? { previous } : {}
  if (configured.secret !== '') {
    sources.push({ kind: 'secret', secret: Buffer.from(configured.secret, 'latin1'), ...kept })
  }
  if (configured.secretFile !== '') {
    sources.push({ kind: 'secret-file', path: configured.secretFile, ...kept })
  }
  if (configured.publicKeyFile !== '') {
    sources.push({ kind: 'public-key-file', path: configured.publicKeyFile })
  }
  if (configured.jwksFile !== '') sources.push({ kind: 'jwks-file', path: configured.jwksFile })
  const ca = configured.jwksCaFile === undefined ? {} : { caFile: configured.jwksCaFile }
  if (configured.jwksUrl !== '') {
    sources.push({ kind: 'jwks-url', url: fromByteString(configured.jwksUrl), ...ca })
  }
  const discovery =
    sources.length === 0 ? discoveryUrl(fromByteString(configured.issuer)) : undefined
  // Without a public-key algorithm, a forgotten secret is more likely than an OIDC provider.
  if (
    discovery !== undefined &&
    configured.algorithms.some((name) => KEY_PAIR_ALGORITHMS.includes(name))
  ) {
    return { kind: 'jwks-url', url: discovery, ...ca }
  }
  const [source, other] = sources
  if (source && !other) return source
  const problem = source ? 'more than one key source is set' : 'no key source is set'
  const hint =
    discovery === undefined
      ? ''
      : ` For OIDC discovery, set ${prefix}algorithms instead, for example to RS256.`
  const directives = ['jwks-url', 'jwks-file', 'public-key-file', 'secret-file', 'secret'].map(
    (name) => prefix + name,
  )
  throw new RespcastError(
    'ERR_CONFIG',
    `${prefix}*: ${problem}. Set one of ${directives.join(', ')}.${hint}`,
    { directives },
  )
}

function previousSecret(configured: IssuerSettings): PreviousSecret | undefined {
  const validUntilMs = configured.previousSecretUntil * 1000
  if (configured.previousSecret !== '') {
    return { secret: Buffer.from(configured.previousSecret, 'latin1'), validUntilMs }
  }
  if (configured.previousSecretFile !== '') {
    return { path: configured.previousSecretFile, validUntilMs }
  }
  return undefined
}
