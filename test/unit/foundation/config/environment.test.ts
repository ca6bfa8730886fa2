import { expect, test } from 'vitest'
import { loadConfig } from '../../../../server/foundation/config/load.ts'
import { Config } from '../../../../server/foundation/config/store.ts'

const linesOf = (name, env) =>
  new Config(loadConfig({ argv: [], env, cwd: '/' })).lines(name).map((words) => words.join(' '))

test.each(['user on >pw', 'user >pw on', 'user', 'user ALLCHANNELS'])(
  '%s defines a user named user',
  (line) => {
    expect(linesOf('user', { RESPCAST_CONF_USER: line })).toEqual([line])
  },
)

test('lines can stand in numbered variables', () => {
  const env = {
    RESPCAST_CONF_HISTORY_10: 'history',
    RESPCAST_CONF_HISTORY_2: 'b:*',
    RESPCAST_CONF_HISTORY: 'a:* count 5',
  }
  expect(linesOf('history', env)).toEqual(['a:* count 5', 'b:*', 'history'])
})

test("a user's password can stand in its own variable, which must be set", () => {
  const env = { RESPCAST_CONF_USER: 'backend on password-from=SECRET +@all' }
  expect(linesOf('user', { ...env, SECRET: 'a" "b' })).toEqual(['backend on >a" "b +@all'])
  expect(linesOf('user', { ...env, SECRET: 'a\\x41' })).toEqual(['backend on >a\\x41 +@all'])
  expect(() => linesOf('user', { ...env, SECRET: '' })).toThrow('SECRET is not set')
})

test('a line that starts with its directive is rejected with the form to write', () => {
  expect(() => linesOf('history', { RESPCAST_CONF_HISTORY: 'history a:* count 5' })).toThrow(
    'Write only the value, without history.',
  )
  expect(() => linesOf('user', { RESPCAST_CONF_USER: 'user a on\nuser b on' })).toThrow(
    'Write only the value, without user.',
  )
})

test('the rules of a user are not split at commas, and a password keeps every byte', () => {
  const rules = 'ann on >a,b;[c] &room:1,2'
  expect(linesOf('user', { RESPCAST_CONF_USER: rules })).toEqual([rules])
})
