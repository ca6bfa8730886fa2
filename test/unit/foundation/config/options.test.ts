import { expect, test } from 'vitest'
import { loadSources } from '../../../../server/foundation/config/load.ts'
import {
  optionStatements,
  type DirectiveValue,
} from '../../../../server/foundation/config/options.ts'
import { Config } from '../../../../server/foundation/config/store.ts'
import { failureOf } from './support.ts'

function configOf(directives: Record<string, DirectiveValue>): Config {
  const statements = optionStatements(directives)
  return new Config(loadSources({ file: undefined, statements, env: {}, cwd: '/' }))
}

test.each<
  ['history' | 'user' | 'issuer' | 'jwt-group-role' | 'rename-command', DirectiveValue, string[]]
>([
  ['history', ['a:*', 'b:*'], ['a:*', 'b:*']],
  ['history', ['a:* count 5', 'b:*'], ['a:*|count|5', 'b:*']],
  ['history', ['a:*', 'b:* count 5'], ['a:*', 'b:*|count|5']],
  ['history', ['a:*', ['b:*', 'sender', true]], ['a:*', 'b:*|sender|yes']],
  ['history', 'a:* count 5\nb:*\n', ['a:*|count|5', 'b:*']],
  ['history', [], []],
  ['user', ['ann on', 'bob off'], ['ann|on', 'bob|off']],
  ['user', ['ann', 'on', '>two words'], ['ann|on|>two words']],
  ['user', 'ann on >"quoted"', ['ann|on|>"quoted"']],
  ['issuer', [['shop', 'secret', '"--a b"']], ['shop|secret|"--a b"']],
  ['jwt-group-role', ['Domain Admins', 'admin'], ['Domain Admins|admin']],
  ['rename-command', 'CONFIG ', ['CONFIG|']],
])('%s: %j gives the lines %j', (name, value, lines) => {
  const found = configOf({ [name]: value }).lines(name)
  expect(found.map((words) => words.join('|'))).toEqual(lines)
})

test('a secret keeps every byte', () => {
  const secret = '--"a  b" # c\n'
  expect(configOf({ 'jwt-secret': secret }).text('jwt-secret')).toBe(secret)
})

test.each<[string, unknown, string]>([
  ['port', 'abc', "argument couldn't be parsed into an integer"],
  ['port', 1.5, "argument couldn't be parsed into an integer"],
  ['port', Number.NaN, 'the value is NaN'],
  ['prot', 1, "Did you mean 'port'?"],
  ['requirepass', undefined, 'the value is undefined. Set the variable'],
  ['requirepass', null, 'the value is null'],
  ['requirepass', false, 'the value is false'],
  ['jwt-secret', { key: 'canary' }, 'the value is of type object'],
  ['jwt-secret', ['canary', 'canary'], 'wrong number of arguments'],
  ['presence', true, 'the value is true'],
  ['presence', 'a:* b:*', 'expected one channel pattern'],
  ['history', 'a:* count five', "count is 'five'"],
])('%s: %j is an error that names the option', (name, value, reason) => {
  const { message } = failureOf(() => configOf({ [name]: value as DirectiveValue }))
  expect(message).toContain(`option directives['${name}']: `)
  expect(message).toContain(reason)
  expect(message).not.toMatch(/canary|command line|--/)
})
