import { expect, test } from 'vitest'
import { readArguments } from '../../../../../server/host/cli/remote/arguments.ts'
import {
  CONNECTION_DIRECTIVES,
  findSyntax,
  REMOTE_COMMANDS,
  type Syntax,
} from '../../../../../server/host/cli/remote/syntax.ts'
import { helpOf } from '../../../../../server/host/cli/syntax/help.ts'
import { splitWords } from '../../../../../shared/base/words.ts'

function read(line: string) {
  const [name = '', ...args] = splitWords(line) ?? []
  return readArguments(findSyntax(name) as Syntax, args, (path) =>
    ['a.conf', 'file'].includes(path),
  )
}

test.each(REMOTE_COMMANDS)(
  '$name reads the example in its help, and no misspelled flag',
  (syntax) => {
    const [, line = ''] =
      /^Example: respcast (.*)/m.exec(helpOf(syntax).replaceAll('\\\n', '')) ?? []
    expect(read(line).input).toEqual(syntax.example)
    expect(read(`${line} file`)).toMatchObject({ input: syntax.example, argv: ['file'] })
    for (const typo of ['--dryrun', '--dry', '-dry-run', '--jsno=1', '--__proto__'])
      expect(() => read(`${line} ${typo}`)).toThrow('unknown option')
  },
)

test.each(REMOTE_COMMANDS)(
  'each flag of $name has one meaning, and a type that a shell can pass',
  ({ flags, named }) => {
    const names = [...flags.map(({ name }) => name.slice(2)), ...CONNECTION_DIRECTIVES]
    expect([...new Set(names)]).toEqual(names)
    expect(
      named.filter(({ schema }) => schema.type === 'array' || schema.type === 'object'),
    ).toEqual([])
  },
)

test.each([
  ['publish news hi', { channel: 'news', payload: 'hi' }, {}],
  [
    'publish --port 1 news hi a.conf',
    { channel: 'news', payload: 'hi' },
    { argv: ['a.conf', '--port=1'] },
  ],
  ['publish a a.conf --bind -::1', { channel: 'a', payload: 'a.conf' }, { argv: ['--bind=-::1'] }],
  [
    'publish a "" --id=2 --json --port 2',
    { channel: 'a', payload: '', id: '2' },
    { argv: ['--port=2'] },
  ],
  [
    'ban 42 --reason -a-b --port 1 --port=2',
    { user: '42', reason: '-a-b' },
    { argv: ['--port=1', '--port=2'] },
  ],
  ['ban --reason= 42', { user: '42', reason: '' }, {}],
  ['publish news -', { channel: 'news', payload: '-' }, { piped: 'payload' }],
  ['publish news -- -', { channel: 'news', payload: '-' }, {}],
  ['publish -- -news --port', { channel: '-news', payload: '--port' }, {}],
  ['ban 42 --user u --password-file=p', { user: '42' }, { user: 'u', passwordFile: 'p' }],
  ['audit 42 --user u --password-file=p', { user: '42' }, { user: 'u', passwordFile: 'p' }],
  ['audit --user u --password-file=p', {}, { user: 'u', passwordFile: 'p' }],
  ['ban --dry-run 007 --for 90', { user: '007', dryRun: true, seconds: 90 }, {}],
  ['ban file --for=10m', { user: 'file', seconds: 600 }, {}],
  ['ban 42 --seconds 1h30m', { user: '42', seconds: 5_400 }, {}],
  ['read news=0 --wait-ms 5s', { channels: { news: '0' }, waitMs: 5_000 }, {}],
  ['ban - --for 7d --reason=--a=b', { user: '-', seconds: 604_800, reason: '--a=b' }, {}],
  ['removeMember a 1', { channel: 'a', user: '1' }, {}],
  ['channels file', {}, { argv: ['file'] }],
  ['channels -- a.conf', { pattern: 'a.conf' }, {}],
  ['explain a --token - file', { channel: 'a', token: '-' }, { piped: 'token', argv: ['file'] }],
  [
    'read -- -a=b=0 __proto__=$ file',
    { channels: { '-a=b': '0', ['__proto__']: '$' } },
    { argv: ['file'] },
  ],
])('reads %s', (line, input, rest) => {
  expect({ ...read(line), names: undefined }).toEqual({ input, argv: [], ...rest })
})

test.each([
  ['publish --', 'missing channel and message'],
  ['publish news', 'missing message'],
  ['publish news -5', 'put -- before a message'],
  ['publish news hi --password=secret', "'--password=...'"],
  ['publish news hi --timeout 1', "unknown option '--timeout'"],
  ['publish news hi --id 1 --id=2', '--id is given twice'],
  ['publish news hi --port', '--port requires a value'],
  ['publish news hello big world', 'Quote a message'],
  ['publish news hi -', 'standard input'],
  ['publish news hi --user u', '--user requires --password-file'],
  ['ban a.conf', 'missing user'],
  ['ban 42 1h', "'1h' is not a configuration file"],
  ['ban 42 --timeout 60', "unknown option '--timeout'"],
  ['ban 42 --reason --dry-run', '--reason requires a value'],
  ['ban 42 --dry-run=false', '--dry-run takes no value'],
  ['ban -- 42 --dry-run', 'not a configuration file'],
  ['ban 42 --for 1h --seconds 5', '--for cannot be combined with --seconds'],
  ['ban 42 --for 1M', '--for must be a duration'],
  ['ban 42 --for=', '--for must be a duration'],
  ['erase-history * --sender 1 --sender 2', '--sender is given twice'],
  ['read news', '<channel>=<position>'],
])('rejects %s', (line, reason) => {
  expect(() => read(line)).toThrow(reason)
})
