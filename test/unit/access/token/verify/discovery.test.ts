import { expect, test } from 'vitest'
import { discoveryUrl, fetchKeySet } from '../../../../../server/access/token/verify/discovery.ts'

const ISS = 'https://id.example'
const DOCUMENT = `${ISS}/.well-known/openid-configuration`
const KEYS = '{"keys":[]}'

function discover(document: object, asked: string[] = []): Promise<string> {
  return fetchKeySet(DOCUMENT, ISS, (url) => {
    asked.push(url)
    return Promise.resolve(url === DOCUMENT ? JSON.stringify(document) : KEYS)
  })
}

test.each([
  [ISS, DOCUMENT],
  [`${ISS}/`, DOCUMENT],
  ['http://id.example', undefined],
  [`${ISS}?tenant=1`, undefined],
  ['backend', undefined],
])('the discovery URL of %s is %s', (iss, url) => {
  expect(discoveryUrl(iss)).toBe(url)
})

test('follows the jwks_uri of a discovery document', async () => {
  const asked: string[] = []
  expect(await discover({ issuer: ISS, jwks_uri: 'https://keys.example/' }, asked)).toBe(KEYS)
  expect(asked).toEqual([DOCUMENT, 'https://keys.example/'])
})

test.each([
  [{ issuer: `${ISS}/`, jwks_uri: `${ISS}/keys` }, `has "${ISS}/", expected "${ISS}"`],
  [{ jwks_uri: `${ISS}/keys` }, 'issuer mismatch'],
  [{ issuer: ISS }, 'has no jwks_uri'],
  [{ issuer: ISS, jwks_uri: 'http://keys.example/' }, 'must use https'],
  [{ issuer: ISS, jwks_uri: 'http://localhost/' }, 'must use https'],
  [{ issuer: ISS, jwks_uri: '/keys' }, 'is not a URL'],
])('rejects %j without a second request', async (document, message) => {
  const asked: string[] = []
  await expect(discover(document, asked)).rejects.toThrow(message)
  expect(asked).toEqual([DOCUMENT])
})
