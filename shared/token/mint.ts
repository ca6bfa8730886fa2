import { utf8Bytes } from '../base/bytes.ts'
import { countPatterns, MAX_PATTERNS, placeholderText, type ClaimedGrant } from './claims.ts'
import { MAX_TOKEN_BYTES, TokenFault } from './fault.ts'
import { readHeader } from './header.ts'
import type { MintRequest, SecretAlgorithm, SecretKeyOptions, TokenSettings } from './mint-types.ts'
import { checkPayload, type WallClock } from './payload.ts'
import type { PayloadRules } from './rules.ts'
import { MIN_SECRET_BYTES, withoutLineEnd } from './secret.ts'
import { isJsonObject, type JsonObject } from './text.ts'

/** Parts of a request that become the claim of the grants. */
const GRANTS = [
  'roles',
  'channels',
  'subscribe',
  'publish',
  'presence',
  'literal',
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

/** The lifetime of a token that names none. */
export const DEFAULT_LIFETIME_SECONDS = 900

/** The default of `jwt-max-lifetime`. */
const DEFAULT_MAX_LIFETIME_SECONDS = 86_400

/** A key, and the runtime's way to sign with it. */
export interface Signer {
  readonly algorithm: string
  readonly kid: string | undefined
  /** Returns the token in compact form. */
  sign(payload: JsonObject): Promise<string>
}

/** The header of a signer's tokens. */
export function headerOf({ algorithm, kid }: Pick<Signer, 'algorithm' | 'kid'>): {
  alg: string
  typ: string
} {
  return { alg: algorithm, typ: 'JWT', ...(kid === undefined ? {} : { kid }) }
}

/** The default of `jwt-claim`. */
export const DEFAULT_CLAIM = 'respcast'

/** An invalid setting or request. The library converts it to a `BackendError`. */
export class MintFault extends Error {}

/** The token exceeds `maxTokenBytes`. */
export class TokenSizeFault extends MintFault {
  readonly excessBytes: number

  constructor(bytes: number, maxBytes: number) {
    super(
      `the token is ${bytes} bytes, the maximum is ${maxBytes}: use a role instead of listing many channels`,
    )
    this.excessBytes = bytes - maxBytes
  }
}

/** Reports whether a token with fewer channels could be minted. */
export function isOversized(error: unknown): boolean {
  return (
    error instanceof TokenSizeFault ||
    (error instanceof TokenFault && error.code === 'too-many-names')
  )
}

/** Reports whether an error says why a token cannot be minted. */
export function isMintFault(error: unknown): error is Error {
  return error instanceof MintFault || error instanceof TokenFault
}

/** Validates and copies a shared secret. @throws {MintFault} */
export function readSecret({ secret, algorithm = 'HS256' }: SecretKeyOptions): {
  algorithm: SecretAlgorithm
  material: Uint8Array
} {
  // A number would become that many zero bytes.
  if (typeof secret !== 'string' && typeof secret !== 'object')
    throw new MintFault('secret must be a string or a Uint8Array')
  const material = withoutLineEnd(
    typeof secret === 'string' ? utf8Bytes(secret) : new Uint8Array(secret),
  )
  if (!/^HS(256|384|512)$/.test(algorithm)) {
    throw new MintFault(`${algorithm} cannot be used with a secret: use HS256, HS384 or HS512`)
  }
  if (material.length < MIN_SECRET_BYTES) {
    throw new MintFault(`secret must be at least ${MIN_SECRET_BYTES} bytes, got ${material.length}`)
  }
  return { algorithm, material }
}

/** Returns a function that validates a token as the server does, and signs it. For the errors of both, see {@link isMintFault}. */
export function createMint(
  options: TokenSettings,
  signer: Signer,
  clock: WallClock,
): (request: MintRequest<object>) => Promise<string> {
  const { lifetimeSeconds: usualSeconds = DEFAULT_LIFETIME_SECONDS } = options
  const { maxTokenBytes = MAX_TOKEN_BYTES } = options
  if (!Number.isSafeInteger(maxTokenBytes) || maxTokenBytes < 1) {
    throw new MintFault(
      `maxTokenBytes must be a positive integer, got ${JSON.stringify(maxTokenBytes)}`,
    )
  }
  const issuer = judge(options)
  readHeader(headerOf(signer))
  return async (request) => {
    const seconds = request.lifetimeSeconds ?? usualSeconds
    const payload = payloadOf(options, issuer.claim, request, seconds, clock)
    const json = asJson(payload)
    const claimed = checkPayload(issuer, json, clock)
    if (options.countClaimArrays !== false && claimed.roles?.length) {
      for (const name of Object.keys(request.claims ?? {})) checkArrays(name, json[name], claimed)
    }
    const token = await signer.sign(json)
    if (token.length > maxTokenBytes) throw new TokenSizeFault(token.length, maxTokenBytes)
    return token
  }
}

function payloadOf<Claims extends object>(
  { issuer, audience }: TokenSettings,
  claim: string,
  request: MintRequest<Claims>,
  lifetimeSeconds: number,
  clock: WallClock,
): JsonObject {
  const unknown = Object.keys(request).find((name) => !REQUEST_KEYS.includes(name))
  if (unknown !== undefined) {
    throw new MintFault(`unknown option '${unknown}': expected one of ${REQUEST_KEYS.join(', ')}`)
  }
  if (!Number.isSafeInteger(lifetimeSeconds) || lifetimeSeconds < 1) {
    throw new MintFault(`lifetimeSeconds must be a positive integer, got ${lifetimeSeconds}`)
  }
  const claims = request.claims ?? {}
  const taken = Object.keys(claims).find((name) => name === claim || REGISTERED.includes(name))
  if (taken !== undefined)
    throw new MintFault(`claims must not contain '${taken}': the minter sets it`)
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
    jti: request.jti ?? crypto.randomUUID(),
  }
}

/** The payload as the server reads it: without what JSON leaves out. */
function asJson(payload: JsonObject): JsonObject {
  try {
    return JSON.parse(JSON.stringify(payload)) as JsonObject
  } catch (cause) {
    throw new MintFault(
      'info and claims must be JSON: no cycles, BigInt values or extreme nesting',
      {
        cause,
      },
    )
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
    throw new MintFault(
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
    throw new MintFault(
      `too many channel patterns: with {claim.${path}[]} the token has ${total}, the maximum is ${MAX_PATTERNS}. ` +
        'Grant a wider pattern, or set countClaimArrays to false if no role expands this claim',
    )
  }
}

/** The issuer as the server has it configured, as far as its tokens are judged by it. */
function judge({
  issuer,
  audience,
  claim = DEFAULT_CLAIM,
  maxLifetimeSeconds = DEFAULT_MAX_LIFETIME_SECONDS,
}: TokenSettings): PayloadRules {
  const audiences = typeof audience === 'string' ? [audience] : audience
  if (typeof issuer !== 'string' || issuer === '') {
    throw new MintFault('issuer is required: use the jwt-issuer value of the server')
  }
  if (!Array.isArray(audiences) || audiences.length === 0 || audiences.includes('')) {
    throw new MintFault('audience is required: use the jwt-audience value of the server')
  }
  if (maxLifetimeSeconds < 1) {
    throw new MintFault(`maxLifetimeSeconds must be at least 1, got ${maxLifetimeSeconds}`)
  }
  if (claim === '')
    throw new MintFault(
      'claim must not be empty: omit it, or use the jwt-claim value of the server',
    )
  return {
    audience: audiences,
    claim,
    format: { kind: 'respcast' },
    leewaySeconds: 0,
    maxLifetimeSeconds,
  }
}
