import { createPrivateKey, createPublicKey, KeyObject, randomUUID } from 'node:crypto'
import { SignJWT } from 'jose/jwt/sign'
import { systemClock, type Clock } from '../base/clock.ts'
import { RespcastError } from '../base/errors.ts'
import { normalizePem } from '../base/pem.ts'
import { placeholderText } from './grant/placeholders.ts'
import { countPatterns, MAX_PATTERNS, type ClaimedGrant } from './verify/claims.ts'
import { MAX_TOKEN_BYTES, TokenFault } from './verify/refusal.ts'
import { MIN_SECRET_BYTES, type PayloadRules } from './verify/issuer.ts'
import { readHeader } from './verify/compact.ts'
import { algorithmsOf, withoutLineEnd } from './verify/keys.ts'
import { checkPayload } from './verify/verify.ts'
import { isJsonObject, type JsonObject } from './text.ts'

export { RespcastError } from '../base/errors.ts'

/** Signature algorithms with a shared secret. */
export type SecretAlgorithm = 'HS256' | 'HS384' | 'HS512'

/** Signature algorithms with a key pair. */
export type KeyPairAlgorithm =
  | 'RS256'
  | 'RS384'
  | 'RS512'
  | 'PS256'
  | 'PS384'
  | 'PS512'
  | 'ES256'
  | 'ES384'
  | 'ES512'
  | 'EdDSA'
  | 'Ed25519'

/** A key that is shared with the server: its `jwt-secret-file`. */
export interface SecretKeyOptions {
  /** At least 32 bytes. One trailing line break is no part of it, as in the server's file. */
  readonly secret: string | Uint8Array
  readonly privateKey?: undefined
  readonly algorithm?: SecretAlgorithm | undefined
  readonly kid?: string | undefined
}

/** A key whose public half the server has, as a PEM file or in a JWK set. */
export interface PrivateKeyOptions {
  readonly secret?: undefined
  /** PEM text (PKCS #8, or the older forms of RSA and EC), or a private key of `node:crypto`. */
  readonly privateKey: string | KeyObject
  readonly algorithm: KeyPairAlgorithm
  /** `kid` of the key in the JWK set; the server finds the key sooner, and can demand it (`jwt-require-kid`). */
  readonly kid?: string | undefined
}

/** For which server tokens are made, and how they are signed. */
export type MinterOptions = (SecretKeyOptions | PrivateKeyOptions) & {
  /** The `iss` of every token, exactly as the server has it in `jwt-issuer`. */
  readonly issuer: string
  /** The `aud` of every token: one of the server's `jwt-audience`, or several servers. */
  readonly audience: string | readonly string[]
  /** Life of a token that does not say otherwise; 900 by default. */
  readonly lifetimeSeconds?: number | undefined
  /** Longest life, as the server has it in `jwt-max-lifetime`; 86400 by default. */
  readonly maxLifetimeSeconds?: number | undefined
  /** The server's `jwt-max-token-size`; 8192 by default. */
  readonly maxTokenBytes?: number | undefined
  /** The claim of the grants, as the server has it in `jwt-claim`; `respcast` by default. */
  readonly claim?: string | undefined
  /**
   * In a token with roles, an array in `claims` counts toward the limit of 256 patterns, because `{claim.<path>[]}` makes a
   * pattern of each value. Set it to false if your roles do not expand your long arrays.
   */
  readonly countClaimArrays?: boolean | undefined
}

/** What a token grants. An absent list differs from an empty one: see docs/permissions.md. */
export interface TokenGrants {
  /** Names of roles, without `role:`. */
  readonly roles?: readonly string[] | undefined
  /** Channel patterns to subscribe and to publish to. */
  readonly channels?: readonly string[] | undefined
  /** Channel patterns to subscribe to only. */
  readonly subscribe?: readonly string[] | undefined
  /** Channel patterns to publish to only. */
  readonly publish?: readonly string[] | undefined
  /** Channel patterns on which the `PRESENCE` commands are allowed. */
  readonly presence?: readonly string[] | undefined
  /** Channel patterns that are denied, whatever else is granted. */
  readonly deny?: readonly string[] | undefined
  /** A name by which many tokens are revoked at once. */
  readonly group?: string | undefined
  /** Any JSON value, such as a name and an avatar, that watchers of the user's rooms see. At most 512 bytes as JSON. */
  readonly info?: object | string | number | boolean | null | undefined
}

/** One token to be made. */
export interface MintRequest<Claims extends object = JsonObject> extends TokenGrants {
  /** Whose token it is: the user becomes `jwt:<sub>`. */
  readonly sub: string
  /** The name by which this one token is revoked; a random UUID by default. */
  readonly jti?: string | undefined
  readonly lifetimeSeconds?: number | undefined
  /**
   * The issue time in Unix milliseconds, written as a fractional `iat`; by default the current whole second. Take it before
   * you read the permissions, so that a revocation with `BEFORE` covers exactly the tokens that are based on older data.
   */
  readonly issuedAtMs?: number | undefined
  /** Further claims, which roles use as `{claim.<path>}`. */
  readonly claims?: Claims | undefined
}

