import { createPrivateKey, createPublicKey, KeyObject } from 'node:crypto'
import { createMint, isMintFault, MintFault, readSecret } from '../../shared/token/mint.ts'
import type {
  KeyPairAlgorithm,
  MintRequest,
  SecretAlgorithm,
  SecretKeyOptions,
  TokenGrants,
  TokenSettings,
} from '../../shared/token/mint-types.ts'
import { signerOf } from '../library/signing/signer.ts'
import type { JsonObject } from '../../shared/token/text.ts'
import { systemClock, type Clock } from '../base/clock.ts'
import { RespcastError } from '../base/errors.ts'
import { normalizePem } from '../base/pem.ts'
import { algorithmsOf } from './verify/keys.ts'

export { RespcastError } from '../base/errors.ts'
export type { KeyPairAlgorithm, MintRequest, SecretAlgorithm, SecretKeyOptions, TokenGrants }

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
export type MinterOptions = (SecretKeyOptions | PrivateKeyOptions) & TokenSettings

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

/**
 * Makes a minter of tokens for a Respcast server, for the back end that its pages ask for them.
 *
 * It judges each token by the code that the server judges it with. Only the server knows the rest: which roles exist and may be
 * named, ceilings, revocations. `respcast token explain` tells of that.
 *
 * @throws RespcastError `ERR_MINT`: no token made like this would log in.
 * @deprecated Use `token` or `tokenRoute` of `createBackend({ jwt })` from `respcast/backend`, which takes the same options.
 */
export function tokenMinter<Claims extends object = JsonObject>(
  options: MinterOptions,
  clock: Pick<Clock, 'wallMs'> = systemClock,
): TokenMinter<Claims> {
  try {
    const { algorithm, material } = signingKey(options)
    const mint = createMint(options, signerOf(algorithm, material, options.kid), clock)
    return { mint: (request) => mint(request).catch(rethrow) }
  } catch (error) {
    return rethrow(error)
  }
}

function rethrow(error: unknown): never {
  if (!isMintFault(error)) throw error
  throw new RespcastError(
    'ERR_MINT',
    `cannot mint token: ${error.message}`,
    'cause' in error ? { cause: error.cause } : undefined,
  )
}

interface SigningKey {
  readonly algorithm: SecretAlgorithm | KeyPairAlgorithm
  readonly material: Uint8Array | string
}

function signingKey(options: MinterOptions): SigningKey {
  if (options.secret !== undefined) return readSecret(options)
  if (options.privateKey === undefined)
    throw new MintFault('a signing key is required: set secret or privateKey')
  const { privateKey, algorithm } = options
  const material = readPrivateKey(privateKey)
  const fitting = algorithmsOf(createPublicKey(material))
  if (fitting.length === 0) {
    throw new MintFault(
      'unsupported privateKey type: expected RSA (2048 bits or more), P-256, P-384, P-521 or Ed25519',
    )
  }
  if (!fitting.includes(algorithm)) {
    throw new MintFault(`privateKey cannot be used with ${algorithm}: use ${fitting.join(', ')}`)
  }
  return { algorithm, material: material.export({ type: 'pkcs8', format: 'pem' }).toString() }
}

function readPrivateKey(key: string | KeyObject): KeyObject {
  if (key instanceof KeyObject) {
    if (key.type !== 'private')
      throw new MintFault(`privateKey must be a private key, got a ${key.type} key`)
    return key
  }
  try {
    return createPrivateKey(typeof key === 'string' ? normalizePem(Buffer.from(key)) : key)
  } catch (cause) {
    // Its text may hold parts of the key.
    throw new MintFault('privateKey must be an unencrypted PEM private key', { cause })
  }
}
