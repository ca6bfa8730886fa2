import { describe, expect, test } from 'vitest'
import { HistoryBed } from '../../support/core/history-bed.ts'

function ticker(...rule: string[]) {
  const bed = new HistoryBed({ history: [['ticker:*', 'count', '1', 'conflate', '100', ...rule]] })
  const follow = (...options: string[]) => {
    const follower = bed.follower()
    return { follower, first: follower.send('XSUBSCRIBE', ...options, 'STREAMS', 'ticker:x', '+') }
  }
  const publish = (...payloads: string[]) => payloads.map((one) => bed.publish('ticker:x', one))
  return { bed, follow, publish, clock: bed.core.clock }
}

describe('conflation', () => {
  test('sends the first value at once and the newest at the end, only to LATEST', () => {
    const { follow, publish, clock } = ticker()
    const [latest, all] = [follow('LATEST').follower, follow().follower]
    expect(publish('a', 'b', 'c')).toEqual([':2\r\n', ':2\r\n', ':2\r\n'])
    expect(all.read()).toHaveLength(3)
    expect(latest.read()).toEqual(['xmessage ticker:x a 1'])
    clock.advance(99)
    expect(latest.read()).toEqual([])
    clock.advance(1)
    expect(latest.read()).toEqual(['xmessage ticker:x c 3'])
    clock.advance(100)
    publish('d')
    expect(latest.read()).toEqual(['xmessage ticker:x d 4'])
  })

  test('keeps the position below a value that is held back', () => {
    const { follow, publish, clock } = ticker()
    const { follower } = follow('LATEST')
    publish('a', 'b', 'c')
    expect(follower.send('PING')).toEqual(['xmessage ticker:x a 1', 'PONG', 'xposition 2'])
    clock.advance(100)
    expect(follower.send('PING')).toEqual(['xmessage ticker:x c 3', 'PONG', 'xposition 3'])
  })

  test.each([
    [[], []],
    [['c'], ['xmessage ticker:x c 3']],
  ])('gives a new follower the held value once, then %j', (later, expected) => {
    const { follow, publish, clock } = ticker()
    follow('LATEST')
    publish('a', 'b')
    const { follower, first } = follow('LATEST')
    expect(first).toContain('xmessage ticker:x b 2')
    publish(...later)
    clock.advance(100)
    expect(follower.read()).toEqual(expected)
  })

  test('stops its timer with the last follower', () => {
    const { follow, publish, clock } = ticker()
    const { follower } = follow('LATEST')
    const timers = clock.pendingTimers
    publish('a', 'b')
    follower.send('XUNSUBSCRIBE')
    expect(clock.pendingTimers).toBe(timers)
  })
})

describe('LATEST', () => {
  test('skips without a gap, and follows a gap of another epoch with the newest value', () => {
    const { bed, publish } = ticker()
    publish('a', 'b', 'c')
    const resume = (id: string) =>
      bed.follower().send('XSUBSCRIBE', 'LATEST', 'STREAMS', 'ticker:x', id).slice(1, -1)
    expect(resume(bed.at(1))).toEqual(['xmessage ticker:x c 3'])
    expect(resume(bed.at(3))).toEqual([])
    expect(resume('5-9')).toEqual(['xgap ticker:x 2', 'xmessage ticker:x c 3'])
  })
})

test('a message above the rule reaches plain subscribers, and followers get a gap in its place', () => {
  const { bed, follow, publish } = ticker('bytes', '3')
  const [plain, { follower }] = [bed.follower(), follow()]
  plain.send('SUBSCRIBE', 'ticker:x')
  publish('large', 'a')
  expect(plain.read()).toEqual(['message ticker:x large', 'message ticker:x a'])
  expect(follower.read()).toEqual(['xgap ticker:x 1', 'xmessage ticker:x a 2'])
})

describe('WITHTIME', () => {
  test('extends the frames of its own followers only, live, conflated and replayed', () => {
    const { bed, follow, publish, clock } = ticker()
    const modes = [[], ['WITHTIME'], ['LATEST'], ['LATEST', 'WITHTIME']]
    const followers = modes.map((options) => follow(...options).follower.client)
    const startMs = clock.wallMs()
    const items = (payload: string, number: number): string =>
      `$8\r\nxmessage\r\n$8\r\nticker:x\r\n$1\r\n${payload}\r\n$15\r\n${bed.at(number)}\r\n_\r\n`
    const plain = (payload: string, number: number): string => `>5\r\n${items(payload, number)}`
    const timed = (payload: string, number: number, ms: number): string =>
      `>7\r\n${items(payload, number)}:${startMs + ms}\r\n_\r\n`
    publish('a', 'b')
    clock.advance(30)
    publish('c')
    clock.advance(70)
    expect(followers.map((client) => client.read())).toEqual([
      plain('a', 1) + plain('b', 2) + plain('c', 3),
      timed('a', 1, 0) + timed('b', 2, 0) + timed('c', 3, 30),
      plain('a', 1) + plain('c', 3),
      timed('a', 1, 0) + timed('c', 3, 30),
    ])
    const replay = (...options: string[]): string =>
      bed.follower().client.send('XSUBSCRIBE', ...options, 'STREAMS', 'ticker:x', '+')
    expect(replay()).toContain(`${plain('c', 3)}>2\r\n`)
    expect(replay('WITHTIME')).toContain(`${timed('c', 3, 30)}>2\r\n`)
  })

  test('stays with a follower that joins while a value is held back', () => {
    const { follow, publish, clock } = ticker()
    follow('LATEST')
    publish('a', 'b')
    const { follower } = follow('LATEST', 'WITHTIME')
    clock.advance(200)
    publish('c')
    expect(follower.read()).toEqual([`xmessage ticker:x c 3 ${clock.wallMs()}`])
  })
})

test('REPLACE takes a follower off conflation, and sends the held value once', () => {
  const { bed, follow, publish, clock } = ticker()
  const [{ follower }, other] = [follow('LATEST'), follow('LATEST').follower]
  publish('a', 'b')
  expect(follower.send('XSUBSCRIBE', 'REPLACE', 'STREAMS', 'ticker:x', bed.at(1))).toEqual([
    'xmessage ticker:x a 1',
    'xsubscribe ticker:x 1',
    'xmessage ticker:x b 2',
    'xposition 2',
  ])
  clock.advance(100)
  publish('c')
  expect(follower.read()).toEqual(['xmessage ticker:x c 3'])
  expect(other.read()).toEqual(['xmessage ticker:x a 1', 'xmessage ticker:x b 2'])
})
