import { createPublicKey } from 'node:crypto'
import { join } from 'node:path'
import { describe, expect, test } from 'vitest'
import { createKeySet } from '../../../../../server/access/token/verify/key-set.ts'
import type { VerificationKey } from '../../../../../server/access/token/verify/keys.ts'
import { digestOf, ProvenTokens } from '../../../../../server/access/token/verify/proven.ts'
import { verify } from '../../../../../server/access/token/verify/verify.ts'
import { FakeClock } from '../../../../support/core/fake-clock.ts'
import { folderWith } from '../../../../support/folder.ts'
import {
  makeKey,
  noFetch,
  NOW,
  payload,
  testIssuer,
  tokenBy,
  type IssuerChanges,
} from '../../../../support/token/tokens.ts'

const PAIR = makeKey('ES256', 'k')
const token = (body = payload()): string => tokenBy(PAIR, body, { kid: undefined })

/** Verifies tokens with the one key of an issuer, which is the same each time. */
async function verifier() {
  const clock = new FakeClock(NOW * 1000)
  const path = join(folderWith({ 'key.pem': PAIR.pem }), 'key.pem')
  const own: IssuerChanges = { algorithms: ['ES256'], keys: { kind: 'public-key-file', path } }
  const issuer = testIssuer(own)
  const keys = createKeySet(issuer, { clock, fetch: noFetch, listener: {} })
  const [key] = (await keys.candidates('ES256', undefined)) as [VerificationKey]
  const fault = async (text: string, changes: IssuerChanges = {}): Promise<string | undefined> => {
    const trusted = { issuer: testIssuer({ ...own, ...changes }), keys }
    const result = await verify(text, new Map([[issuer.iss, trusted]]), clock)
    return 'ok' in result ? undefined : result.refused.code
  }
  return { clock, keys, proven: key.proven, fault }
}

describe('A token whose signature was found good', () => {
  test('is remembered, and needs no second look at its signature', async () => {
    const { proven, fault, keys } = await verifier()
    const text = token()
    expect(await fault(text)).toBeUndefined()
    expect(proven.has(digestOf(text))).toBe(true)
    const [key] = await keys.candidates('ES256', undefined)
    Object.assign(key as VerificationKey, {
      material: createPublicKey(makeKey('ES256', 'other').pem),
    })
    expect(await fault(text)).toBeUndefined()
    expect(await fault(token(payload({ sub: 'other' })))).toBe('signature')
  })

  test('expires all the same', async () => {
    const { clock, fault } = await verifier()
    const text = token(payload({ exp: NOW + 10 }))
    expect(await fault(text)).toBeUndefined()
    clock.advance(10_000)
    expect(await fault(text)).toBe('expired')
  })

  test.each<[string, IssuerChanges, string]>([
    ['audience', { audience: ['elsewhere'] }, 'wrong-audience'],
    ['algorithms', { algorithms: ['ES512'] }, 'algorithm'],
    ['longest life', { maxLifetimeSeconds: 60 }, 'lifetime'],
    ['need of a kid', { requireKid: true }, 'no-kid'],
  ])('is judged by the %s that its issuer has now', async (_what, changes, code) => {
    const { fault } = await verifier()
    const text = token()
    expect(await fault(text)).toBeUndefined()
    expect(await fault(text, changes)).toBe(code)
  })

  test('is refused once its key is trusted no longer', async () => {
    const { fault, keys } = await verifier()
    const text = token()
    expect(await fault(text)).toBeUndefined()
    keys.holds = () => false
    expect(await fault(text)).toBe('key-removed')
    keys.candidates = () => Promise.resolve([])
    expect(await fault(text)).toBe('unknown-key')
  })

  test('does not vouch for another with the same signature, nor for a part of it', async () => {
    const { fault, proven } = await verifier()
    const text = token()
    expect(await fault(text)).toBeUndefined()
    const [header, , signature] = text.split('.')
    const [, forged] = token(payload({ sub: 'root' })).split('.')
    expect(await fault(`${header}.${forged}.${signature}`)).toBe('signature')
    expect(await fault(text.slice(0, -1))).not.toBeUndefined()
    expect(proven.size).toBe(1)
  })

  test('is known to the key that made it alone', async () => {
    const text = token()
    const one = await verifier()
    const other = await verifier()
    expect(await one.fault(text)).toBeUndefined()
    expect(other.proven.size).toBe(0)
  })
})

describe('The memory of a key', () => {
  test('holds 10,000 tokens, without the one that was proven longest ago', () => {
    const proven = new ProvenTokens()
    for (let number = 0; number <= 10_000; number++) proven.add(digestOf(`t${number}`))
    expect(proven.size).toBe(10_000)
    expect([proven.has(digestOf('t0')), proven.has(digestOf('t1'))]).toEqual([false, true])
  })

  test('holds no text of a token', () => {
    expect(digestOf(token())).toHaveLength(32)
    expect(digestOf('a.b.c')).not.toBe(digestOf('a.b.d'))
  })
})
