import { createHash, createPublicKey, createSecretKey, scryptSync } from 'node:crypto'
import type { KeyObject } from 'node:crypto'
import { KEY_PAIR_ALGORITHMS, SECRET_ALGORITHMS } from '../../../../shared/token/algorithms.ts'
import { quoteList } from '../../../../shared/token/fault.ts'
import { MIN_RSA_BITS } from '../../../../shared/token/secret.ts'
import { isJsonObject } from '../../../../shared/token/text.ts'
import type { JsonObject } from '../../../../shared/token/text.ts'
import { toByteString } from '../../../foundation/base/byte-string.ts'
import { shown } from '../../../foundation/base/log.ts'
import { findTextMistake } from '../../../foundation/base/text-mistakes.ts'
import { LRUCache } from 'lru-cache'
import { ProvenTokens } from './proven.ts'

const RSA = KEY_PAIR_ALGORITHMS.slice(0, 6)
const CURVES = new Map([
  ['prime256v1', ['ES256']],
  ['secp384r1', ['ES384']],
  ['secp521r1', ['ES512']],
])

/** Longest key set accepted, in bytes. */
export const MAX_JWKS_BYTES = 262_144

/** Most keys accepted in a key set. */
const MAX_JWKS_KEYS = 100

/** The names of a key by which TOKEN REVOKE finds it. */
export interface KeyNames {
  /** `kid` of its JWK, a byte string; undefined for a secret or PEM key, whatever its tokens say. */
  readonly kid: string | undefined
  /**
   * Base64url of 32 bytes, of the key alone: the same in a file and in a key set, and under any `kid`. For public keys that
   * of RFC 7638 with SHA-256, for secrets see {@link secretThumbprint}.
   */
  readonly thumbprint: string
  /** Other digests that KEY takes for the thumbprint, base64url. Those of a secret are fast to guess from: never shown. */
  readonly digests: readonly string[]
}

/** A key that may verify tokens. */
export interface VerificationKey {
  /** Fingerprint of the key itself: another key under the same `kid` has another one. Not for logs. */
  readonly id: string
  readonly kid: string | undefined
  readonly names: KeyNames
  /** The algorithms that it may verify, by its type and by the `alg` of its key set. */
  readonly algorithms: readonly string[]
  /** Tokens that it has verified; none for a secret, whose HMAC is as cheap as a look-up. */
  readonly proven: ProvenTokens
  /** The secret or the public key. */
  readonly material: KeyObject
  /** The likely mistake in how a secret was saved, for when a signature fails. */
  readonly mistake?: string | undefined
}

/** Makes a verification key of a secret. */
export function secretKey(secret: Uint8Array): VerificationKey {
  const octets = JSON.stringify({ k: Buffer.from(secret).toString('base64url'), kty: 'oct' })
  return {
    id: fingerprint(secret),
    kid: undefined,
    names: {
      kid: undefined,
      thumbprint: secretThumbprint(secret),
      digests: [digest(octets), digest(secret)],
    },
    algorithms: SECRET_ALGORITHMS,
    proven: new ProvenTokens(),
    material: createSecretKey(secret),
    mistake: findTextMistake(Buffer.from(secret)),
  }
}

/** Makes a verification key of a public key. */
export function publicKey(
  key: KeyObject,
  kid: string | undefined,
  algorithms: readonly string[],
): VerificationKey {
  const spki = key.export({ type: 'spki', format: 'der' })
  const names: KeyNames = {
    kid: kid === undefined ? undefined : toByteString(kid),
    thumbprint: jwkThumbprint(key),
    digests: [digest(spki)],
  }
  const proven = new ProvenTokens()
  return { id: fingerprint(spki), kid, names, algorithms, proven, material: key }
}

/** Thumbprint of a public key (RFC 7638 section 3): the required members of its JWK in the order of their names, hashed. */
function jwkThumbprint(key: KeyObject): string {
  const { crv, e, kty, n, x, y } = key.export({ format: 'jwk' })
  return digest(JSON.stringify({ crv, e, kty, n, x, y }))
}

/** Domain of the thumbprints of secrets, so that no other use of scrypt yields the same bytes. */
const THUMBPRINT_SALT = 'respcast token secret'

/** Interactive parameters of scrypt (RFC 7914 section 2): 16 MB and some 30 ms for each guess. */
const THUMBPRINT_COST = { N: 16_384, r: 8, p: 1 }

/** Secrets whose thumbprint is remembered. A server has two for each issuer, and reads them again at each SIGHUP. */
const MOST_THUMBPRINTS = 64

const thumbprints = new LRUCache<string, string>({ max: MOST_THUMBPRINTS })

/**
 * Thumbprint of a secret: scrypt with fixed parameters, so that it is the same on every server.
 *
 * RFC 7638 would make it one SHA-256. It is shown in CLIENT LIST, the log and the audit log, whose readers need not hold any
 * token, and a secret may be a phrase of 32 characters: a fast hash would let them try billions of phrases a second.
 */
function secretThumbprint(secret: Uint8Array): string {
  const name = digest(secret)
  let thumbprint = thumbprints.get(name)
  if (thumbprint === undefined) {
    thumbprint = scryptSync(secret, THUMBPRINT_SALT, 32, THUMBPRINT_COST).toString('base64url')
    thumbprints.set(name, thumbprint)
  }
  return thumbprint
}

/** SHA-256, base64url. */
function digest(bytes: Uint8Array | string): string {
  return createHash('sha256').update(bytes).digest('base64url')
}

