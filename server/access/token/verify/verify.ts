import { isDeepStrictEqual } from 'node:util'
import type { ClaimedGrant } from '../../../../shared/token/claims.ts'
import { readHeader } from '../../../../shared/token/header.ts'
import { MAX_TOKEN_BYTES, mismatch, TokenFault } from '../../../../shared/token/fault.ts'
import { readSchemas } from '../../../../shared/token/schemas.ts'
import { isGuestToken } from '../../../../shared/token/status.ts'
import type { JsonObject } from '../../../../shared/token/text.ts'
import { toByteString } from '../../../foundation/base/byte-string.ts'
import type { Clock } from '../../../foundation/base/clock.ts'
import { andThen, type Eventually } from '../../../foundation/base/eventually.ts'
import { decodeCompact, decodeObject, parseObject } from './compact.ts'
import { pinnedAlgorithms } from './issuer.ts'
import type { Issuer } from './issuer.ts'
import type { KeyNames, VerificationKey } from './keys.ts'
import type { KeySet } from './key-set-types.ts'
import { refuse } from './refusal.ts'
import type { TokenNames, TokenRefusal } from './refusal.ts'
import { isSignedBy } from './signature.ts'
import { readJti, readPayload, readSettles } from '../../../../shared/token/payload.ts'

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
  /** It has the claim `respcast_settle`. */
  readonly settles: boolean
  readonly isGuest: boolean
  /** The claim `respcast_schemas`, as text. */
  readonly schemas: string | undefined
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
    if (keys.length === 0) throw missingKey(trusted.keys, kid)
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
        settles: readSettles(payload),
        isGuest: isGuestToken(payload),
        schemas: readSchemas(payload),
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

function missingKey({ outage, unusable }: KeySet, kid: string | undefined): TokenFault {
  if (outage !== undefined)
    return new TokenFault('keys-unavailable', `failed to load issuer keys: ${outage}`)
  const named = unusable?.find((key) => key.kid === kid)
  const cause = named === undefined ? '' : `: ${named.problem}`
  return new TokenFault('unknown-key', `no matching key in the key set of the issuer${cause}`)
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
