import { createHmac, timingSafeEqual, verify, type KeyObject } from 'node:crypto'
import { promisify } from 'node:util'
import { compactVerify } from 'jose'
import { atEndOfTurn } from '../../clock.ts'
import { andThen, type Eventually } from '../../eventually.ts'
import type { VerificationKey } from './keys.ts'
import { digestOf } from './proven.ts'

/** The hash of each algorithm with a shared secret (RFC 7518 section 3.2). */
const HMAC_HASHES = new Map([
  ['HS256', 'sha256'],
  ['HS384', 'sha384'],
  ['HS512', 'sha512'],
])

const verifyInPool = promisify(verify)

/**
 * Reports whether a key has signed a token. Never throws or rejects.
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

function isSignedByPair(
  { material, proven }: VerificationKey,
  alg: string,
  token: string,
  signature: Buffer,
): Eventually<boolean> {
  const digest = digestOf(token)
  if (proven.has(digest)) return true
  const verdict =
    alg === 'ES256' ? verifyEs256(material, token, signature) : verifyByJose(material, alg, token)
  return andThen(verdict, (isGood) => {
    if (isGood) proven.add(digest)
    return isGood
  })
}

function verifyByJose(key: KeyObject, alg: string, token: string): Promise<boolean> {
  return compactVerify(token, key, { algorithms: [alg] }).then(
    () => true,
    () => false,
  )
}

/** This turn of the event loop has verified an ES256 signature. All servers of a process share that loop. */
let isTurnSpent = false

/**
 * RFC 7518 section 3.4. The first signature of a turn is verified in place: the way to the thread pool and back costs a seventh of a
 * single login. Further ones go to the pool, so that a crowd uses other cores, and forged tokens cannot hold the loop.
 */
function verifyEs256(material: KeyObject, token: string, signature: Buffer): Eventually<boolean> {
  const input = Buffer.from(signingInput(token), 'latin1')
  const key = { key: material, dsaEncoding: 'ieee-p1363' } as const
  if (isTurnSpent) return verifyInPool('sha256', input, key, signature).catch(() => false)
  isTurnSpent = true
  atEndOfTurn(() => (isTurnSpent = false))
  try {
    return verify('sha256', input, key, signature)
  } catch {
    return false
  }
}

/** RFC 7515 section 5.2, step 8. */
function signingInput(token: string): string {
  return token.slice(0, token.lastIndexOf('.'))
}
