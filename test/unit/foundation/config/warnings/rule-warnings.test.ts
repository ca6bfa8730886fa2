import { describe, expect, test } from 'vitest'
import {
  checkHookPattern,
  ruleWarnings,
} from '../../../../../server/foundation/config/warnings/rule-warnings.ts'
import { templatesOf } from '../../../../../server/backend/channels/template.ts'
import { defineChannels } from '../../../../../server/backend/index.ts'
import { configOf, configOfFile } from '../support.ts'

const textsOf = (...args: Parameters<typeof configOfFile>): string[] =>
  ruleWarnings(configOfFile(...args)).map(({ text }) => text)

describe.each(['history', 'presence'])('a %s pattern', (directive) => {
  const warningsOf = (glob: string) => ruleWarnings(configOf({ argv: [`--${directive}`, glob] }))

  test.each([
    ['room:*,user:*', 'a separator', "channels with names like 'room:x,user:x'"],
    ['{room,user}:*', 'a separator', "channels with names like '{room,user}:x'"],
    ['room:*;', 'a separator', "channels with names like 'room:x;'"],
    ['room:* user:*', 'a separator', "channels with names like 'room:x user:x'"],
    ['room:* count five', 'a separator', "channels with names like 'room:x count five'"],
    ['room:*\u00a0', 'a separator', "channels with names like 'room:x\u00a0'"],
    ['room:\u200b*', 'invisible', "channels with names like 'room:\\u{200b}x'"],
    ['“room:*”', 'a quote', "channels with names like '“room:x”'"],
    ['‘room:*’', 'a quote', "channels with names like '‘room:x’'"],
    ['["room:*"]', 'a quote', `channels that fit the whole text '["room:*"]'`],
    ...['room:', 'room.', 'room/', 'private-'].map((glob) => [
      glob,
      'does not look like a glob',
      `the channel named '${glob}'`,
    ]),
    ['yes', 'does not look like a glob', "the channel named 'yes'"],
    ['OFF', 'does not look like a glob', "the channel named 'OFF'"],
    ['user:{sub}', 'placeholder', "the channel named 'user:{sub}'"],
    ['{sub}:*', 'placeholder', "channels with names like '{sub}:x'"],
    ['room:{id}', 'placeholder', "the channel named 'room:{id}'"],
    ['room:<id>', 'placeholder', "the channel named 'room:<id>'"],
    ['${ROOMS}', 'variable', "the channel named '${ROOMS}'"],
    ['room:.*', 'does not look like a glob', "channels with names like 'room:.x'"],
    ['room/#', 'does not look like a glob', "the channel named 'room/#'"],
    ['&room:*', 'does not look like a glob', "channels with names like '&room:x'"],
  ])('%j is reported with what it matches', (glob, mistake, matches) => {
    const warnings = warningsOf(glob)
    expect(warnings).toEqual([{ directive, text: expect.stringContaining(mistake) }])
    expect(warnings[0]?.text).toContain('(command line)')
    expect(warnings[0]?.text).toContain(`It matches only ${matches}`)
  })

  test.each([
    ...['*', 'news', 'room:*', 'room.*', 'room/*/chat', 'room:[0-9]*', 'room:[,;]', 'voilà:*'],
    ...['room\\:', '__events__'],
    ...['{app}:*', 'app:{t1}:*', '__respcast__:*', '#general', 'my\\ room:*', 'a\\,b', '\\yes'],
  ])('%j is not reported', (glob) => {
    expect(warningsOf(glob)).toEqual([])
  })

  test('of a megabyte is not analyzed', () => {
    expect(warningsOf('a*'.repeat(500_000))).toEqual([])
  })

  test('that can match nothing is reported', () => {
    expect(warningsOf('room:[]')[0]?.text).toContain('matches no channel')
  })

  test('is reported with both sources if the environment repeats it', () => {
    const variable = `RESPCAST_CONF_${directive.toUpperCase()}`
    expect(textsOf(`\n${directive} room:*\n`, [], { [variable]: 'room:*' })).toEqual([
      expect.stringContaining(
        `'${directive} room:*' (environment ${variable}) never applies: ` +
          `all its channels are matched earlier by '${directive} room:*' (respcast.conf:2).`,
      ),
    ])
  })
})

