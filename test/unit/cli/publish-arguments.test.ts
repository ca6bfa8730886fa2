import { expect, test } from 'vitest'
import { readPublishArguments } from '../../../server/cli/publish-arguments.ts'

test.each([
  ['news hi', { channel: 'news', message: 'hi', argv: [] }],
  ['--port 1 news hi a.conf', { channel: 'news', message: 'hi', argv: ['a.conf', '--port', '1'] }],
  ['news hi --user u --password-file p', { user: 'u', passwordFile: 'p', argv: [] }],
  ['news -', { message: undefined }],
  ['news -- -', { message: '-' }],
  ['-- -news --port', { channel: '-news', message: '--port', argv: [] }],
])('reads %s', (line, expected) => {
  expect(readPublishArguments(line.split(' '))).toMatchObject(expected)
})

test.each([
  ['--', 'missing channel and message'],
  ['news', 'missing message'],
  ['news -5', 'put -- before a message'],
  ['news hi --password=secret', "'--password=...'"],
  ['news hi --port', '--port requires a value'],
  ['news hello big world', 'Quote a message'],
  ['news hi -', 'standard input'],
  ['news hi --user u', '--user requires --password-file'],
])('rejects %s', (line, reason) => {
  expect(readPublishArguments(line.split(' '))).toContain(reason)
})
