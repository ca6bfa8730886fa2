import { expect, test } from 'vitest'
import { causeOfReply } from '../../../../shared/protocol/error-cause.ts'

test.each([
  ['NOPERM No permissions to access a channel', 'NOPERM', false],
  ['TRYAGAIN not published', 'TRYAGAIN', true],
  ['ERR too many connections of this user', 'ERR', true],
  ['TRYAGAIN unknown whether published', 'UNKNOWN', false],
  ['TRYAGAIN HTTP 502', 'UNKNOWN', false],
  ['ERR internal error', 'UNKNOWN', false],
])('%s is %s, with retry %s', (line, causeCode, retry) => {
  expect(causeOfReply(line)).toEqual({ causeCode, retry })
})
