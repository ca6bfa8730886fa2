import { describe, expect, test } from 'vitest'
import { valueWarnings } from '../../../../server/foundation/config/warnings/value-warnings.ts'
import { configOf, configOfFile, failureOf } from './support.ts'

describe('several words in one argument', () => {
  test.each([
    ['--history', 'room:* count 5', ['room:*', 'count', '5']],
    ['--history', '"my room:*" count 5', ['my room:*', 'count', '5']],
    ['--history', '"my room:*"', ['my room:*']],
    ['--history', 'my room:*', ['my room:*']],
    ['--presence', 'my room:*', ['my room:*']],
    ['--user', `ann on >it's"mine`, ['ann', 'on', `>it's"mine`]],
    ['--user', 'ann on ">two words"', ['ann', 'on', '>two words']],
    ['--rename-command', 'CONFIG ""', ['CONFIG', '']],
    ['--jwt-group-role', '"Domain Admins" admin', ['Domain Admins', 'admin']],
  ] as const)('%s %j is read as %j', (flag, argument, words) => {
    expect(configOf({ argv: [flag, argument] }).lines(flag.slice(2) as 'user')).toEqual([words])
  })

  test('an environment file that keeps its quotes gives the rule, without a warning', () => {
    const config = configOf({ env: { RESPCAST_CONF_HISTORY: '"room:* count 5"' } })
    expect(config.lines('history')).toEqual([['room:*', 'count', '5']])
    expect(valueWarnings(config)).toEqual([])
  })

  test.each([
    [['shop secret canary']],
    [['"shop secret canary"']],
    [['shop', '"secret"', 'canary']],
  ])('--issuer %j is a secret on the command line', (words) => {
    const { message } = failureOf(() => configOf({ argv: ['--issuer', ...words] }))
    expect(message).toContain('secrets are not allowed on the command line')
    expect(message).not.toContain('canary')
  })

  test('CONFIG REWRITE keeps such lines in their order', () => {
    const text = 'history "room:* count 5"\nhistory * count 1\nissuer "shop secret canary"\n'
    expect(configOfFile(text).rewrite(text, [])).toBe(text)
  })
})

test('passwords keep their quotes and line ends', () => {
  const config = configOf({ argv: ['--user', 'ann', '>"a"\r', '--requirepass', '"b"\r'] })
  expect([config.lines('user'), config.text('requirepass')]).toEqual([[['ann', '>"a"\r']], '"b"\r'])
})
