import { expect, test } from 'vitest'
import { readEventNames } from '../../../../../server/net/http/events/route.ts'

test.each([
  ['channel=a&channel=b&pattern=c*', ['a', 'b'], ['c*']],
  ['token=x&channel=a%26b+c%2B&other=1', ['a&b c+'], []],
  ['pattern=%ff=', [], ['\xff=']],
  ['channel=', [''], []],
  ['login', [], []],
  ['login&channel=a', ['a'], []],
])('the query %j names %j and the patterns %j', (query, channels, patterns) => {
  expect(readEventNames(query)).toEqual({ channels, patterns })
})

test.each([
  ['', 'at least one channel, pattern, follow or presence is required'],
  ['channels=a', 'at least one channel, pattern, follow or presence is required'],
  ['channel', 'at least one channel, pattern, follow or presence is required'],
  ['channel=%f', 'invalid percent-encoding in channel'],
  ['channel=a&pattern=%', 'invalid percent-encoding in pattern'],
])('the query %j is refused: %s', (query, reason) => {
  expect(readEventNames(query)).toBe(reason)
})

test('login may have an empty value, as generated clients send it', () => {
  expect(readEventNames('login=')).toEqual({ channels: [], patterns: [] })
})
