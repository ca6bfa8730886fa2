import { createPublicKey, randomBytes, sign, type KeyObject } from 'node:crypto'
import { compactVerify, SignJWT } from 'jose'
import { describe, expect, test } from 'vitest'
import {
  publicKey,
  secretKey,
  type VerificationKey,
} from '../../../../../server/access/token/verify/keys.ts'
import { isSignedBy } from '../../../../../server/access/token/verify/signature.ts'
import { compact, hmac, makeKey, payload, signer } from '../../../../support/token/tokens.ts'

type Algorithm = 'HS256' | 'HS384' | 'HS512' | 'ES256' | 'RS256' | 'EdDSA'

function keysOf(alg: Algorithm): { signing: KeyObject; key: VerificationKey } {
  if (alg === 'HS256' || alg === 'HS384' || alg === 'HS512') {
    const key = secretKey(randomBytes(64))
    return { signing: key.material, key }
  }
  const { privateKey, pem } = makeKey(alg, 'k')
  return { signing: privateKey, key: publicKey(createPublicKey(pem), 'k', [alg]) }
}

function signatureOf(token: string): Buffer {
  return Buffer.from(token.split('.')[2] ?? '', 'base64url')
}

/** The verdict of the server, and that of jose. */
async function verdicts(key: VerificationKey, alg: string, token: string): Promise<boolean[]> {
  const byJose = await compactVerify(token, key.material, { algorithms: [alg] }).catch(() => false)
  return [await isSignedBy(key, alg, token, signatureOf(token)), byJose !== false]
}

describe.each<Algorithm>(['HS256', 'HS384', 'HS512', 'ES256', 'RS256', 'EdDSA'])('%s', (alg) => {
  const { signing, key } = keysOf(alg)
  const signed = (): Promise<string> =>
    new SignJWT(payload()).setProtectedHeader({ alg }).sign(signing)

  test('accepts what jose signed, with that key alone', async () => {
    const token = await signed()
    expect(await verdicts(key, alg, token)).toEqual([true, true])
    expect(await verdicts(keysOf(alg).key, alg, token)).toEqual([false, false])
  })

  test('refuses a signature that is changed in any byte, cut, extended or zero', async () => {
    const good = signatureOf(await signed())
    const tokenOf = (bytes: Uint8Array): string =>
      compact({ alg }, payload(), () => Buffer.from(bytes))
    expect(await verdicts(key, alg, tokenOf(good))).toEqual([true, true])
    for (const bad of [
      ...Array.from(good, (byte, at) => good.with(at, byte ^ 1)),
      good.subarray(0, -1),
      Buffer.concat([good, Buffer.alloc(1)]),
      Buffer.alloc(good.length),
      Buffer.alloc(0),
    ]) {
      expect(await verdicts(key, alg, tokenOf(bad))).toEqual([false, false])
    }
  })

  test('refuses another header or payload under the same signature', async () => {
    const good = signatureOf(await signed())
    for (const token of [
      compact({ alg, kid: 'x' }, payload(), () => good),
      compact({ alg }, payload({ sub: 'root' }), () => good),
    ]) {
      expect(await verdicts(key, alg, token)).toEqual([false, false])
    }
  })
})

test.each<Algorithm>(['ES256', 'RS256', 'EdDSA'])(
  '%s is verified asynchronously once, then served from the cache',
  async (alg) => {
    const { signing, key } = keysOf(alg)
    const token = compact({ alg }, payload(), signer(signing))
    await expect(isSignedBy(key, alg, token, signatureOf(token))).resolves.toBe(true)
    expect(isSignedBy(key, alg, token, signatureOf(token))).toBe(true)
  },
)

test('ES256 refuses a signature in DER', async () => {
  const { signing, key } = keysOf('ES256')
  const token = compact({ alg: 'ES256' }, payload(), (input) =>
    sign('sha256', Buffer.from(input), signing),
  )
  expect(await verdicts(key, 'ES256', token)).toEqual([false, false])
})

test('A public key is never the secret of an HMAC', async () => {
  const { key } = keysOf('ES256')
  const pem = Buffer.from(key.material.export({ type: 'spki', format: 'pem' }))
  expect(await verdicts(key, 'HS256', compact({ alg: 'HS256' }, payload(), hmac(pem)))).toEqual([
    false,
    false,
  ])
})
