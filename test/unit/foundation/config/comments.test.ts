import { describe, expect, test } from 'vitest'
import { DIRECTIVES, type Directive } from '../../../../server/foundation/config/directives.ts'
import { issuersOf } from '../../../../server/foundation/config/issuers.ts'
import type { Spec } from '../../../../server/foundation/config/spec.ts'
import {
  holdsSecret,
  ISSUER_PROPERTIES,
  NAMED_ISSUER_PROPERTIES,
} from '../../../../server/foundation/config/tables/tokens.ts'
import { takesWords } from '../../../../server/foundation/config/values.ts'
import { quoteWord } from '../../../../shared/base/words.ts'
import { configOf, configOfFile, failureOf } from './support.ts'

const REMEDY = /Put comments on their own line|without comments/
const HASH = 'a'.repeat(64)

/** Valid values of the multi-value directives that have no default. */
const SAMPLES: Readonly<Record<string, string>> = {
  user: 'alice on >secret',
  'rename-command': 'CONFIG SETTINGS',
  include: '/dev/null',
  loadmodule: '/opt/rejson.so',
  replicaof: 'no one',
  history: 'room:* count 10',
  presence: 'room:*',
  'publish-hook': 'room:* http://127.0.0.1:3000/publish',
  'notify-events': 'sessions',
  issuer: 'shop ceiling most',
  'jwt-audience': 'respcast',
  'jwt-algorithms': 'ES256',
  'jwt-group-role': 'staff admin',
  'jwt-require-claim': 'azp web',
  'jwt-roles': 'member',
  'jwt-default-roles': 'member',
  'tls-protocols': 'TLSv1.3',
  'admin-hosts': 'admin.example',
  'trusted-proxies': '10.0.0.0/8',
  'ws-allowed-origins': 'https://app.example',
  'http-api-users': 'backend',
  'http-admin-users': 'admin',
  'upstream-local-users': 'ops',
}

const isMultiValue = (spec: Spec): boolean => takesWords(spec) || spec.type === 'lines'

function sampleOf(name: string, spec: Spec): string {
  if (!isMultiValue(spec)) return quoteWord(spec.default)
  const sample = SAMPLES[name] ?? spec.default
  if (sample === '') throw new Error(`add a valid value of ${name} to SAMPLES`)
  return sample
}

const PROPERTIES = Object.entries<Spec>({ ...ISSUER_PROPERTIES, ...NAMED_ISSUER_PROPERTIES })

/** Every directive and every property of a named issuer, with a valid value. */
const STATEMENTS = [
  ...DIRECTIVES.map((directive) => ({ directive, value: sampleOf(directive.name, directive) })),
  ...PROPERTIES.map(([name, spec]) => ({
    directive: DIRECTIVES.find((each) => each.name === 'issuer') as Directive,
    value: `shop ${name} ${sampleOf(`jwt-${name}`, spec)}`,
  })),
].map(({ directive, value }) => ({ directive, name: directive.name, value }))

