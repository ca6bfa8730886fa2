// Signs every JWT of this project. It imports jose by subpath, because its index loads all of its modules.

import type { CryptoKey, JWK } from 'jose'
import { JOSEError } from 'jose/errors'
import { CompactSign } from 'jose/jws/compact/sign'
import { compactVerify } from 'jose/jws/compact/verify'
import { exportJWK } from 'jose/key/export'
import { importPKCS8 } from 'jose/key/import'
import { utf8Bytes } from '../../../shared/base/bytes.ts'
import { KEY_PAIR_ALGORITHMS } from '../../../shared/token/algorithms.ts'
import { base64url } from '../../../shared/token/decode.ts'
import { headerOf, MintFault, type Signer } from '../../../shared/token/mint.ts'
import { MIN_RSA_BITS } from '../../../shared/token/secret.ts'

/** A signer that recognizes its own tokens. */
export interface VerifyingSigner extends Signer {
  /** Checks the header and the signature, and no claim. */
  hasSigned(token: string): Promise<boolean>
}

/**
 * @param algorithm A JWS algorithm (RFC 7518).
 * @param material The secret of an HS algorithm, or a private key as PKCS #8 PEM. Both methods reject if it does not fit the algorithm.
 */
export function signerOf(
  algorithm: string,
  material: Uint8Array | string,
  kid?: string,
): VerifyingSigner {
  const header = headerOf({ algorithm, kid })
  let imported: Promise<CryptoKey> | undefined
  let verifyingKey: Promise<JWK | CryptoKey> | undefined
  const keyOf = (): Promise<CryptoKey> => (imported ??= importKey(algorithm, material))
  return {
    algorithm,
    kid,
    async sign(payload) {
      // Not SignJWT, and a copy: in Jest, TextEncoder returns an array of another realm, which jose rejects.
      const bytes = new Uint8Array(utf8Bytes(JSON.stringify(payload)))
      return new CompactSign(bytes).setProtectedHeader(header).sign(await keyOf())
    },
    async hasSigned(token) {
      const key = await (verifyingKey ??= keyOf().then(verifyingKeyOf))
      try {
        const { protectedHeader } = await compactVerify(token, key, { algorithms: [algorithm] })
        return JSON.stringify(protectedHeader) === JSON.stringify(header)
      } catch (error) {
        if (error instanceof JOSEError) return false
        throw error
      }
    },
  }
}

/** The first bytes of a text's SHA-256, in base64url. */
export async function digestOf(text: string, bytes: number): Promise<string> {
  const digest = await crypto.subtle.digest('SHA-256', new Uint8Array(utf8Bytes(text)))
  return base64url(new Uint8Array(digest, 0, bytes))
}

/** @throws {MintFault} The algorithm is not one for a private key. */
export function keyPairAlgorithm(algorithm: string | undefined): string {
  if (algorithm !== undefined && KEY_PAIR_ALGORITHMS.includes(algorithm)) return algorithm
  throw new MintFault(
    "privateKey needs an algorithm from the server's jwt-algorithms, such as ES256, RS256 or EdDSA",
  )
}

async function importKey(algorithm: string, material: Uint8Array | string): Promise<CryptoKey> {
  if (typeof material !== 'string') {
    // jose would import the bytes again for each token.
    const hmac = { name: 'HMAC', hash: `SHA-${algorithm.slice(2)}` }
    return crypto.subtle.importKey('raw', new Uint8Array(material), hmac, false, ['sign', 'verify'])
  }
  const key = await importPKCS8(material, algorithm, { extractable: true }).catch(
    (cause: unknown) => {
      throw new KeyFault(`the key cannot be used with ${algorithm}`, { cause })
    },
  )
  const { modulusLength = Infinity } = key.algorithm as { modulusLength?: number }
  if (modulusLength >= MIN_RSA_BITS) return key
  throw new KeyFault(`an RSA key needs at least ${MIN_RSA_BITS} bits, got ${modulusLength}`)
}

/** Web Crypto gives the public half of a private key only through its JWK. */
async function verifyingKeyOf(key: CryptoKey): Promise<JWK | CryptoKey> {
  if (key.type === 'secret') return key
  const members = Object.entries(await exportJWK(key))
  return Object.fromEntries(members.filter(([name]) => /^(kty|crv|x|y|n|e)$/.test(name)))
}

/** The key is unusable, which shows only at the first signature. */
export class KeyFault extends MintFault {}