describe('a rule after others', () => {
  test('is reported if a wider one comes first', () => {
    expect(textsOf('history a\nhistory * count 5\n', ['--history', 'room:* count 500'])).toEqual([
      "'history room:* count 500' (command line) never applies: all its channels are matched earlier by 'history * count 5' " +
        '(respcast.conf:2). The first matching rule applies: put the more specific rule first, or remove one.',
    ])
  })

  test('is reported with the rules that cover it together', () => {
    expect(textsOf('history a:1\nhistory a:[0-4]\nhistory a:[5-9]\nhistory a:[0-9]\n')).toEqual([
      expect.stringContaining(
        "by 'history a:[0-4]' (respcast.conf:2) and 'history a:[5-9]' (respcast.conf:3).",
      ),
    ])
  })

  test.each(['history room:1 count 0\nhistory room:*\nhistory *', 'history a:*\nhistory *:b'])(
    'is not reported in %j',
    (text) => expect(textsOf(text)).toEqual([]),
  )
})

describe('a channel permission of a user line', () => {
  test.each([
    ['ann on >canary &room:*,user:*', 'a separator'],
    ['ann on &room:*; >canary', 'a separator'],
    ['role:member &room:', 'does not look like a glob'],
    ['browsers on &user:{sub}', 'placeholder'],
    ['role:member "(+subscribe &a,b)"', 'a separator'],
  ])('%j is reported', (line, mistake) => {
    const texts = textsOf(`user ${line}`)
    expect(texts).toEqual([expect.stringContaining(mistake)])
    expect(texts[0]).not.toContain('canary')
  })

  test.each(['role:member (+subscribe &user:{sub} &team:{claim.teams[]})', 'ann >a,b; &* &1'])(
    '%j is not reported',
    (line) => expect(textsOf(`user ${line}`)).toEqual([]),
  )
})

describe('the pattern of onPublish', () => {
  const templates = templatesOf(defineChannels({ 'room:{id}': {}, 'room:{id}:chat': {} }))

  test.each([
    ['room:{id}', ['room:{id}'], 'never applies'],
    ['room:{id}', ['room:*'], 'never applies'],
    ['room:7', ['room:{id}'], 'never applies'],
    ['room:{name}', ['room:{id}'], 'never applies'],
    ['room:{name}', ['room:{name}'], 'never applies'],
    ['my room', ['my room'], 'never applies'],
    ['rooms:{id}', [], 'none of the declared'],
    ['rooms:{name}', [], 'none of the declared'],
    ['room:{id}:*', [], 'none of the declared'],
    ['room/{id}', [], 'none of the declared'],
    ['room:[]', [], 'character class|matches no channel'],
    ['\ud83d*', [], 'lone surrogate'],
  ])('%j after %j is an error', (pattern, earlier, text) => {
    expect(() => checkHookPattern(pattern, earlier, templates)).toThrow(
      expect.objectContaining({ code: 'ERR_CONFIG', message: expect.stringMatching(text) }),
    )
  })

  test.each([
    ['room:{id}:chat', ['room:{id}']],
    ['room:*', ['room:{id}', 'room:{id}:chat']],
    ['room:{id}', ['room:7']],
    ['room:', ['room:{id}']],
    ['room:{us}', ['room:{eu}']],
    ['granted:*', []],
    ['orders:{eu}:*', []],
    [String.raw`orders:\{id\}`, []],
  ])('%j after %j can run', (pattern, earlier) => {
    expect(() => checkHookPattern(pattern, earlier, templates)).not.toThrow()
  })

  test('without declared channels, braces may be a hash tag', () => {
    expect(checkHookPattern('orders:{eu}', [])).toContain('has a placeholder')
  })
})
