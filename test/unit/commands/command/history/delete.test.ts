import { expect, test } from 'vitest'
import { INVALID_ID } from '../../../../../server/commands/command/history/follow-arguments.ts'
import { HistoryBed } from '../../../../support/core/history-bed.ts'
import { TestCore } from '../../../../support/core/test-core.ts'
import { tokenFor } from '../../../../support/token/tokens.ts'

test.each(['', '-', '+', '$', '1-', '1-*', '(1-1', '1-2-3', '18446744073709551616-0'])(
  'the id %j rejects the whole XDEL',
  (id) => {
    const bed = new HistoryBed()
    bed.publish('room:1', 'a')
    expect(bed.follower().send('XDEL', 'room:1', bed.at(1), id)).toEqual([INVALID_ID])
    expect(bed.core.history.log.messageCount).toBe(1)
  },
)

test.each([
  ['XDEL news 1-1', "NOHISTORY no history rule matches 'news'"],
  ['XSCAN -1', 'ERR invalid cursor'],
  ['XSCAN 0 MATCH', 'ERR syntax error'],
  ['XSCAN 0 TYPE stream', 'ERR syntax error'],
  ['XSCAN 0 COUNT 0', 'ERR syntax error'],
  ['XSCAN 0 COUNT x', 'ERR value is not an integer or out of range'],
])('%s is an error', (line, error) => {
  expect(new HistoryBed().follower().send(...line.split(' '))).toEqual([error])
})

test('no role gives a token XDEL or XSCAN', async () => {
  const { core } = new HistoryBed()
  core.setUser('role:r', 'allchannels +@all +xdel +xscan +xtrim')
  const client = core.connect()
  await client.sendAndWait('AUTH', 'jwt', tokenFor({ roles: ['r'], channels: ['*'] }))
  expect(client.send('XRANGE', 'room:1', '-', '+')).toBe('*0\r\n')
  expect(client.send('XDEL', 'room:1', '1-1')).toMatch(/^-NOPERM/)
  expect(client.send('XSCAN', '0')).toMatch(/^-NOPERM/)
})

test('XDEL is audited, and XSCAN is not', () => {
  const { core, publisher } = new HistoryBed()
  publisher.send('XDEL', 'room:1', '1-1')
  publisher.send('XSCAN', '0')
  expect(core.commandLog.recent(9)).toMatchObject([
    { command: 'xdel', arguments: ['room:1', '1-1'], result: 'ok' },
  ])
})

test('a follower that is behind skips a deleted message without a gap', () => {
  const bed = new HistoryBed()
  for (const mark of 'abcd') bed.publish('room:1', mark.repeat(200_000))
  const follower = bed.follower()
  const { sink } = follower.client
  sink.blocks = true
  const lines = follower.send('XSUBSCRIBE', 'STREAMS', 'room:1', bed.at(0))
  expect(bed.core.followers.counters.behind).toBe(1)
  bed.publisher.send('XDEL', 'room:1', bed.at(1), bed.at(3))
  sink.blocks = false
  sink.drain()
  sink.writer?.onWritable()
  const seen = [...lines, ...follower.read()].map((line) => line.replace(/ .* /, ' '))
  expect(seen.slice(1)).toEqual(['xmessage 1', 'xmessage 2', 'xmessage 4', 'xposition 4'])
})

test('XSCAN is an error without a history rule', () => {
  expect(new TestCore().connect().send('XSCAN', '0')).toMatch(/^-NOHISTORY /)
})

test('XSCAN examines at most 1,000 channels, and skips evicted and expired ones', () => {
  const bed = new HistoryBed({ 'history-max-memory': '1mb' })
  for (let at = 0; at < 3_000; at++) bed.publish(`room:${at}`, 'a')
  const scan = (from: string) =>
    bed.follower().send('XSCAN', from, 'COUNT', '9999').join().split(' ').slice(0, -1)
  const [cursor = '', ...first] = scan('0')
  const [end, ...rest] = scan(cursor)
  expect(first.length).toBeLessThanOrEqual(1_000)
  const kept = bed.core.history.log
    .tails()
    .flatMap(({ channel, length }) => (length > 0 ? channel : []))
  expect([end, [...first, ...rest].toSorted()]).toEqual(['0', kept.toSorted()])
  bed.core.clock.advance(300_000)
  expect(scan('0')).toEqual(['0'])
})
