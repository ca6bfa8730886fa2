import { createHmac, timingSafeEqual } from 'node:crypto'
import { compactVerify } from 'jose/jws/compact/verify'
import type { Eventually } from '../../../foundation/base/eventually.ts'
import type { VerificationKey } from './keys.ts'
import { digestOf } from './proven.ts'

/** The hash of each algorithm with a shared secret (RFC 7518 section 3.2). */
const HMAC_HASHES = new Map([
  ['HS256', 'sha256'],
  ['HS384', 'sha384'],
  ['HS512', 'sha512'],
])

/**
 * Reports whether a key has signed a token. Never throws or rejects.
 *
 * jose verifies all key pairs. HMAC uses `node:crypto`, because jose goes through Web Crypto and the thread pool: 51 µs of CPU
 * instead of 3 µs for HS256 (Node.js 20.20).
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
  if (hash === undefined) return isSignedByPair(key, alg, token)
  const expected = createHmac(hash, key.material).update(signingInput(token), 'latin1').digest()
  return expected.length === signature.length && timingSafeEqual(expected, signature)
}

function isSignedByPair(
  { material, proven }: VerificationKey,
  alg: string,
  token: string,
): Eventually<boolean> {
  const digest = digestOf(token)
  if (proven.has(digest)) return true
  return compactVerify(token, material, { algorithms: [alg] }).then(
    () => {
      proven.add(digest)
      return true
    },
    () => false,
  )
}

/** RFC 7515 section 5.2, step 8. */
function signingInput(token: string): string {
  return token.slice(0, token.lastIndexOf('.'))
}