/** The first 32 hex digits of a SHA-256, see {@link VerificationKey.id}. */
function fingerprint(bytes: Uint8Array): string {
  return createHash('sha256').update(bytes).digest('hex').slice(0, 32)
}

/** Algorithms that a public key can verify; empty for a key of another kind, or an RSA key under 2048 bits. */
export function algorithmsOf(key: KeyObject): readonly string[] {
  const details = key.asymmetricKeyDetails
  switch (key.asymmetricKeyType) {
    case 'rsa':
      return (details?.modulusLength ?? 0) >= MIN_RSA_BITS ? RSA : []
    case 'ec':
      return CURVES.get(details?.namedCurve ?? '') ?? []
    case 'ed25519':
      return ['EdDSA', 'Ed25519']
    default:
      return []
  }
}

/** Public members by key type: everything else in a key set (private parts, certificates, URLs) is ignored. */
const PUBLIC_MEMBERS = new Map([
  ['RSA', ['n', 'e']],
  ['EC', ['crv', 'x', 'y']],
  ['OKP', ['crv', 'x']],
])

/** An entry of a key set that cannot verify tokens. */
export interface UnusableKey {
  readonly kid: string | undefined
  /** Names the key and the cause, without any key material. */
  readonly problem: string
  /** It declares another use, as the encryption keys of identity providers do. */
  readonly isForOtherUse: boolean
}

const OTHER_USE = "is not for signatures, by its 'use' or 'key_ops'"

/**
 * Parses a JSON Web Key Set.
 *
 * Keys that cannot verify signatures are left out: symmetric ones (a published key is no secret), keys for
 * encryption, RSA keys under 2048 bits, unknown types and malformed ones.
 *
 * @param text The document; the caller bounds its size.
 * @param onUnusable Gets each key that is left out.
 * @returns At least one key.
 * @throws Error with a sentence for the log if the document is no key set, holds more than 100 keys or no usable one.
 * @see RFC 7517 sections 4 and 5
 */
export function parseJwks(
  text: string,
  onUnusable?: (key: UnusableKey) => void,
): readonly VerificationKey[] {
  let document: unknown
  try {
    document = JSON.parse(text)
  } catch {
    throw new Error('the key set is not valid JSON')
  }
  const entries =
    isJsonObject(document) && Object.hasOwn(document, 'keys') ? document['keys'] : undefined
  if (!Array.isArray(entries)) throw new Error("the key set has no 'keys' array")
  if (entries.length > MAX_JWKS_KEYS) {
    throw new Error(`the key set has ${entries.length} keys, the maximum is ${MAX_JWKS_KEYS}`)
  }

  const keys: VerificationKey[] = []
  const problems: string[] = []
  for (const [at, entry] of (entries as readonly unknown[]).entries()) {
    const key = isJsonObject(entry) ? readJwk(entry) : 'is not a JSON object'
    if (typeof key !== 'string') {
      keys.push(key)
      continue
    }
    const kid = isJsonObject(entry) && typeof entry['kid'] === 'string' ? entry['kid'] : undefined
    const problem = `key ${at + 1}${kid === undefined ? '' : ` (kid ${quoteList([kid], '')})`} ${key}`
    problems.push(problem)
    onUnusable?.({ kid, problem, isForOtherUse: key === OTHER_USE })
  }
  if (keys.length > 0) return keys
  const causes = problems.length === 0 ? '' : `: ${problems.join('; ')}`
  throw new Error(shown(`the key set has no usable signature verification key${causes}`))
}

/** @returns The key, or a clause that says why it cannot verify. */
function readJwk(jwk: JsonObject): VerificationKey | string {
  const own = (name: string): unknown => (Object.hasOwn(jwk, name) ? jwk[name] : undefined)
  if (own('use') !== undefined && own('use') !== 'sig') return OTHER_USE
  const operations = own('key_ops')
  if (operations !== undefined && !Array.isArray(operations)) return "has a malformed 'key_ops'"
  if (operations?.includes('verify') === false) return OTHER_USE
  const kty = own('kty')
  if (kty === 'oct') return 'is a secret, not a public key'
  const members = typeof kty === 'string' ? PUBLIC_MEMBERS.get(kty) : undefined
  if (members === undefined) return "has no 'kty' of RSA, EC or OKP"
  const kid = own('kid')
  if (kid !== undefined && typeof kid !== 'string') return "has a 'kid' that is not a string"

  let key: KeyObject
  try {
    const parts = Object.fromEntries(members.map((name) => [name, own(name)]))
    key = createPublicKey({ key: { kty, ...parts } as JsonWebKeyInput, format: 'jwk' })
  } catch {
    return `is damaged: check its ${members.map((name) => `'${name}'`).join(', ')}`
  }
  const able = algorithmsOf(key)
  if (able.length === 0) {
    const bits = key.asymmetricKeyDetails?.modulusLength
    return bits === undefined
      ? "has an unsupported 'crv'"
      : `has ${bits} bits, and RSA needs ${MIN_RSA_BITS}`
  }
  const alg = own('alg')
  const algorithms = able.filter((name) => alg === undefined || name === alg)
  if (algorithms.length === 0) return `has an 'alg' other than ${able.join(', ')}`
  return publicKey(key, kid, algorithms)
}

type JsonWebKeyInput = Extract<Parameters<typeof createPublicKey>[0], { format: 'jwk' }>['key']
