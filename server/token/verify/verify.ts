import { isDeepStrictEqual } from 'node:util'
import { toByteString } from '../../base/byte-string.ts'
import type { Clock } from '../../base/clock.ts'
import { andThen, type Eventually } from '../../base/eventually.ts'
import { MAX_NAME_BYTES, NAME_RULE, readGrants, withDefaultRoles } from './claims.ts'
import type { ClaimedGrant } from './claims.ts'
import { decodeCompact, decodeObject, parseObject, readHeader } from './compact.ts'
import { pinnedAlgorithms } from './issuer.ts'
import type { Issuer, PayloadRules } from './issuer.ts'
import type { KeyNames, VerificationKey } from './keys.ts'
import type { KeySet } from './key-set-types.ts'
import { MAX_TOKEN_BYTES, mismatch, refuse, TokenFault } from './refusal.ts'
import type { TokenNames, TokenRefusal } from './refusal.ts'
import { checkRequiredClaim } from './required-claim.ts'
import { isSignedBy } from './signature.ts'
import { lookUp, plainName } from '../text.ts'
import type { JsonObject } from '../text.ts'

/** The last second that a `Date` can hold. */
const LAST_SECOND = 8_640_000_000_000

/** An issuer and its keys. */
export interface TrustedIssuer {
  readonly issuer: Issuer
  readonly keys: KeySet
}

/** A token whose signature and claims are good. Names are byte strings. */
export interface VerifiedToken {
  readonly issuer: Issuer
  readonly sub: string
  readonly jti: string | undefined
  /** `kid` of its header. */
  readonly kid: string | undefined
  /** The algorithm of its signature. */
  readonly alg: string
  /** The key that verified it, see {@link KeySet.holds}. */
  readonly keyId: string
  /** Names of that key. */
  readonly key: KeyNames
  /** `iat` in ms since 1970; 0 for a token that does not say. */
  readonly issuedAtMs: number
  /** `exp` in ms since 1970. */
  readonly expiresAtMs: number
  readonly claimed: ClaimedGrant
  /** The payload as JSON text: placeholders in roles read it, also when a role is edited later. */
  readonly payload: string
}

/** The result of a verification. */
type Verification = { readonly ok: VerifiedToken } | { readonly refused: TokenRefusal }

/**
 * Reports whether the part before the first dot decodes to a JOSE header, so that a one-argument `AUTH` may be a token,
 * a good or a bad one.
 */
export function looksLikeToken(text: string): boolean {
  const end = text.slice(0, MAX_TOKEN_BYTES).indexOf('.')
  if (end < 2) return false
  try {
    return typeof decodeObject(text.slice(0, end), 'header')['alg'] === 'string'
  } catch {
    return false
  }
}

/**
 * Verifies a token (RFC 7519 section 7.2, RFC 8725).
 *
 * The issuer is chosen by the exact `iss` of the unverified payload; everything else that decides (keys, algorithms,
 * audience) comes from its settings. Never throws or rejects. Answers within the call where keys and signature need no waiting.
 *
 * @param token The compact form, as it came.
 * @param issuers By `iss`.
 */
export function verify(
  token: string,
  issuers: ReadonlyMap<string, TrustedIssuer>,
  clock: Clock,
  maxBytes = MAX_TOKEN_BYTES,
): Eventually<Verification> {
  const names: TokenNames = { kid: undefined, jti: undefined, key: undefined }
  const refused = (error: unknown): Verification => ({ refused: refuse(token, error, names) })
  try {
    const result = accept(token, issuers, clock, maxBytes, names)
    return result instanceof Promise ? result.catch(refused) : result
  } catch (error) {
    return refused(error)
  }
}

/**
 * @param names Filled in as they become known.
 * @throws TokenFault at once, or by its promise.
 */
function accept(
  token: string,
  issuers: ReadonlyMap<string, TrustedIssuer>,
  clock: Clock,
  maxBytes: number,
  names: TokenNames,
): Eventually<Verification> {
  const { header, payload, json, signature } = decodeCompact(token, maxBytes)
  const { alg, kid } = readHeader(header)
  names.kid = kid === undefined ? undefined : toByteString(kid)
  const iss = readIssuer(payload)
  const trusted = issuers.get(iss)
  if (trusted === undefined)
    throw new TokenFault(
      'unknown-issuer',
      `unknown issuer: ${mismatch([iss], [...issuers.keys()])}`,
    )
  const pinned = pinnedAlgorithms(trusted.issuer)
  if (!pinned.includes(alg)) {
    throw new TokenFault('algorithm', `algorithm not allowed: ${mismatch([alg], pinned)}`)
  }

  checkKid(trusted.issuer, kid)
  const signer = andThen(trusted.keys.candidates(alg, kid), (keys) => {
    if (keys.length === 0) throw missingKey(trusted.keys)
    return signerAmong(keys, alg, token, signature)
  })
  return andThen(signer, (key) => {
    names.key = key.names
    // The key may have been removed during the verification, and its sessions closed without this one.
    if (!trusted.keys.holds(key.id))
      throw new TokenFault('key-removed', 'the signing key was removed during verification')
    // From here on the payload is what the key signed: each part of a token has one spelling, and the signature is over it.
    names.jti = readJti(payload)
    const read = readPayload(trusted.issuer, payload, clock)
    if (read.expiresAtMs <= clock.wallMs()) throw new TokenFault('expired', 'expired')
    return {
      ok: {
        // Written out: spread together, each would get a hidden class of its own, 340 bytes a session.
        issuer: trusted.issuer,
        sub: read.sub,
        jti: names.jti,
        kid: names.kid,
        alg,
        keyId: key.id,
        key: key.names,
        issuedAtMs: read.issuedAtMs,
        expiresAtMs: read.expiresAtMs,
        claimed: read.claimed,
        payload: json,
      },
    }
  })
}

