import { createHmac, timingSafeEqual, verify, type KeyObject } from 'node:crypto'
import { compactVerify } from 'jose'
import type { Eventually } from '../../eventually.ts'
import type { VerificationKey } from './keys.ts'
import { digestOf } from './proven.ts'

/** The hash of each algorithm with a shared secret (RFC 7518 section 3.2). */
const HMAC_HASHES = new Map([
  ['HS256', 'sha256'],
  ['HS384', 'sha384'],
  ['HS512', 'sha512'],
])

/**
 * Reports whether a key has signed a token. Never rejects.
 *
 * HMAC and ES256, the commonest, go to `node:crypto`, and all others to jose. jose decodes the token again and goes through Web Crypto,
 * which sends even an HMAC to the thread pool: 51 µs of CPU against 3 for HS256, 154 against 113 for ES256 (Node 20.20).
 *
 * @param token The compact form, with three parts.
 * @param signature The last of them, decoded.
 */
export function isSignedBy(
  key: VerificationKey,
  alg: string,
  token: string,
  signature: Buffer,
): Eventually<boolean> {
  if (!key.algorithms.includes(alg)) return false
  const hash = HMAC_HASHES.get(alg)
  if (hash === undefined) return isSignedByPair(key, alg, token, signature)
  const expected = createHmac(hash, key.material).update(signingInput(token), 'latin1').digest()
  return expected.length === signature.length && timingSafeEqual(expected, signature)
}

async function isSignedByPair(
  { material, proven }: VerificationKey,
  alg: string,
  token: string,
  signature: Buffer,
): Promise<boolean> {
  const digest = digestOf(token)
  if (proven.has(digest)) return true
  try {
    if (alg !== 'ES256') await compactVerify(token, material, { algorithms: [alg] })
    else if (!(await verifyEs256(material, token, signature))) return false
  } catch {
    return false
  }
  proven.add(digest)
  return true
}

/** RFC 7518 section 3.4, in the thread pool. */
function verifyEs256(key: KeyObject, token: string, signature: Buffer): Promise<boolean> {
  const input = Buffer.from(signingInput(token), 'latin1')
  return new Promise((resolve) => {
    verify('sha256', input, { key, dsaEncoding: 'ieee-p1363' }, signature, (error, isGood) =>
      resolve(error === null && isGood),
    )
  })
}

/** RFC 7515 section 5.2, step 8. */
function signingInput(token: string): string {
  return token.slice(0, token.lastIndexOf('.'))
}