describe('A trailing comment', () => {
  test('is rejected after the value of every directive', () => {
    for (const { name, value } of STATEMENTS) {
      const { message } = failureOf(() => configOfFile(`${name} ${value} # not staging\n`))
      expect(message).toMatch(REMEDY)
    }
  })

  describe.each(STATEMENTS.filter(({ directive }) => isMultiValue(directive)))(
    'after $name $value',
    ({ directive, name, value }) => {
      test('is rejected in a file and in the environment', () => {
        expect(() => configOfFile(`${name} ${value}\n`)).not.toThrow()
        const variable = `RESPCAST_CONF_${name.toUpperCase().replaceAll('-', '_')}`
        for (const comment of ['# not staging', '#not staging', '\t#note', '#', "# isn't"]) {
          const text = `${value} ${comment}`
          expect(failureOf(() => configOfFile(`${name} ${text}\n`)).message).toMatch(REMEDY)
          expect(failureOf(() => configOf({ env: { [variable]: text } })).message).toMatch(REMEDY)
        }
      })

      test('is rejected on the command line and by CONFIG SET', () => {
        const text = `${value} # not staging`
        const argv = [`--${name}`, ...text.split(' ')]
        const expected = holdsSecret(argv.slice(1))
          ? 'secrets are not allowed on the command line'
          : REMEDY
        expect(failureOf(() => configOf({ argv })).message).toMatch(expected)
        const config = configOf()
        const before = config.get([directive.name])
        expect(config.set([[name, text]])).toMatch(/CONFIG SET/)
        expect(config.get([directive.name])).toEqual(before)
      })
    },
  )

  test.each([
    'jwt-audience # not staging',
    'jwt-audience #not staging',
    'jwt-audience "respcast # not staging"',
    'issuer shop audience #not staging',
    'issuer shop roles "member # not admin"',
  ])('is rejected in place of a value, and within a quoted list: %s', (line) => {
    expect(failureOf(() => configOfFile(line)).message).toMatch(REMEDY)
  })

  test('is reported with its line and the remedy, and without a password', () => {
    expect(failureOf(() => configOfFile('port 1\nuser alice on >secret # ops\n')).message).toBe(
      'respcast.conf:2: user ...: a comment cannot follow a value. ' +
        'Put comments on their own line. Quote values that start with #.',
    )
  })

  test('is removed by CONFIG REWRITE, which never leaves a file that does not load', () => {
    const config = configOfFile('jwt-audience a "#b"\nissuer shop audience c "#d"\n')
    expect(config.rewrite('jwt-audience a #b\nissuer shop audience c #d\n', [])).toBe(
      'jwt-audience a "#b"\nissuer shop audience c "#d"\n',
    )
  })
})

describe('A # that is part of a value', () => {
  test.each([
    ['a "#b"', ['a', '#b']],
    ["a '#b' c", ['a', '#b', 'c']],
    ['a "#"', ['a', '#']],
    ['"a #b" c', ['a #b', 'c']],
    ['#general', ['#general']],
    ['https://api.example/#v1 b#', ['https://api.example/#v1', 'b#']],
  ])('is kept in a list: %s', (text, expected) => {
    const configs = [
      configOfFile(`jwt-audience ${text}\nissuer shop audience ${text}\n`),
      configOf({
        env: { RESPCAST_CONF_JWT_AUDIENCE: text, RESPCAST_CONF_ISSUER: `shop audience ${text}` },
      }),
    ]
    for (const config of [...configs, ...configs.map((each) => configOfFile(each.rewrite('', [])))])
      expect(issuersOf(config).map(({ audience }) => audience)).toEqual([expected, expected])
  })

  test('is kept on the command line and by CONFIG SET, which have no quotes', () => {
    const config = configOf({ argv: ['--jwt-audience', 'a', '#b'] })
    expect(config.list('jwt-audience')).toEqual(['a', '#b'])
    expect(config.set([['jwt-audience', '#c #d']])).toBeUndefined()
    expect(configOfFile(config.rewrite('', [])).list('jwt-audience')).toEqual(['#c', '#d'])
  })

  test('survives CONFIG GET and CONFIG SET of issuer', () => {
    const config = configOfFile('issuer shop audience a "#b"\n')
    expect(config.set(config.get(['issuer']))).toBeUndefined()
    expect(issuersOf(config)[0]?.audience).toEqual(['a', '#b'])
  })

  test.each([
    ['user', `alice on #${HASH} &#room >#secret`],
    ['user', '#bob on nopass'],
    ['jwt-group-role', '#admins #admin'],
    ['rename-command', 'CONFIG #hidden'],
    ['issuer', 'shop secret #0123456789abcdef0123456789abcdef'],
  ] as const)('is kept without quotes in %s %s', (name, text) => {
    expect(configOfFile(`${name} ${text}\n`).lines(name)).toEqual([text.split(' ')])
  })

  test('is kept in a single value', () => {
    expect(configOfFile('requirepass #secret\n').text('requirepass')).toBe('#secret')
    const env = { RESPCAST_CONF_REQUIREPASS: 'a # b' }
    expect(configOf({ env }).text('requirepass')).toBe('a # b')
  })
})
