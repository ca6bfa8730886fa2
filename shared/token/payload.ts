import {
  MAX_NAME_BYTES,
  NAME_RULE,
  checkNothingOmitted,
  readGrants,
  withDefaultRoles,
  type ClaimedGrant,
} from './claims.ts'
import { mismatch, TokenFault } from './fault.ts'
import { checkRequiredClaim } from './required-claim.ts'
import type { PayloadRules } from './rules.ts'
import { isGuestToken, SETTLE_CLAIM } from './status.ts'
import { lookUp, plainName, type JsonObject } from './text.ts'

/** A source of the Unix time in milliseconds. */
export interface WallClock {
  wallMs(): number
}

/** The last second that a `Date` can hold. */
const LAST_SECOND = 8_640_000_000_000

/** Reads {@link SETTLE_CLAIM}. @throws TokenFault */
export function readSettles(payload: JsonObject): boolean {
  const value = Object.hasOwn(payload, SETTLE_CLAIM) && payload[SETTLE_CLAIM]
  if (typeof value === 'boolean') return value
  throw new TokenFault('claim', `'${SETTLE_CLAIM}' claim must be true or false`)
}

/** Reads the id of a token, as a byte string. @throws TokenFault */
export function readJti(payload: JsonObject): string | undefined {
  if (!Object.hasOwn(payload, 'jti')) return undefined
  const jti = plainName(payload['jti'], MAX_NAME_BYTES)
  if (jti === undefined) throw new TokenFault('claim', `'jti' claim must be ${NAME_RULE}`)
  return jti
}

/**
 * Checks a payload by the rules of its issuer, all but its age, before anybody signs it.
 *
 * @returns The grants that it asks for.
 * @throws TokenFault where its token would be refused, or would lose a grant.
 */
export function checkPayload(
  rules: PayloadRules,
  payload: JsonObject,
  clock: WallClock,
): ClaimedGrant {
  readJti(payload)
  readSettles(payload)
  const { claimed } = readPayload(rules, payload, clock)
  checkNothingOmitted(claimed)
  return claimed
}

/** Checks the registered claims and reads the grants. The caller checks the age, so that only an otherwise good token is called expired. */
export function readPayload(
  issuer: PayloadRules,
  payload: JsonObject,
  clock: WallClock,
): { sub: string; issuedAtMs: number; expiresAtMs: number; claimed: ClaimedGrant } {
  const own = (name: string): unknown => (Object.hasOwn(payload, name) ? payload[name] : undefined)
  const nowSeconds = clock.wallMs() / 1000
  const latest = nowSeconds + issuer.leewaySeconds
  checkAudiences(payload, issuer)
  for (const required of issuer.requiredClaims ?? []) checkRequiredClaim(payload, required)
  const sub = readSubject(payload, issuer)
  const exp = readTime(own('exp'), 'exp')
  if (exp === undefined) throw new TokenFault('no-expiry', "missing 'exp' claim")
  const iat = readTime(own('iat'), 'iat')
  if (iat !== undefined && iat > latest) {
    const seconds = Math.round(iat - nowSeconds)
    throw new TokenFault('issued-in-future', `'iat' claim is in the future, by ${seconds} s`)
  }
  const nbf = readTime(own('nbf'), 'nbf')
  if (nbf !== undefined && nbf > latest)
    throw new TokenFault('not-yet-valid', "token is not valid yet: 'nbf' claim is in the future")
  const lifetime = exp - (iat ?? nowSeconds)
  if (lifetime > issuer.maxLifetimeSeconds) {
    throw new TokenFault(
      'lifetime',
      `token lifetime is ${Math.ceil(lifetime)} seconds, the maximum is ${issuer.maxLifetimeSeconds}`,
    )
  }
  // An empty list, because without any, `acl-pubsub-default` could grant a guest every channel.
  const defaultRoles = issuer.defaultRoles && isGuestToken(payload) ? [] : issuer.defaultRoles
  return {
    sub,
    issuedAtMs: Math.floor((iat ?? 0) * 1000),
    expiresAtMs: Math.floor(exp * 1000),
    claimed: withDefaultRoles(readGrants(payload, issuer), defaultRoles),
  }
}

/** Never falls back to `sub`: two kinds of IDs in one namespace could collide. */
function readSubject(payload: JsonObject, { subjectClaim = 'sub' }: PayloadRules): string {
  const found = lookUp(payload, subjectClaim)
  const sub = typeof found === 'object' ? plainName(found.value, MAX_NAME_BYTES) : undefined
  if (sub === undefined)
    throw new TokenFault('claim', `'${subjectClaim}' claim must be ${NAME_RULE}`)
  return sub
}

/** Another audience claim never overrides `aud`: a token that our client obtained for another service stays rejected. */
function checkAudiences(payload: JsonObject, { audience, audienceClaim }: PayloadRules): void {
  if (audienceClaim !== undefined) {
    const found = lookUp(payload, audienceClaim)
    checkAudience(audienceClaim, typeof found === 'object' ? found.value : undefined, audience)
  }
  if (Object.hasOwn(payload, 'aud')) checkAudience('aud', payload['aud'], audience)
  else if (audienceClaim === undefined) checkAudience('aud', undefined, audience)
}

/** RFC 7519 section 4.1.3: a string, or an array of strings. */
function checkAudience(claim: string, aud: unknown, accepted: readonly string[]): void {
  const named: readonly unknown[] = Array.isArray(aud) ? aud : [aud]
  if (!named.every((name) => typeof name === 'string'))
    throw new TokenFault('no-audience', `missing or invalid '${claim}' claim`)
  if (!named.some((name) => accepted.includes(name))) {
    const place = claim === 'aud' ? '' : ` in '${claim}'`
    throw new TokenFault(
      'wrong-audience',
      `audience mismatch${place}: ${mismatch(named, accepted)}`,
    )
  }
}

/** A NumericDate (RFC 7519 section 2): seconds since 1970, fractions allowed. */
function readTime(value: unknown, name: string): number | undefined {
  if (value === undefined) return undefined
  if (typeof value !== 'number' || !(Math.abs(value) <= LAST_SECOND)) {
    throw new TokenFault('claim', `'${name}' claim must be a Unix time in seconds`)
  }
  return value
}
