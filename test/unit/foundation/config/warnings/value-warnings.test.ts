import { expect, test } from 'vitest'
import { RETIRED_WITHOUT_EFFECT } from '../../../../../server/foundation/config/tables/retired.ts'
import { valueWarnings } from '../../../../../server/foundation/config/warnings/value-warnings.ts'
import { configOfFile } from '../support.ts'

const bytes = (text: string): string => Buffer.from(text).toString('latin1')
const GROUPS = 'jwt-claims-format groups\n'

test.each([
  ['jwt-default-roles a,b', 'jwt-default-roles', 'contains a comma'],
  ['jwt-default-roles a, b', 'jwt-default-roles', 'contains a comma'],
  ['jwt-default-roles "a b" c', 'jwt-default-roles', 'other syntax'],
  ['jwt-issuer ${ISSUER}', 'jwt-issuer', 'variable that was not expanded'],
  ['issuer shop roles a-*,b-*', 'issuer shop roles', 'contains a comma'],
  ['upstream-local-users admin;', 'upstream-local-users', 'other syntax'],
  ['upstream-local-users no', 'upstream-local-users', 'not a switch'],
  ['bind 127.0.0.1,::1', 'bind', 'contains a comma'],
  ['ws-allowed-origins https://a.example;', 'ws-allowed-origins', 'other syntax'],
  ...[
    '*.vercel.app',
    'shop-*.vercel.app',
    '*shop.netlify.app',
    'main.*.pages.dev',
    'shop-*-acme.vercel.app\nws-token-cookie jwt',
  ].map((rest) => [
    `ws-allowed-origins https://${rest}`,
    'ws-allowed-origins',
    "other people's sites",
  ]),
  ['ws-token-cookie yes', 'ws-token-cookie', 'not a switch'],
  ['ws-path /ws;', 'ws-path', 'semicolon'],
  ['requirepass <canary>', 'requirepass', 'placeholder'],
  ['rename-command CONFIG “”', 'rename-command', 'quotes'],
  ['rename-command CONFIG off', 'rename-command', 'not a switch'],
  ['user “ann” on >canary', 'user', 'quotes'],
  [`${GROUPS}jwt-group-role staff a,b`, 'jwt-group-role', 'contains a comma'],
  ['jwt-group-role staff editor', 'jwt-group-role', 'Set jwt-claims-format groups'],
  ['issuer shop group-role staff editor', 'issuer shop group-role', 'never applies'],
  ['ws-allowed-origins https://$HOST', 'ws-allowed-origins', 'not expanded'],
  ['presence RESPCAST_CONF_PRESENCE=a:*', 'presence', 'a variable'],
  ['presence yes', 'presence', "the channel named 'yes'"],
  [
    'jwt-audience a\njwt-audience b',
    'jwt-audience',
    'the list at respcast.conf:1 never applies: a later one (respcast.conf:2) replaces it',
  ],
])('%j gets a warning', (text, directive, mistake) => {
  const warnings = valueWarnings(configOfFile(bytes(text)))
  expect(warnings).toEqual([{ directive, text: expect.stringContaining(mistake) }])
  expect(warnings[0]?.text).not.toContain('canary')
})

test.each([
  'ws-allowed-origins https://a.example, https://b.example,https://c.example',
  'ws-allowed-origins https://shop-*-acme.vercel.app https://*--shop.netlify.app',
  'ws-allowed-origins https://*.shop.pages.dev https://*.shop.co.uk https://*.shop.io',
  'upstream redis+cluster://a,b',
  'requirepass a,b;',
  'bind * -::*',
  'issuer shop require-kid yes\nissuer shop roles "a-* b-*"',
  `${GROUPS}jwt-group-role "CN=Domain Admins,DC=example" admin`,
  'rename-command CONFIG ""',
  'jwt-audience a\njwt-audience a b',
])('%j gets no warning', (text) => {
  expect(valueWarnings(configOfFile(text))).toEqual([])
})

test('a list that another source overrides gets no warning', () => {
  expect(valueWarnings(configOfFile('jwt-audience a', ['--jwt-audience', 'b']))).toEqual([])
})

test.each(Object.entries(RETIRED_WITHOUT_EFFECT).filter(([, { alwaysOn }]) => alwaysOn))(
  'the retired switch %s loads, and only no is reported',
  (name) => {
    const [on, off] = ['yes', 'no'].map((value) => configOfFile(`${name} ${value}`))
    expect([on.withoutEffect, valueWarnings(on)]).toEqual([[], []])
    expect(valueWarnings(off)).toEqual([
      { directive: name, text: expect.stringContaining('always on') },
    ])
  },
)
