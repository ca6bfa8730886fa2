import { createHash, generateKeyPairSync, randomBytes } from 'node:crypto'
import { inspect } from 'node:util'
import { describe, expect, test } from 'vitest'
import { calculateJwkThumbprint } from 'jose'
import { parseJwks, secretKey } from '../../../../../server/access/token/verify/keys.ts'
import { jwks, makeKey } from '../../../../support/token/tokens.ts'

const secret = randomBytes(64)

describe('the thumbprint of a public key', () => {
  test.each(['RS256', 'ES256', 'EdDSA'] as const)('for %s is that of RFC 7638', async (alg) => {
    const key = makeKey(alg, 'k')
    const [parsed] = parseJwks(jwks(key))
    expect(parsed?.names.thumbprint).toBe(await calculateJwkThumbprint(key.jwk))
  })

  test('is that of the example in RFC 7638', () => {
    const n =
      '0vx7agoebGcQSuuPiLJXZptN9nndrQmbXEps2aiAFbWhM78LhWx4cbbfAAtVT86zwu1RK7aPFFxuhDR1L6tSoc_BJECPebWKRXjBZCiFV4n3oknjhMs' +
      'tn64tZ_2W-5JsGY4Hc5n9yBXArwl93lqt7_RN5w6Cf0h4QyQ5v-65YGjQR0_FDW2QvzqY368QQMicAtaSqzs8KJZgnYb9c7d0zgdAZHzu6qMQvRL5hajrn1n' +
      '91CbOpbISD08qNLyrdkt-bFTWhAI4vMQFh6WeZu0fM4lFd2NcRwr3XPksINHaQ-G_xBniIqbw0Ls1jF44-csFCur-kEgU8awapJzKnqDKgw'
    const [parsed] = parseJwks(jwks({ kty: 'RSA', n, e: 'AQAB', alg: 'RS256', kid: '2011-04-29' }))
    expect(parsed?.names).toMatchObject({
      kid: '2011-04-29',
      thumbprint: 'NzbLsXh8uDCcd-6MNwXF4W_7noWXFZAfHkxZsRGC9Xs',
    })
  })

  test('does not depend on what else the set says of the key', () => {
    const { jwk } = makeKey('ES256', 'k')
    const twin = { ...jwk, kid: 'other', x5t: 'x', d: 'ignored' }
    const [one, other] = parseJwks(jwks(jwk, twin))
    expect(one?.names.thumbprint).toBe(other?.names.thumbprint)
    expect([one?.names.kid, other?.names.kid]).toEqual(['k', 'other'])
  })
})

describe('the thumbprint of a secret', () => {
  const phrase = Buffer.from('correct horse battery staple 2026', 'latin1')

  test('is the same for the same bytes, and has the form of other thumbprints', () => {
    const { thumbprint } = secretKey(phrase).names
    expect(thumbprint).toBe(secretKey(Buffer.from(phrase)).names.thumbprint)
    expect(thumbprint).toMatch(/^[\w-]{43}$/)
    expect(thumbprint).not.toBe(secretKey(secret).names.thumbprint)
  })

  test('is none of the fast hashes by which a phrase is guessed', async () => {
    const { thumbprint, digests } = secretKey(phrase).names
    const oct = await calculateJwkThumbprint({ kty: 'oct', k: phrase.toString('base64url') })
    expect(digests).toContain(oct)
    expect(digests).not.toContain(thumbprint)
    for (const hash of ['sha256', 'sha384', 'sha512']) {
      for (const bytes of [phrase, phrase.toString('base64url')]) {
        expect(createHash(hash).update(bytes).digest('base64url')).not.toContain(thumbprint)
      }
    }
  })
})

test('a secret does not show where its key is printed', () => {
  const { material } = secretKey(secret)
  expect(JSON.stringify(material)).toBe('{}')
  expect(inspect(material)).not.toContain('Buffer')
})

describe('an unusable key of a key set', () => {
  const [good] = JSON.parse(jwks(makeKey('ES256', 'k'))).keys
  const x25519 = generateKeyPairSync('x25519').publicKey.export({ format: 'jwk' })

  test.each([
    [{ ...good, x: 'cut' }, `key 1 (kid "k") is damaged: check its 'crv', 'x', 'y'`],
    [{ kty: 'RSA', kid: 'r', n: 'AQAB' }, `key 1 (kid "r") is damaged: check its 'n', 'e'`],
    [{ kty: 'RSA', n: '_'.repeat(172), e: 'AQAB' }, 'key 1 has 1032 bits, and RSA needs 2048'],
    [{ ...good, alg: 'RS256' }, "has an 'alg' other than ES256"],
    [{ ...good, kty: undefined }, "has no 'kty'"],
    [{ ...good, kid: 7 }, "key 1 has a 'kid' that is not a string"],
    [{ ...good, use: 'enc' }, 'is not for signatures'],
    [{ ...good, key_ops: 'verify' }, "has a malformed 'key_ops'"],
    [{ kty: 'oct', k: 'c2VjcmV0', kid: '\u202e' }, 'key 1 (kid "\\u{202e}") is a secret'],
    [x25519, "has an unsupported 'crv'"],
    [null, 'key 1 is not a JSON object'],
  ])('is named with the cause (%#)', (key, problem) => {
    expect(() => parseJwks(JSON.stringify({ keys: [key] }))).toThrow(problem)
    const found: string[] = []
    const text = JSON.stringify({ keys: [key, good] })
    expect(parseJwks(text, (unusable) => found.push(unusable.problem))).toHaveLength(1)
    expect(found).toEqual([expect.stringContaining(problem)])
  })
})