/** Makes tokens of one issuer. @typeParam Claims The further claims that the application puts into its tokens. */
export interface TokenMinter<Claims extends object = JsonObject> {
  /**
   * Signs a token.
   *
   * @returns Its compact form.
   * @throws RespcastError `ERR_MINT`: the server would refuse it. The message says why.
   */
  mint(request: MintRequest<Claims>): Promise<string>
}

/** Parts of a request that become the claim of the grants. */
const GRANTS = [
  'roles',
  'channels',
  'subscribe',
  'publish',
  'presence',
  'deny',
  'group',
  'info',
] as const

const REQUEST_KEYS: readonly string[] = [
  'sub',
  'jti',
  'lifetimeSeconds',
  'issuedAtMs',
  'claims',
  ...GRANTS,
]

/** Claims that the minter itself writes, or that would contradict them. */
const REGISTERED: readonly string[] = ['iss', 'aud', 'sub', 'exp', 'nbf', 'iat', 'jti']

const DEFAULT_LIFETIME_SECONDS = 900

/** The default of `jwt-max-lifetime`. */
const DEFAULT_MAX_LIFETIME_SECONDS = 86_400

/**
 * Makes a minter of tokens for a Respcast server, for the back end that its pages ask for them.
 *
 * It judges each token by the code that the server judges it with. Only the server knows the rest: which roles exist and may be
 * named, ceilings, revocations. `respcast token explain` tells of that.
 *
 * @throws RespcastError `ERR_MINT`: no token made like this would log in.
 */
export function tokenMinter<Claims extends object = JsonObject>(
  options: MinterOptions,
  clock: Pick<Clock, 'wallMs'> = systemClock,
): TokenMinter<Claims> {
  const key = signingKey(options)
  const { kid, lifetimeSeconds: usualSeconds = DEFAULT_LIFETIME_SECONDS } = options
  const { maxTokenBytes = MAX_TOKEN_BYTES } = options
  if (!Number.isSafeInteger(maxTokenBytes) || maxTokenBytes < 1) {
    throw refusal(`maxTokenBytes must be a positive integer, got ${JSON.stringify(maxTokenBytes)}`)
  }
  const issuer = judge(options)
  const header = { alg: key.algorithm, typ: 'JWT', ...(kid === undefined ? {} : { kid }) }
  explainFaults(() => readHeader(header))
  return {
    async mint(request) {
      const seconds = request.lifetimeSeconds ?? usualSeconds
      const payload = payloadOf(options, issuer.claim, request, seconds, clock)
      const json = asJson(payload)
      const claimed = explainFaults(() => checkPayload(issuer, json, clock))
      if (options.countClaimArrays !== false && claimed.roles?.length) {
        for (const name of Object.keys(request.claims ?? {})) checkArrays(name, json[name], claimed)
      }
      const token = await new SignJWT(json).setProtectedHeader(header).sign(key.material)
      if (token.length > maxTokenBytes) {
        throw refusal(
          `the token is ${token.length} bytes, the maximum is ${maxTokenBytes}: use a role instead of listing many channels`,
        )
      }
      return token
    },
  }
}

function payloadOf<Claims extends object>(
  { issuer, audience }: MinterOptions,
  claim: string,
  request: MintRequest<Claims>,
  lifetimeSeconds: number,
  clock: Pick<Clock, 'wallMs'>,
): JsonObject {
  const unknown = Object.keys(request).find((name) => !REQUEST_KEYS.includes(name))
  if (unknown !== undefined) {
    throw refusal(`unknown option '${unknown}': expected one of ${REQUEST_KEYS.join(', ')}`)
  }
  if (!Number.isSafeInteger(lifetimeSeconds) || lifetimeSeconds < 1) {
    throw refusal(`lifetimeSeconds must be a positive integer, got ${lifetimeSeconds}`)
  }
  const claims = request.claims ?? {}
  const taken = Object.keys(claims).find((name) => name === claim || REGISTERED.includes(name))
  if (taken !== undefined) throw refusal(`claims must not contain '${taken}': the minter sets it`)
  const iat = issueTimeOf(request.issuedAtMs, lifetimeSeconds, clock.wallMs())
  const grants = GRANTS.filter((name) => request[name] !== undefined)
  return {
    ...claims,
    // The whole name as one key: the server looks up a dotted path that way first.
    ...(grants.length === 0
      ? {}
      : { [claim]: Object.fromEntries(grants.map((name) => [name, request[name]])) }),
    iss: issuer,
    aud: audience,
    sub: request.sub,
    iat,
    exp: Math.floor(iat) + lifetimeSeconds,
    jti: request.jti ?? randomUUID(),
  }
}

