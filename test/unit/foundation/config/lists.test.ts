import { describe, expect, test } from 'vitest'
import { readOptions } from '../../../../server/host/cli/starter/options.ts'
import { parse } from '../../../../server/host/cli/syntax/parse.ts'
import { INIT } from '../../../../server/host/cli/syntax/table.ts'
import { VARIABLES } from '../../../support/platform/variables.ts'
import { configOf } from './support.ts'

const platform = (env) => configOf({ argv: ['--platform'], env: { ...VARIABLES, ...env } })

function init(...args: string[]) {
  const options = readOptions(parse(INIT, args))
  if (typeof options === 'string') throw new Error(options)
  return options
}

const channelsOf = (text: string) =>
  platform({ RESPCAST_CHANNELS: text })
    .lines('user')
    .find(([name]) => name === 'browsers')
    ?.filter((rule) => rule.startsWith('&') && rule !== '&bench:*')
    .map((rule) => Buffer.from(rule.slice(1), 'latin1').toString())

const CHANNELS = { NAME: 'RESPCAST_CHANNELS', A: 'room:*', B: 'user:*' }
const ORIGINS = { NAME: 'RESPCAST_ORIGINS', A: 'https://a.example', B: 'https://*--b.host.test' }

describe.each([
  ['RESPCAST_CHANNELS', CHANNELS, channelsOf],
  [
    'RESPCAST_ORIGINS',
    ORIGINS,
    (text) => platform({ RESPCAST_ORIGINS: text }).list('ws-allowed-origins'),
  ],
  ['init --channels', CHANNELS, (text) => init('--channels', text).channels],
  ['init --origin', ORIGINS, (text) => init('--origin', text).origins],
])('%s', (_name, words, read) => {
  const filled = (form: string): string => form.replaceAll(/\b(NAME|A|B)\b/g, (word) => words[word])

  test.each([
    'A,B',
    'A, B,',
    'A B',
    '"A,B"',
    "'A B'",
    '"A", "B"',
    '["A","B"]',
    `'["A", "B"]'`,
    '[\n  "A",\n  "B"\n]',
    '\ufeffA\r\nB\r\n',
  ])('reads %j as its two items', (form) => {
    expect(read(filled(form))).toEqual([words.A, words.B])
  })

  test.each([
    ...['A,B # use * for all', 'A,B #', 'A,B // or B', '"A,B" # or "*"', '"A,B # or B"'],
    ...['A #was B', 'A, #not B', '#B\nA', 'A -- not B', 'A /* B */', 'A (not B yet)'],
    ...["['A', 'B']", '["A", "B",]', '["A", "B"', '["A", 1]', '[A, B]', '[A]', '[*]', '{A,B}'],
    ...['“A”, “B”', '`A,B`', '- A\n- B', 'A; B', 'A,\u00a0B', '"A'],
    ...[
      'NAME=A,B',
      'export NAME="A,B"',
      'NAME: A',
      'CHANNELS: A',
      'A,\n#',
      '- ,A',
      'A\nRESPCAST_PASSWORD=canary',
    ],
    ...['${NAME}', 'A,$MORE_ITEMS', '${{ vars.X }}', '%NAME%', '$(cat x)', '<your list>'],
    ...['A or *', '* A\n* B', '["A +@all"]'],
  ])('rejects %j with the form to write', (form) => {
    expect(() => read(filled(form))).toThrow(/^(?!.*canary).*Write a,b or a JSON array/s)
  })
})

test.each([
  '#general,news',
  'news, #general, room:*',
  'lang:c#,room:*#',
  '[ab]:*,room:[0-9]',
  '{shop}:*,{cart}',
  '$SYS,$SYS/*',
  '/*,a//b',
  'voilà,a\\[,b\\]',
])('the channel patterns %j stay as they are', (text) => {
  expect(channelsOf(text)).toEqual(text.split(/[\n ,]+/))
})

test('a JSON array can have any pattern', () => {
  const patterns = ['#a', 'ORG_ID=*', 'a,b;c', '[*?]']
  expect(channelsOf(JSON.stringify(patterns))).toEqual(patterns)
})

test.each(['room:*;user:*', '[room:*]', 'room:${ID}'])('init writes no rule for %s', (text) => {
  for (const flag of ['--history', '--presence'])
    expect(() => init('--channels', '*', flag, text)).toThrow(/commas|not expanded/)
})

describe.each(['ws-allowed-origins', 'http-api-users', 'trusted-proxies', 'jwt-default-roles'])(
  'the directive %s',
  (name) => {
    const variable = `RESPCAST_CONF_${name.toUpperCase().replaceAll('-', '_')}`

    test.each([
      '[a, b]',
      '[a,b]',
      '[a]',
      `${variable}=a`,
      'a // not admin',
      'a //not admin',
      'a (not admin yet)',
    ])('rejects %j with the form to write', (text) => {
      expect(() => configOf({ env: { [variable]: text } })).toThrow('Write a,b or a JSON array')
      expect(() => configOf({ argv: [`--${name}`, text] })).toThrow('separated by spaces')
    })

    test('takes no JSON array as a flag', () => {
      expect(() => configOf({ argv: [`--${name}`, '["a","b"]'] })).toThrow('separated by spaces')
    })
  },
)

test('a quoted item is no comment', () => {
  expect(configOf({ argv: ['--jwt-audience', '(old', 'b'] }).list('jwt-audience')).toEqual([
    '(old',
    'b',
  ])
  const env = { RESPCAST_CONF_JWT_AUDIENCE: '"Shop (EU prod)" b' }
  expect(configOf({ env }).list('jwt-audience')).toEqual(['Shop (EU prod)', 'b'])
})

test.each(['a b', 'a,b', '"a, b"', '"a", "b"', '["a","b"]', 'a\r\nb'])(
  'the variable of a list directive reads %j as two items',
  (text) => {
    const env = { RESPCAST_CONF_HTTP_API_USERS: text }
    expect(configOf({ env }).list('http-api-users')).toEqual(['a', 'b'])
  },
)

test.each([
  [{ RESPCAST_CONF_PRESENCE: '["a:*","b:*"]' }, /JSON array/],
  [{ RESPCAST_CONF_JWT_AUDIENCE: '["a b"]' }, /cannot contain a space/],
])('%j is rejected with the cause', (env, cause) => {
  expect(() => configOf({ env })).toThrow(cause)
})

test.each(['[::1]', '[::1] [::2]'])('admin-hosts %s is no array', (text) => {
  expect(configOf({ env: { RESPCAST_CONF_ADMIN_HOSTS: text } }).list('admin-hosts')).toEqual(
    text.split(' '),
  )
})