function readIssuer(payload: JsonObject): string {
  const iss = Object.hasOwn(payload, 'iss') ? payload['iss'] : undefined
  if (typeof iss !== 'string') throw new TokenFault('no-issuer', "missing or invalid 'iss' claim")
  return iss
}

function checkKid({ requireKid }: Issuer, kid: string | undefined): void {
  if (requireKid && !kid) throw new TokenFault('no-kid', "missing 'kid' header")
}

function missingKey({ outage }: KeySet): TokenFault {
  if (outage === undefined)
    return new TokenFault('unknown-key', 'no matching key in the key set of the issuer')
  return new TokenFault('keys-unavailable', `failed to load issuer keys: ${outage}`)
}

function signerAmong(
  keys: readonly VerificationKey[],
  alg: string,
  token: string,
  signature: Buffer,
  at = 0,
): Eventually<VerificationKey> {
  const key = keys[at]
  if (key === undefined) throw wrongSignature(keys)
  return andThen(isSignedBy(key, alg, token, signature), (isSigner) =>
    isSigner ? key : signerAmong(keys, alg, token, signature, at + 1),
  )
}

function wrongSignature(keys: readonly VerificationKey[]): TokenFault {
  const mistake = keys.find((key) => key.mistake !== undefined)?.mistake
  const hint = mistake === undefined ? '' : `: the configured secret ${mistake}`
  return new TokenFault('signature', `signature verification failed${hint}`)
}

function readJti(payload: JsonObject): string | undefined {
  if (!Object.hasOwn(payload, 'jti')) return undefined
  const jti = plainName(payload['jti'], MAX_NAME_BYTES)
  if (jti === undefined) throw new TokenFault('claim', `'jti' claim must be ${NAME_RULE}`)
  return jti
}

/**
 * Checks a token that logged in earlier, under changed settings of its issuer: all its claims but its age.
 *
 * @returns The token under the new settings.
 * @throws TokenFault where it would be refused now, or would ask for something else.
 */
export function judgeAgain(token: VerifiedToken, issuer: Issuer, clock: Clock): VerifiedToken {
  if (!pinnedAlgorithms(issuer).includes(token.alg)) {
    throw new TokenFault('algorithm', 'the algorithm is no longer allowed')
  }
  checkKid(issuer, token.kid)
  const { sub, claimed } = readPayload(issuer, parseObject(token.payload, 'payload'), clock)
  if (sub !== token.sub) {
    throw new TokenFault('claim', 'the token has a different subject under the new issuer settings')
  }
  if (!isDeepStrictEqual(claimed, token.claimed)) {
    throw new TokenFault(
      'grants',
      'the claims yield different grants under the new issuer settings',
    )
  }
  return { ...token, issuer }
}

/**
 * Checks a payload by the rules of its issuer, all but its age, before anybody signs it.
 *
 * @returns The grants that it asks for.
 * @throws TokenFault where its token would be refused.
 */
export function checkPayload(
  rules: PayloadRules,
  payload: JsonObject,
  clock: Pick<Clock, 'wallMs'>,
): ClaimedGrant {
  readJti(payload)
  return readPayload(rules, payload, clock).claimed
}

/** Checks the registered claims and reads the grants. The caller checks the age, so that only an otherwise good token is called expired. */
function readPayload(
  issuer: PayloadRules,
  payload: JsonObject,
  clock: Pick<Clock, 'wallMs'>,
): Pick<VerifiedToken, 'sub' | 'issuedAtMs' | 'expiresAtMs' | 'claimed'> {
  const own = (name: string): unknown => (Object.hasOwn(payload, name) ? payload[name] : undefined)
  const nowSeconds = clock.wallMs() / 1000
  const latest = nowSeconds + issuer.leewaySeconds
  checkAudiences(payload, issuer)
  for (const required of issuer.requiredClaims ?? []) checkRequiredClaim(payload, required)
  const sub = readSubject(payload, issuer)
  const exp = readTime(own('exp'), 'exp')
  if (exp === undefined) throw new TokenFault('no-expiry', "missing 'exp' claim")
  const iat = readTime(own('iat'), 'iat')
  if (iat !== undefined && iat > latest)
    throw new TokenFault('issued-in-future', "'iat' claim is in the future")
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
  return {
    sub,
    issuedAtMs: Math.floor((iat ?? 0) * 1000),
    expiresAtMs: Math.floor(exp * 1000),
    claimed: withDefaultRoles(readGrants(payload, issuer), issuer.defaultRoles),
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