/** The payload as the server reads it: without what JSON leaves out. */
function asJson(payload: JsonObject): JsonObject {
  try {
    return JSON.parse(JSON.stringify(payload)) as JsonObject
  } catch (cause) {
    throw refusal('info and claims must be JSON: no cycles, BigInt values or extreme nesting', {
      cause,
    })
  }
}

/** The `iat` claim, in seconds. */
function issueTimeOf(
  issuedAtMs: number | undefined,
  lifetimeSeconds: number,
  nowMs: number,
): number {
  if (issuedAtMs === undefined) return Math.floor(nowMs / 1000)
  if (!Number.isSafeInteger(issuedAtMs) || issuedAtMs + lifetimeSeconds * 1000 <= nowMs) {
    throw refusal(
      `issuedAtMs must be a Unix time in milliseconds within the token's lifetime, got ${issuedAtMs}`,
    )
  }
  return issuedAtMs / 1000
}

/** Rejects a claim with an array that exceeds the pattern limit as soon as one role pattern expands it. */
function checkArrays(path: string, value: unknown, claimed: ClaimedGrant): void {
  if (isJsonObject(value)) {
    for (const [name, inner] of Object.entries(value))
      checkArrays(`${path}.${name}`, inner, claimed)
  } else if (Array.isArray(value)) {
    const expanded = value.filter((each) => placeholderText(each) !== undefined).length
    const total = countPatterns(claimed) + expanded
    if (total <= MAX_PATTERNS) return
    throw refusal(
      `too many channel patterns: with {claim.${path}[]} the token has ${total}, the maximum is ${MAX_PATTERNS}. ` +
        'Grant a wider pattern, or set countClaimArrays to false if no role expands this claim',
    )
  }
}

/** The issuer as the server has it configured, as far as its tokens are judged by it. */
function judge({
  issuer,
  audience,
  claim = 'respcast',
  maxLifetimeSeconds = DEFAULT_MAX_LIFETIME_SECONDS,
}: MinterOptions): PayloadRules {
  const audiences = typeof audience === 'string' ? [audience] : audience
  if (typeof issuer !== 'string' || issuer === '') {
    throw refusal('issuer is required: use the jwt-issuer value of the server')
  }
  if (!Array.isArray(audiences) || audiences.length === 0 || audiences.includes('')) {
    throw refusal('audience is required: use the jwt-audience value of the server')
  }
  if (maxLifetimeSeconds < 1) {
    throw refusal(`maxLifetimeSeconds must be at least 1, got ${maxLifetimeSeconds}`)
  }
  if (claim === '')
    throw refusal('claim must not be empty: omit it, or use the jwt-claim value of the server')
  return {
    audience: audiences,
    claim,
    format: { kind: 'respcast' },
    leewaySeconds: 0,
    maxLifetimeSeconds,
  }
}

interface SigningKey {
  readonly algorithm: SecretAlgorithm | KeyPairAlgorithm
  readonly material: Uint8Array | KeyObject
}

function signingKey(options: MinterOptions): SigningKey {
  if (options.secret !== undefined) {
    const { secret, algorithm = 'HS256' } = options
    const material = withoutLineEnd(Buffer.from(secret))
    if (!/^HS(256|384|512)$/.test(algorithm)) {
      throw refusal(`${algorithm} cannot be used with a secret: use HS256, HS384 or HS512`)
    }
    if (material.length < MIN_SECRET_BYTES) {
      throw refusal(`secret must be at least ${MIN_SECRET_BYTES} bytes, got ${material.length}`)
    }
    return { algorithm, material }
  }
  if (options.privateKey === undefined)
    throw refusal('a signing key is required: set secret or privateKey')
  const { privateKey, algorithm } = options
  const material = readPrivateKey(privateKey)
  const fitting = algorithmsOf(createPublicKey(material))
  if (fitting.length === 0) {
    throw refusal(
      'unsupported privateKey type: expected RSA (2048 bits or more), P-256, P-384, P-521 or Ed25519',
    )
  }
  if (!fitting.includes(algorithm)) {
    throw refusal(`privateKey cannot be used with ${algorithm}: use ${fitting.join(', ')}`)
  }
  return { algorithm, material }
}

function readPrivateKey(key: string | KeyObject): KeyObject {
  if (key instanceof KeyObject) {
    if (key.type !== 'private')
      throw refusal(`privateKey must be a private key, got a ${key.type} key`)
    return key
  }
  try {
    return createPrivateKey(typeof key === 'string' ? normalizePem(Buffer.from(key)) : key)
  } catch (cause) {
    // Its text may hold parts of the key.
    throw refusal('privateKey must be an unencrypted PEM private key', { cause })
  }
}

function explainFaults<Result>(check: () => Result): Result {
  try {
    return check()
  } catch (error) {
    if (error instanceof TokenFault) throw refusal(error.message)
    throw error
  }
}

function refusal(reason: string, options?: ErrorOptions): RespcastError {
  return new RespcastError('ERR_MINT', `cannot mint token: ${reason}`, options)
}
