// Signs every JWT of this project. It uses only Web Crypto, so that the backend library runs anywhere.

import { utf8Bytes } from '../../../shared/base/bytes.ts'
import { KEY_PAIR_ALGORITHMS } from '../../../shared/token/algorithms.ts'
import { base64url, fromBase64url } from '../../../shared/token/decode.ts'
import { headerOf, MintFault, type Signer } from '../../../shared/token/mint.ts'
import { MIN_RSA_BITS } from '../../../shared/token/secret.ts'

type Key = Awaited<ReturnType<typeof crypto.subtle.importKey>>

/** A signer that recognizes its own tokens. */
export interface VerifyingSigner extends Signer {
  /** Checks the header and the signature, and no claim. */
  hasSigned(token: string): Promise<boolean>
}

/**
 * @param algorithm A JWS algorithm (RFC 7518).
 * @param material The secret of an HS algorithm, or a private key as PKCS #8. `sign` rejects if it does not fit the algorithm.
 */
export function signerOf(algorithm: string, material: Uint8Array, kid?: string): VerifyingSigner {
  const parameters = parametersOf(algorithm)
  let key: Promise<Key> | undefined
  let verifyingKey: Promise<Key> | undefined
  return {
    algorithm,
    kid,
    async sign(...parts) {
      const signed = parts.map(encoded).join('.')
      key ??= importKey(algorithm, material)
      const content = new Uint8Array(utf8Bytes(signed))
      const signature = await crypto.subtle.sign(parameters, await key, content)
      return `${signed}.${base64url(new Uint8Array(signature))}`
    },
    async hasSigned(token) {
      const [, signed = '', header, signature = ''] =
        /^(([\w-]+)\.[\w-]+)\.([\w-]+)$/.exec(token) ?? []
      if (header !== encoded(headerOf({ algorithm, kid })) || signature.length % 4 === 1)
        return false
      verifyingKey ??= importVerifyingKey(algorithm, material)
      const bytes = new Uint8Array(fromBase64url(signature))
      // Some runtimes throw for a signature of the wrong length.
      return crypto.subtle
        .verify(parameters, await verifyingKey, bytes, new Uint8Array(utf8Bytes(signed)))
        .catch(() => false)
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

/** Serves both the import and the signature, each of which ignores the members that it does not need. */
function parametersOf(algorithm: string): { name: string } & Record<string, string | number> {
  const bits = Number(algorithm.slice(2))
  const hash = `SHA-${bits}`
  switch (algorithm.slice(0, 2)) {
    case 'HS':
      return { name: 'HMAC', hash }
    case 'RS':
      return { name: 'RSASSA-PKCS1-v1_5', hash }
    case 'PS':
      return { name: 'RSA-PSS', hash, saltLength: bits / 8 }
    case 'ES':
      return { name: 'ECDSA', hash, namedCurve: `P-${bits === 512 ? 521 : bits}` }
    default:
      return { name: 'Ed25519' }
  }
}

async function importKey(algorithm: string, material: Uint8Array): Promise<Key> {
  const format = algorithm.startsWith('HS') ? 'raw' : 'pkcs8'
  const key = await crypto.subtle
    .importKey(format, new Uint8Array(material), parametersOf(algorithm), false, ['sign'])
    .catch((cause: unknown) => {
      throw new KeyFault(`the key cannot be used with ${algorithm}`, { cause })
    })
  const { modulusLength = Infinity } = key.algorithm as { modulusLength?: number }
  if (modulusLength >= MIN_RSA_BITS) return key
  throw new KeyFault(`an RSA key needs at least ${MIN_RSA_BITS} bits, got ${modulusLength}`)
}

/** Web Crypto gives the public half of a private key only through its JWK. */
async function importVerifyingKey(algorithm: string, material: Uint8Array): Promise<Key> {
  const { subtle } = crypto
  const [bytes, parameters] = [new Uint8Array(material), parametersOf(algorithm)]
  if (algorithm.startsWith('HS'))
    return subtle.importKey('raw', bytes, parameters, false, ['verify'])
  const jwk = await subtle.exportKey(
    'jwk',
    await subtle.importKey('pkcs8', bytes, parameters, true, ['sign']),
  )
  const members = Object.entries(jwk).filter(([name]) => /^(kty|crv|x|y|n|e)$/.test(name))
  return subtle.importKey('jwk', Object.fromEntries(members), parameters, false, ['verify'])
}

/** The key is unusable, which shows only at the first signature. */
export class KeyFault extends MintFault {}

function encoded(part: object): string {
  return base64url(utf8Bytes(JSON.stringify(part)))
}
