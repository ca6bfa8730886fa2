import { generateKeyPairSync, type KeyObject } from 'node:crypto'
import { describe, expect, test } from 'vitest'
import { signerOf } from '../../../../server/backend/signing/signer.ts'
import type { MintRequest } from '../../../../shared/token/mint-types.ts'
import { createMint, isMintFault } from '../../../../shared/token/mint.ts'
import { tokenMinter } from '../../../support/token/minter.ts'
import { FakeClock } from '../../../support/core/fake-clock.ts'
import { folderWith } from '../../../support/folder.ts'
import {
  AUD,
  ISS,
  NOW,
  SECRET,
  testAuthenticator,
  testIssuer,
} from '../../../support/token/tokens.ts'
import { join } from 'node:path'
import { inherited } from '../../../support/client/inherited.ts'

type MinterOptions = Parameters<typeof tokenMinter>[0]

const clock = new FakeClock(NOW * 1000)
const OPTIONS: MinterOptions = { issuer: ISS, audience: AUD, secret: SECRET }

const partOf = (token: string, at: number): unknown =>
  JSON.parse(Buffer.from(token.split('.')[at] ?? '', 'base64url').toString())

const ids = (count: number): number[] => Array.from({ length: count }, (_, id) => id)

/** A pair of keys of each kind. */
const RSA = generateKeyPairSync('rsa', { modulusLength: 2048 })
const EC = generateKeyPairSync('ec', { namedCurve: 'P-256' })
const EC384 = generateKeyPairSync('ec', { namedCurve: 'P-384' })
const EC521 = generateKeyPairSync('ec', { namedCurve: 'P-521' })
const ED = generateKeyPairSync('ed25519')

function pemOf(key: KeyObject): string {
  return key.export({ type: key.type === 'public' ? 'spki' : 'pkcs8', format: 'pem' })
}

describe('createMint', () => {
  test('makes tokens that say what was asked for, for 15 minutes unless told otherwise', async () => {
    const minter = tokenMinter(OPTIONS, clock)
    const token = await minter.mint({
      sub: '42',
      roles: ['member'],
      channels: ['room:7'],
      subscribe: ['news:*'],
      publish: ['typing:7'],
      deny: ['room:7:mods'],
      group: 'acme',
      jti: 'token-1',
      claims: { org: { id: 'acme' } },
    })
    expect(partOf(token, 0)).toEqual({ alg: 'HS256', typ: 'JWT' })
    expect(partOf(token, 1)).toEqual({
      iss: ISS,
      aud: AUD,
      sub: '42',
      iat: NOW,
      exp: NOW + 900,
      jti: 'token-1',
      org: { id: 'acme' },
      respcast: {
        roles: ['member'],
        channels: ['room:7'],
        subscribe: ['news:*'],
        publish: ['typing:7'],
        deny: ['room:7:mods'],
        group: 'acme',
      },
    })
  })

  test('names each token, so that it can be revoked, and writes no claim where nothing is granted', async () => {
    const minter = tokenMinter({ ...OPTIONS, lifetimeSeconds: 60 }, clock)
    const [one, two] = [await minter.mint({ sub: '42' }), await minter.mint({ sub: '42' })]
    expect(partOf(one, 1)).toEqual({
      iss: ISS,
      aud: AUD,
      sub: '42',
      iat: NOW,
      exp: NOW + 60,
      jti: expect.stringMatching(/^[\da-f-]{36}$/) as string,
    })
    expect(partOf(one, 1)).not.toEqual(partOf(two, 1))
  })

  test('leaves a list out that is undefined, and keeps one that is empty', async () => {
    const minter = tokenMinter({ ...OPTIONS, claim: 'app.push' }, clock)
    const token = await minter.mint({ sub: '42', roles: undefined, channels: [] })
    expect(partOf(token, 1)).toHaveProperty(['app.push'], { channels: [] })
  })

  test('does not count a line break at the end of the secret, as the server does not in its file', async () => {
    const { authenticator } = testAuthenticator()
    for (const end of ['', '\n', '\r\n']) {
      const minter = tokenMinter({ ...OPTIONS, secret: `${SECRET.toString()}${end}` }, clock)
      const result = await authenticator.authenticate(await minter.mint({ sub: '42' }))
      expect(result).toHaveProperty('ok.userName', 'jwt:42')
    }
  })

  test.each([
    ['HS384', undefined],
    ['HS512', undefined],
    ...(['RS256', 'RS384', 'RS512', 'PS256', 'PS384', 'PS512'] as const).map(
      (algorithm) => [algorithm, RSA] as const,
    ),
    ['ES256', EC],
    ['ES384', EC384],
    ['ES512', EC521],
    ['EdDSA', ED],
    ['Ed25519', ED],
  ] as const)('makes tokens that the server accepts: %s', async (algorithm, pair) => {
    const keys =
      pair === undefined
        ? ({ kind: 'secret', secret: SECRET } as const)
        : ({
            kind: 'public-key-file',
            path: join(folderWith({ 'key.pem': pemOf(pair.publicKey) }), 'key.pem'),
          } as const)
    const { authenticator } = testAuthenticator({
      issuers: [testIssuer({ keys, algorithms: [algorithm] })],
    })
    const signer = signerOf(algorithm, pair ? pemOf(pair.privateKey) : SECRET, 'k1')
    const token = await createMint(OPTIONS, signer, clock)({ sub: '42' })
    expect(partOf(token, 0)).toEqual({ alg: algorithm, typ: 'JWT', kid: 'k1' })
    expect(await authenticator.authenticate(token)).toHaveProperty('ok.userName', 'jwt:42')
  })
})

