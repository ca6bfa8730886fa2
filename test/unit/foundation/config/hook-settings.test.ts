import { expect, test } from 'vitest'
import { readHookKeys } from '../../../../server/foundation/config/hook-settings.ts'
import { folderWith } from '../../../support/folder.ts'
import { settingsOf } from '../../../support/core/settings.ts'

const KEY = Buffer.alloc(32, 7)
const SECRET = `whsec_${KEY.toString('base64')}`

function keysOf(url: string, file?: string | Buffer) {
  const secret =
    file === undefined ? {} : { dir: folderWith({ s: file }), 'publish-hook-secret-file': 's' }
  return readHookKeys(settingsOf({ 'publish-hook': [['room:*', url]], ...secret }))
}

test.each(['http://127.0.0.1:1/a', 'http://localhost/a', 'https://[::1]:3/a'])(
  '%s needs no secret',
  (url) => {
    expect(keysOf(url)).toEqual([])
  },
)

test.each([
  ['https://app.example/a', /not on loopback requires a secret/],
  ['http://127.0.0.1.example/a', /not on loopback requires a secret/],
  ['app.example/a', /must be a URL/],
  ['ftp://127.0.0.1/a', /must be a URL/],
  ['http://ann:hunter2@127.0.0.1/a', /^(?!.*hunter2).*must not contain a user or password/],
])('%s is rejected', (url, error) => {
  expect(() => keysOf(url)).toThrow(error)
})

test.each([
  [SECRET, 1],
  [Buffer.from(`\ufeff${SECRET}\r\n`), 1],
  [Buffer.from(`\ufeff${SECRET}\r\n`, 'utf16le'), 1],
  [`${SECRET}\n\n${SECRET}\n`, 2],
])('reads a secret file (%#)', (file, count) => {
  expect(keysOf('https://app.example/a', file)).toEqual(Array(count).fill(KEY))
})

test.each([KEY.toString('base64'), 'whsec_c2hvcnQ=', `"${SECRET}"`, `${SECRET}\nmore`])(
  'rejects the secret %j without repeating it',
  (file) => {
    expect(() => keysOf('http://127.0.0.1/a', file)).toThrow(/^(?!.*BwcH).*must be whsec_/)
  },
)

test('names an empty file, and a secret in place of its path', () => {
  expect(() => keysOf('http://127.0.0.1/a', '\r\n')).toThrow(/it is empty/)
  const settings = settingsOf({ 'publish-hook-secret-file': SECRET })
  expect(() => readHookKeys(settings)).toThrow(/^(?!.*BwcH).*got the secret itself/)
})
