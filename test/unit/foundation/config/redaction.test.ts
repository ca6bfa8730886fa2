import { expect, test } from 'vitest'
import { DIRECTIVES } from '../../../../server/foundation/config/directives.ts'
import { configOf, configOfFile } from './support.ts'

const FILE = `requirepass canary
masterauth canary
masteruser replicator
hash-seed canary
tls-key-file-pass canary
tls-client-key-file-pass canary
upstream redis://gateways:canary@cache:6379
publish-hook room:? http://127.0.0.1:3000/a?key=canary
publish-hook chat:* "http://127.0.0.1:3000/b"
jwt-jwks-url https://id.example/keys#canary
issuer acme jwks-url https://acme.example/keys?a=1&key=canary
issuer acme audience why?
`

test('CONFIG GET shows no password, passphrase or query, under any name', () => {
  const shown = Object.fromEntries(configOfFile(FILE).get(['*', 'hash-seed', 'RequirePass']))
  expect(JSON.stringify(shown)).not.toContain('canary')
  expect(shown).toMatchObject({
    requirepass: '(redacted)',
    primaryauth: '(redacted)',
    masteruser: 'replicator',
    upstream: 'redis://cache:6379',
    'publish-hook': 'room:? http://127.0.0.1:3000/a?(redacted)\nchat:* http://127.0.0.1:3000/b',
    'jwt-jwks-url': 'https://id.example/keys?(redacted)',
    issuer: 'acme jwks-url https://acme.example/keys?(redacted)\nacme audience why?',
  })
  expect(configOf().get(['requirepass'])).toEqual([['requirepass', '']])
})

test('every secret directive is redacted', () => {
  expect(DIRECTIVES.filter(({ secret, sensitive }) => secret && sensitive !== true)).toEqual([])
})

test.each(['requirepass', 'primaryauth', 'tls-key-file-pass', 'jwt-jwks-url', 'issuer'])(
  'writing back what CONFIG GET shows of %s changes nothing',
  (name) => {
    const config = configOfFile(FILE)
    const before = config.rewrite(FILE, [])
    expect(config.set(config.get([name]))).toBeUndefined()
    expect(config.rewrite(FILE, [])).toBe(before)
    expect(before).not.toContain('redacted')
  },
)

test('CONFIG SET and CONFIG REWRITE work with the real value', () => {
  const config = configOfFile(FILE)
  expect(config.set([['requirepass', 'next']])).toBeUndefined()
  expect(config.text('requirepass')).toBe('next')
  expect(config.rewrite(FILE, [])).toMatch(/^requirepass "?next"?$/m)
})

test.each([
  ['masterauth', '(redacted)'],
  ['requirepass', '(redacted)2'],
  ['jwt-jwks-url', 'https://other.example/keys?(redacted)'],
  ['issuer', 'acme jwks-url https://other.example/keys?(redacted)'],
])('CONFIG SET %s rejects redacted text that stands for no current value', (name, value) => {
  const config = configOfFile(FILE.replaceAll(/^(masterauth|requirepass) .*$/gm, ''))
  expect(config.set([[name, value]])).toContain('cannot be a value')
})

test.each([
  'requirepass (redacted)',
  'metrics-token (redacted)',
  'upstream redis://:(redacted)@cache',
  'publish-hook * http://127.0.0.1:3000/a?(redacted)',
  'issuer acme secret (redacted)',
])('a configuration with %s is rejected', (line) => {
  expect(() => configOfFile(line)).toThrow('cannot be a value')
})
