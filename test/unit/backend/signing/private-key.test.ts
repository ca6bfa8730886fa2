import { generateKeyPairSync } from 'node:crypto'
import { jwtVerify } from 'jose'
import { expect, test } from 'vitest'
import { createBackend } from '../../../../server/backend/index.ts'

const rsa = (modulusLength: number) => generateKeyPairSync('rsa', { modulusLength })
const ec = (namedCurve: string) => generateKeyPairSync('ec', { namedCurve })
const pemOf = ({ privateKey }, type = 'pkcs8', more = {}) =>
  privateKey.export({ type, format: 'pem', ...more })
const tokenOf = (jwt) => createBackend({ env: {}, jwt }).token('42', { channels: ['room:7'] })

const [RSA, P256, ED] = [rsa(2048), ec('P-256'), generateKeyPairSync('ed25519')]
const PEM = pemOf(P256)

test.each([
  ...['RS256', 'RS384', 'RS512', 'PS256', 'PS384', 'PS512'].map((name) => [name, RSA, 'pkcs1']),
  ['ES256', P256, 'sec1'],
  ['ES384', ec('P-384'), 'sec1'],
  ['ES512', ec('P-521'), 'sec1'],
  ['EdDSA', ED, 'pkcs8'],
  ['Ed25519', ED, 'pkcs8'],
])('signs with %s, from PKCS #8 and the traditional form', async (algorithm, pair, traditional) => {
  for (const type of ['pkcs8', traditional]) {
    const token = await tokenOf({ privateKey: pemOf(pair, type), algorithm, kid: 'one' })
    expect(await jwtVerify(token, pair.publicKey)).toMatchObject({
      protectedHeader: { alg: algorithm, kid: 'one' },
      payload: { iss: 'respcast', sub: '42', respcast: { channels: ['room:7'] } },
    })
  }
})

test.each(
  Object.entries({
    'as bytes': Buffer.from(PEM),
    'with a BOM and CRLF': `\ufeff${PEM.replaceAll('\n', '\r\n')}`,
    'in UTF-16': Buffer.from(`\ufeff${PEM}`, 'utf16le'),
    'as a JSON string': JSON.stringify(PEM).replaceAll('/', '\\/'),
    'on one line': PEM.replaceAll('\n', ' '),
    indented: PEM.replaceAll(/^/gm, '    '),
    'after its parameters': `-----BEGIN EC PARAMETERS-----\nBggqhkjOPQMBBw==\n-----END EC PARAMETERS-----\n${pemOf(P256, 'sec1')}`,
  }),
)('reads a key that is saved %s', async (_how, privateKey) => {
  const token = await tokenOf({ privateKey, algorithm: 'ES256' })
  expect((await jwtVerify(token, P256.publicKey)).payload.sub).toBe('42')
})

test('a private key takes precedence over the secret in the environment', async () => {
  const env = { RESPCAST_JWT_SECRET: 'x'.repeat(32) }
  const backend = createBackend({ env, jwt: { privateKey: PEM, algorithm: 'ES256' } })
  expect((await jwtVerify(await backend.token('42'), P256.publicKey)).payload.sub).toBe('42')
})

const locked = { cipher: 'aes-128-cbc', passphrase: 'secret' }

test.each([
  [{ algorithm: undefined }, 'privateKey needs an algorithm'],
  [{ algorithm: 'HS256' }, 'privateKey needs an algorithm'],
  [{ algorithm: 'ES384' }, 'cannot be used with ES384'],
  [{ algorithm: 'RS256' }, 'cannot be used with RS256'],
  [{ privateKey: pemOf(P256, 'sec1'), algorithm: 'ES384' }, 'cannot be used with ES384'],
  [{ privateKey: pemOf(rsa(1024)), algorithm: 'RS256' }, 'at least 2048 bits'],
  [{ secret: 'x'.repeat(32) }, 'not both'],
  [{ privateKey: 'private.pem' }, 'unencrypted PEM'],
  [{ privateKey: P256.privateKey }, 'unencrypted PEM'],
  [{ privateKey: pemOf(P256, 'pkcs8', locked) }, 'unencrypted PEM'],
  [{ privateKey: pemOf(P256, 'sec1', locked) }, 'unencrypted PEM'],
  [{ privateKey: P256.publicKey.export({ type: 'spki', format: 'pem' }) }, 'unencrypted PEM'],
])('rejects mistake %#', async (jwt, text) => {
  await expect(tokenOf({ privateKey: PEM, algorithm: 'ES256', ...jwt })).rejects.toMatchObject({
    code: 'CONFIG',
    message: expect.stringContaining(text),
  })
})