describe('a minter is refused', () => {
  test.each<[string, MinterOptions]>([
    ['issuer is required', { ...OPTIONS, issuer: '' }],
    ['audience is required', { ...OPTIONS, audience: [] }],
    ['claim must not be empty', { ...OPTIONS, claim: '' }],
    ['secret must be at least 32 bytes, got 31', { ...OPTIONS, secret: `${'x'.repeat(31)}\n` }],
    ['ES256 cannot be used with a secret', { ...OPTIONS, algorithm: 'ES256' } as never],
    ["'kid' header must be a string of at most 128 bytes", { ...OPTIONS, kid: 'k'.repeat(129) }],
  ])('%s', async (reason, options) => {
    await expect(async () => tokenMinter(options, clock)).rejects.toSatisfy(isMintFault)
    expect(() => tokenMinter(options, clock)).toThrow(reason)
  })
})

describe('a token is not minted, which the server would refuse', () => {
  test.each<[string, MintRequest]>([
    ["'sub' claim must be a string of 1 to 256 bytes", { sub: '' }],
    ["'sub' claim must be a string of 1 to 256 bytes", { sub: 'a b' }],
    ["'sub' claim must be a string of 1 to 256 bytes", { sub: 42 } as never],
    ["'jti' claim must be a string of 1 to 256 bytes", { sub: '42', jti: 'é'.repeat(129) }],
    ['roles in the grants claim must be an array', { sub: '42', roles: 'member' } as never],
    ['channels in the grants claim must contain only strings', { sub: '42', channels: ['room 7'] }],
    [
      'subscribe in the grants claim must contain only strings',
      { sub: '42', subscribe: ['\u200broom'] },
    ],
    ['control characters: got "room 7"', { sub: '42', literal: true, presence: ['room 7'] }],
    ['group in the grants claim must be a string', { sub: '42', group: '' }],
    [
      'too many channel patterns: the maximum is 256',
      { sub: '42', publish: Array<string>(200).fill('a'), deny: Array<string>(57).fill('b') },
    ],
    [
      'with {claim.org.rooms[]} the token has 257, the maximum is 256',
      { sub: '42', roles: ['member'], channels: ['a'], claims: { org: { rooms: ids(256) } } },
    ],
    ['issuedAtMs must be a Unix time in milliseconds', { sub: '42', issuedAtMs: NOW }],
    ['issuedAtMs must be a Unix time in milliseconds', { sub: '42', issuedAtMs: Number.NaN }],
    ["'iat' claim is in the future", { sub: '42', issuedAtMs: NOW * 1000 + 1 }],
    ["unknown option 'channel'", { sub: '42', channel: ['room:7'] } as never],
    [
      'token lifetime is 86401 seconds, the maximum is 86400',
      { sub: '42', lifetimeSeconds: 86_401 },
    ],
    ['must be a positive integer', { sub: '42', lifetimeSeconds: 0 }],
    ['must be a positive integer', { sub: '42', lifetimeSeconds: 1.5 }],
    ["claims must not contain 'nbf'", { sub: '42', claims: { nbf: NOW } }],
    ["claims must not contain 'respcast'", { sub: '42', claims: { respcast: {} } }],
    ['the maximum is 8192: use a role', { sub: '42', claims: { text: 'x'.repeat(8192) } }],
  ])('%s', async (reason, request) => {
    const minted = tokenMinter(OPTIONS, clock).mint(request)
    await expect(minted).rejects.toThrow(reason)
    await expect(minted).rejects.toSatisfy(isMintFault)
  })

  test.each<[string, MinterOptions, MintRequest]>([
    ['fits the limit', OPTIONS, { sub: '42', roles: ['member'], claims: { rooms: ids(256) } }],
    ['is in a token without roles', OPTIONS, { sub: '42', claims: { rooms: ids(300) } }],
    [
      'is not counted',
      { ...OPTIONS, countClaimArrays: false },
      { sub: '42', roles: ['member'], claims: { rooms: ids(300) } },
    ],
  ])('an array is minted if it %s', async (_case, options, request) => {
    const token = await tokenMinter(options, clock).mint(request)
    expect(partOf(token, 1)).toMatchObject({ ...request.claims })
  })

  test('issuedAtMs becomes a fractional iat', async () => {
    const token = await tokenMinter(OPTIONS, clock).mint({
      sub: '42',
      issuedAtMs: NOW * 1000 - 750,
    })
    expect(partOf(token, 1)).toMatchObject({ iat: NOW - 0.75, exp: NOW + 899 })
  })

  test('maxTokenBytes raises and lowers the size limit', async () => {
    const mint = (maxTokenBytes: number) =>
      tokenMinter({ ...OPTIONS, maxTokenBytes }, clock).mint({
        sub: '42',
        claims: { text: 'x'.repeat(8192) },
      })
    const { length } = await mint(16_384)
    expect(await mint(length)).toHaveLength(length)
    await expect(mint(length - 1)).rejects.toThrow(`the maximum is ${length - 1}`)
    expect(() => mint('16kb' as never)).toThrow('must be a positive integer, got "16kb"')
  })

  test('a longer life is minted where the server allows it', async () => {
    const minter = tokenMinter({ ...OPTIONS, maxLifetimeSeconds: 172_800 }, clock)
    const token = await minter.mint({ sub: '42', lifetimeSeconds: 172_800 })
    expect(partOf(token, 1)).toMatchObject({ exp: NOW + 172_800 })
  })
})

describe('the claims for presence', () => {
  const minter = tokenMinter(OPTIONS, clock)

  test('are minted', async () => {
    const respcast = { presence: ['room:*'], info: { name: 'Ann' } }
    expect(partOf(await minter.mint({ sub: '42', ...respcast }), 1)).toMatchObject({ respcast })
  })

  test.each([
    [{ name: 'x'.repeat(502) }, '513 bytes of JSON, the maximum is 512'],
    [{ id: 1n }, 'must be JSON'],
  ])('reject bad info (%#)', async (info, cause) => {
    const minted = minter.mint({ sub: '42', info })
    await expect(minted).rejects.toSatisfy(isMintFault)
    await expect(minted).rejects.toThrow(cause)
  })
})

test('options may be inherited, and a negative lifetime limit is named', async () => {
  const token = await tokenMinter(inherited(OPTIONS), clock).mint(
    inherited({ sub: '42', deny: ['a'] }),
  )
  expect(partOf(token, 1)).toMatchObject({ iss: ISS, sub: '42', respcast: { deny: ['a'] } })
  expect(() => tokenMinter(inherited({ ...OPTIONS, maxLifetimeSeconds: -5 }))).toThrow(
    'maxLifetimeSeconds must be',
  )
})
