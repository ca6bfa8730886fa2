import { describe, expect, test } from 'vitest'
import { readOptions } from '../../../server/cli/starter/options.ts'
import { parse } from '../../../server/cli/syntax/parse.ts'
import { INIT } from '../../../server/cli/syntax/table.ts'
import { VARIABLES } from '../../support/platform/variables.ts'
import { configOf, failureOf } from './support.ts'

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
    'A,B # use * for all',
    "A, B\t## don't add *, or user:{sub}",
    'A,B #',
    'A,B // or *',
    '"A,B" # or "*"',
    '"A,B # or *"',
    '#\n# all: *\nA, # first\nB # second',
    '["A","B"]',
    `'["A", "B"]'`,
    "['A', 'B',]",
    '[\n  "A",\n  "B"\n]',
    '[A, B]',
    '"A","B"',
    '“A”, “B”',
    '`A,B`',
    '- A\n- "B"',
    'A B',
    'A; B;',
    '\ufeffA\r\nB\r\n',
    'A,\u00a0B',
    'NAME=A,B',
    'export NAME="A,B"',
    'NAME: [A, B]',
  ])('reads %j as its two items', (form) => {
    expect(read(filled(form))).toEqual([words.A, words.B])
  })

  test.each([
    ...[
      'A #use * for all',
      'A #was B',
      'A, #not B',
      'A #B,*',
      '#B,*\nA',
      'A ; B',
      'A; later B',
      'A -- not B',
      'A /* B */',
      'A //not B',
    ].map((form) => [form, /comment/]),
    ...['A or *', '* A\n* B', 'room: *', 'A (use "*" for all)'].map((form) => [form, /lone \*/]),
    ['A# use * for all', /comment|lone \*/],
    ...[
      '${NAME}',
      'A,$MORE_ITEMS',
      '${{ vars.X }}',
      '{{ .Values.x }}',
      '%NAME%',
      '$(cat x)',
      '${X:-A,*}',
    ].map((form) => [form, /not expanded/]),
    ...['{A,B}', 'A (not B yet)', '[*]'].map((form) => [form, /brackets/]),
    ['["A", "B"', /quotes/],
    ['<your list>', /placeholder/],
    ['A\nRESPCAST_PASSWORD=canary', /^(?!.*canary).*variable's name/],
  ])('rejects %j with the cause', (form, cause) => {
    expect(() => read(filled(form))).toThrow(cause)
  })
})

test.each([
  '#general,news',
  '#general news',
  'news, #general, room:*',
  'news #general #random',
  'news\n#general\nroom:*',
  'lang:c#,room:*#',
  'a,#,b',
  'a,#',
  '[ab]',
  '[*?]',
  '[ab]:*,room:[0-9]',
  '{shop}:*,{cart}',
  '$SYS,$SYS/*',
  'ORG_ID=*',
  '/*,a//b',
  'voilà,a\\[,b\\]',
])('the channel patterns %j stay as they are', (text) => {
  expect(channelsOf(text)).toEqual(text.split(/[\n ,]+/))
})

test('a comment ends with its flag', () => {
  expect(init('--channels', 'a # first', '--channels', 'b').channels).toEqual(['a', 'b'])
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
      ['["a","b"]', /JSON array/],
      ['[a, b]', /brackets/],
      [`${variable}=a`, /variable's name/],
      ['a // not admin', /comment/],
      ['a //not admin', /comment/],
      ['a (not admin yet)', /comment/],
    ])('rejects %j with the cause', (text, cause) => {
      for (const input of [{ env: { [variable]: text } }, { argv: [`--${name}`, text] }])
        expect(failureOf(() => configOf(input)).message).toMatch(cause)
    })
  },
)

test('a quoted item is no comment', () => {
  const env = { RESPCAST_CONF_JWT_AUDIENCE: '"Shop (EU prod)" b' }
  expect(configOf({ env }).list('jwt-audience')).toEqual(['Shop (EU prod)', 'b'])
})

test.each([
  [{ RESPCAST_CONF_PRESENCE: '["a:*","b:*"]' }, /JSON array/],
  [{ RESPCAST_CONF_HTTP_API_USERS: '"a", "b"' }, /commas between quoted items/],
])('%j is rejected with the cause', (env, cause) => {
  expect(() => configOf({ env })).toThrow(cause)
})

test.each(['[::1]', '[::1] [::2]'])('admin-hosts %s is no array', (text) => {
  expect(configOf({ env: { RESPCAST_CONF_ADMIN_HOSTS: text } }).list('admin-hosts')).toEqual(
    text.split(' '),
  )
})
