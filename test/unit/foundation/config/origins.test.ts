import { describe, expect, test } from 'vitest'
import { originProblem, originRules } from '../../../../server/foundation/config/origins.ts'
import { settingsOf } from '../../../support/core/settings.ts'

describe('An entry of ws-allowed-origins', () => {
  test.each([
    ['https://app.example.com/', 'https://app.example.com'],
    ['https://APP.example.com:443', 'https://app.example.com'],
    ['HTTP://app.example.com:80', 'http://app.example.com'],
    ['http://[::1]:8080', 'http://[::1]:8080'],
    ['https://bücher.example', 'https://xn--bcher-kva.example'],
    ['capacitor://localhost', 'capacitor://localhost'],
    ['chrome-extension://abcdefgh', 'chrome-extension://abcdefgh'],
    ['https://*.Example.com', 'https://*.example.com'],
    ['*', '*'],
  ])('%s means %s', (entry, origin) => {
    expect(originRules([entry]).map((rule) => rule.origin)).toEqual([origin])
  })

  test('may be several, with commas', () => {
    const rules = originRules(['https://a.example,', 'https://b.example,https://c.example'])
    expect(rules.map(({ origin }) => origin)).toEqual([
      'https://a.example',
      'https://b.example',
      'https://c.example',
    ])
  })

  test.each([
    ['app.example.com', 'has no scheme; use https://app.example.com'],
    ['//app.example.com/', 'has no scheme; use https://app.example.com'],
    [
      'https://app.example.com/chat',
      'must contain only scheme, host and port; use https://app.example.com',
    ],
    [
      'https://me@app.example.com',
      'must contain only scheme, host and port; use https://app.example.com',
    ],
    [
      'https://app.example.com?x',
      'must contain only scheme, host and port; use https://app.example.com',
    ],
    ['https://', 'is not a valid origin; use https://host or https://host:port'],
    ['https://a b', 'is not a valid origin; use https://host or https://host:port'],
    ['https://host:99999', 'is not a valid origin; use https://host or https://host:port'],
    ['app://', 'is not a valid origin; use scheme://host'],
    ['null', 'is not allowed, because every local file and sandboxed page has this origin'],
    ...[
      '*',
      '*.com',
      'app.*.com',
      'shop-*.com',
      '*shop.com',
      'a.shop.*',
      '*.co.uk',
      'shop*.co.uk',
      'a.*.com.au',
    ].map((host) => [
      `https://${host}`,
      'matches domains that anyone can register; use * only in a subdomain of your own',
    ]),
    ['https://a*.com.', 'is not a valid origin; use https://host or https://host:port'],
    ['https://*.*.com', 'can contain only one *'],
    ['https://a-*-*.example.com', 'can contain only one *'],
    ['https://bü*.example.com', 'cannot use * in a label with non-ASCII characters'],
    ['http://localhost:*', 'cannot use * as the port; list each port'],
    ['*.host.test', 'has no scheme; start it with https://'],
    ['https://*.host.test/*', 'must contain only scheme, host and port'],
    ['"https://a.example"', 'contains a quote'],
    ['${ORIGIN}', 'contains a variable that was not expanded'],
    ['^https://.*$', 'looks like a regular expression, which is not supported'],
    ['https://a.example|https://b.example', 'joins several origins without a comma or space'],
  ])('cannot be %s', (entry, problem) => {
    expect(originProblem(['https://good.example', entry])).toBe(`argument '${entry}' ${problem}`)
  })
})

test.each([
  ['ws-allowed-origins', 'app.example.com'],
  ['admin-hosts', 'https://ops.example.com'],
  ['admin-hosts', 'ops.example.com:8081'],
])('%s %s, which could never match, refuses to start', (name, value) => {
  expect(() => settingsOf({ [name]: value })).toThrow(value)
})
