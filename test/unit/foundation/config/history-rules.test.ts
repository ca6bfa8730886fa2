import { describe, expect, test } from 'vitest'
import { readHistoryRule } from '../../../../server/foundation/config/history-rules.ts'
import { addValidators } from '../../../../server/foundation/config/validators.ts'
import { HistoryBed } from '../../../support/core/history-bed.ts'
import { configOf, configOfFile, failureOf } from './support.ts'

const read = (line: string): ReturnType<typeof readHistoryRule> => readHistoryRule(line.split(' '))

describe('a history rule', () => {
  test('has defaults for all options', () => {
    expect(read('room:*')).toEqual({
      pattern: 'room:*',
      count: 100,
      ageMs: 300_000,
      bytes: 1_048_576,
      hasSender: false,
      conflateMs: 0,
    })
  })

  test('takes options in any order and case, and keeps the case of its pattern', () => {
    expect(read('Room:* CONFLATE 50 sender YES bytes 2kb age 9 count 0')).toEqual({
      pattern: 'Room:*',
      count: 0,
      ageMs: 9_000,
      bytes: 2_048,
      hasSender: true,
      conflateMs: 50,
    })
  })

  test.each([
    ['', 'expected a channel pattern, as in: history room:* count 100'],
    ['a size 1', "unknown option 'size', expected count, age, bytes, sender or conflate"],
    [
      'a constructor 1',
      "unknown option 'constructor', expected count, age, bytes, sender or conflate",
    ],
    ['a count', "option 'count' requires a value"],
    ['a count 1 COUNT 2', "option 'count' is given twice"],
    ['a count 100001', "count is '100001', expected 0 to 100000 messages"],
    ['a count -1', "count is '-1', expected 0 to 100000 messages"],
    ['a count 1.5', "count is '1.5', expected 0 to 100000 messages"],
    ['a age 0', "age is '0', expected 1 to 31536000 seconds"],
    [
      'a age 2000d',
      "age is '2000d', expected 1 to 31536000 seconds: the unit is seconds, so write 31536000 (the closest valid value)",
    ],
    ['a bytes 17mb', "bytes is '17mb', expected 1 to 16777216 bytes"],
    ['a bytes many', "bytes is 'many', expected 1 to 16777216 bytes"],
    ['a conflate 60001', "conflate is '60001', expected 0 to 60000 milliseconds"],
    ['a sender true', "sender is 'true', expected yes or no"],
  ])('%j is rejected with its cause', (line, cause) => {
    expect(read(line)).toBe(cause)
  })
})

describe('the history directive', () => {
  const FILE = 'history b:* count 2\nhistory a:*\n'
  const allSources = (): ReturnType<typeof configOfFile> =>
    configOfFile(FILE, ['--history', 'flag:*', 'sender', 'yes'], {
      RESPCAST_CONF_HISTORY: 'env:* age 5',
    })

  test('adds up over the file, the environment and the flags, in that order', () => {
    expect(allSources().lines('history')).toEqual([
      ['b:*', 'count', '2'],
      ['a:*'],
      ['env:*', 'age', '5'],
      ['flag:*', 'sender', 'yes'],
    ])
  })

  test('keeps its order through CONFIG REWRITE', () => {
    expect(configOfFile(FILE).rewrite(FILE, [])).toBe(FILE)
    const config = allSources()
    expect(configOfFile(config.rewrite(FILE, [])).lines('history')).toEqual(config.lines('history'))
  })

  test('is shown by CONFIG GET, and cannot be changed by CONFIG SET', () => {
    const client = new HistoryBed({ history: [['a:*', 'count', '2'], ['b:*']] }).follower({
      protocol: 2,
    })
    expect(client.send('CONFIG', 'GET', 'history')).toEqual(['history a:* count 2\nb:*'])
    expect(client.send('CONFIG', 'SET', 'history', 'c:*')[0]).toContain('immutable')
  })

  test('names the place and the cause of a bad rule', () => {
    const cause = "count is 'x'"
    const inFile = failureOf(() => configOfFile('port 1\nhistory a count x\n')).message
    expect(inFile).toContain(cause)
    expect(inFile).toContain('respcast.conf:2')
    expect(failureOf(() => configOf({ argv: ['--history', 'a', 'count', 'x'] })).message).toContain(
      cause,
    )
    const inEnvironment = failureOf(() =>
      configOf({ env: { RESPCAST_CONF_HISTORY: 'a count x' } }),
    ).message
    expect(inEnvironment).toContain(cause)
    expect(inEnvironment).toContain('RESPCAST_CONF_HISTORY')
  })

  test.each([
    ['history a\n'.repeat(33), 'there are 33 history rules, and the limit is 32'],
    ['history *\nupstream redis://127.0.0.1\n', "history pattern '*' must begin with literal text"],
    [
      'history a\nupstream redis://127.0.0.1\nupstream-control no\n',
      'requires upstream-control yes',
    ],
  ])('rejects a configuration that cannot work (%#)', (text, cause) => {
    const config = configOfFile(text)
    addValidators(config)
    expect(() => config.check()).toThrow(cause)
  })
})
