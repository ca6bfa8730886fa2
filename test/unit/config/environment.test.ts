import { expect, test } from 'vitest'
import { loadConfig } from '../../../server/config/load.ts'
import { Config } from '../../../server/config/store.ts'

const linesOf = (name, env) =>
  new Config(loadConfig({ argv: [], env, cwd: '/' })).lines(name).map((words) => words.join(' '))
const USERS = ['default off', `backend on #${'a'.repeat(64)} &user:* (resetchannels &a +publish)`]
const FILE = USERS.map((user) => `user ${user}\n`).join('')

test.each([
  ['as it is', FILE],
  ['with a BOM, CRLF and comments', `\ufeff# the user's file\n\n${FILE}`.replaceAll('\n', '\r\n')],
  ['with its lines joined', FILE.replaceAll('\n', ' ')],
  ['after a line without the keyword', FILE.slice('user '.length)],
])('an ACL file can be pasted %s', (_how, text) => {
  expect(linesOf('user', { RESPCAST_CONF_USER: text })).toEqual(USERS)
})

test.each(['user on >pw', 'user >pw on', 'user', 'user ALLCHANNELS'])(
  '%s defines a user named user',
  (line) => {
    expect(linesOf('user', { RESPCAST_CONF_USER: line })).toEqual([line])
  },
)

test('lines can start with their directive, and stand in numbered variables', () => {
  const env = {
    RESPCAST_CONF_HISTORY_10: 'history',
    RESPCAST_CONF_HISTORY_2: 'b:*',
    RESPCAST_CONF_HISTORY: 'history a:* count 5',
  }
  expect(linesOf('history', env)).toEqual(['a:* count 5', 'b:*', 'history'])
})

test("a user's password can stand in its own variable, which must be set", () => {
  const env = { RESPCAST_CONF_USER: 'backend on password-from=SECRET +@all' }
  expect(linesOf('user', { ...env, SECRET: 'a" "b' })).toEqual(['backend on >a" "b +@all'])
  expect(linesOf('user', { ...env, SECRET: 'a\\x41' })).toEqual(['backend on >a\\x41 +@all'])
  expect(() => linesOf('user', { ...env, SECRET: '' })).toThrow('SECRET is not set')
})
