import { expect, test } from 'vitest'
import { CLOSES } from '../../../server/access/client/close.ts'
import { HistoryBed } from '../../support/core/history-bed.ts'
import { command } from '../../support/core/test-core.ts'
import { tokenFor } from '../../support/token/tokens.ts'

const RULE = ['room:*', 'count', '1000', 'bytes', '16mb', 'sender', 'yes']

async function page(bed: HistoryBed, grants: object = { channels: ['room:*'] }) {
  const follower = bed.follower({ transport: 'websocket', token: tokenFor(grants) })
  await follower.client.settled()
  follower.read()
  return follower
}

test('a slow follower holds only a position, and gets everything once it reads', async () => {
  const bed = new HistoryBed({
    history: [RULE],
    'client-output-buffer-limit': 'websocket 1mb 256kb 10',
  })
  const follower = await page(bed)
  const { sink, client } = follower.client
  follower.send('XSUBSCRIBE', 'STREAMS', 'room:1', 'room:2', '$', '$')
  sink.blocks = true
  for (let i = 0; i < 500; i++) bed.publish(`room:${1 + (i % 2)}`, 'x'.repeat(10_000))
  expect(client.output.heldBytes).toBeLessThan(100_000)
  expect(bed.core.followers.counters.behind).toBe(1)
  sink.blocks = false
  sink.drain()
  sink.writer?.onWritable()
  const numbers = follower.read().map((line) => Number(line.split(' ').at(-1)))
  expect(numbers).toEqual([...Array.from({ length: 500 }, (_, at) => at + 1), 500])
})

test('a follower is sent a message that is larger than its output limit', () => {
  const bed = new HistoryBed({ history: [RULE], 'client-output-buffer-limit': 'pubsub 1mb 0 0' })
  const follower = bed.follower()
  follower.send('XSUBSCRIBE', 'STREAMS', 'room:1', '$')
  for (let i = 0; i < 2; i++) bed.publish('room:1', 'x'.repeat(2_000_000))
  expect(follower.read().filter((line) => line.length > 2_000_000)).toHaveLength(2)
  expect(follower.client.client.closed).toBe(false)
})

test('a revocation drops the queued replay of its channel, and moves the position behind its notice', async () => {
  const bed = new HistoryBed({ history: [RULE], 'ws-revocation': 'unsubscribe' })
  for (const channel of ['room:1', 'room:2', 'room:1']) bed.publish(channel, 'a')
  const follower = await page(bed)
  const { sink } = follower.client
  sink.blocks = true
  follower.send('PING')
  follower.send('XSUBSCRIBE', 'STREAMS', 'room:1', 'room:2', '0', '0')
  await bed.publisher.sendAndWait('TOKEN', 'REVOKE', 'CHANNEL', 'room:1', 'PERSIST')
  sink.blocks = false
  sink.writer?.onWritable()
  expect(follower.read().slice(4)).toEqual([
    'xmessage room:2 a 2',
    'xunsubscribe room:1 1',
    'token revoked room:1 channel revoked',
    // It marks the end of the other channel's replay.
    'xposition 3',
  ])
})

test('a drain sends the position before the close', async () => {
  const bed = new HistoryBed()
  const follower = await page(bed)
  follower.send('XSUBSCRIBE', 'STREAMS', 'room:1', '$')
  bed.publish('room:2', 'a')
  follower.client.client.close(CLOSES.draining)
  expect(follower.read()).toEqual(['xposition 1'])
  expect(bed.core.followers.channelCount).toBe(0)
})

test('only a token session under `sender yes` has a sender, and it cannot choose one', async () => {
  const bed = new HistoryBed({ history: [['room:plain'], RULE] })
  const session = await page(bed)
  const follower = bed.follower()
  follower.send('XSUBSCRIBE', 'STREAMS', 'room:1', 'room:plain', '$', '$')
  session.send('CLIENT', 'SETNAME', 'jwt:7')
  session.send('PUBLISH', 'room:1', 'a')
  session.send('PUBLISH', 'room:plain', 'b')
  bed.publisher.send('CLIENT', 'SETNAME', 'jwt:42')
  bed.publish('room:1', 'c')
  for (const words of [['MULTI'], ['PUBLISH', 'room:1', 'd'], ['EXEC']]) session.send(...words)
  expect(follower.read()).toEqual([
    'xmessage room:1 a 1 jwt:42',
    'xmessage room:plain b 2',
    'xmessage room:1 c 3',
    'xmessage room:1 d 4 jwt:42',
  ])
})

test('a token reads the history of its channels, and can never erase it', async () => {
  const bed = new HistoryBed({ user: [['role:all', 'off', 'allchannels', '+@all']] })
  bed.publish('room:1', 'a')
  const reader = await page(bed, { subscribe: ['room:1'], publish: ['room:2'] })
  expect(reader.send('XRANGE', 'room:1', '-', '+')).toEqual(['1 payload a'])
  expect(reader.send('XRANGE', 'room:2', '-', '+')[0]).toMatch(/^NOPERM/)
  const admin = await page(bed, { roles: ['all'] })
  expect(admin.send('XTRIM', 'room:1', 'MAXLEN', '0')[0]).toMatch(/^NOPERM/)
})

test('falling behind on one channel ends the open share of another', () => {
  const bed = new HistoryBed({ history: [RULE] })
  const [follower, other] = [bed.follower(), bed.follower()]
  for (const one of [follower, other])
    one.send('XSUBSCRIBE', 'STREAMS', 'room:1', 'room:2', '$', '$')
  follower.client.sink.blocks = true
  bed.publish('room:2', 'x'.repeat(65_000))
  bed.publisher.write(command('PUBLISH', 'room:1', 'x'.repeat(1_000)))
  bed.publisher.write(command('PUBLISH', 'room:2', 'a'))
  bed.publish('room:1', 'b')
  expect(bed.core.followers.counters.behind).toBe(1)
  follower.client.sink.blocks = false
  follower.client.sink.writer?.onWritable()
  expect(follower.read().map((line) => line.split(' ').at(-1))).toEqual(['1', '2', '3', '4', '4'])
})

test('a follower that falls behind keeps WITHTIME, and REPLACE restarts only its own channel', async () => {
  const bed = new HistoryBed({ history: [RULE] })
  const follower = await page(bed)
  const { sink } = follower.client
  follower.send('XSUBSCRIBE', 'WITHTIME', 'STREAMS', 'room:1', 'room:2', '$', '$')
  sink.blocks = true
  for (let i = 0; i < 100; i++) bed.publish(`room:${1 + (i % 2)}`, 'x'.repeat(10_000))
  expect(bed.core.followers.counters.behind).toBe(1)
  const lines = follower.send('XSUBSCRIBE', 'REPLACE', 'STREAMS', 'room:2', bed.at(96))
  sink.blocks = false
  sink.drain()
  sink.writer?.onWritable()
  lines.push(...follower.read())
  const ends = (from: readonly string[], channel: string): string[] =>
    from.flatMap((line) =>
      line.startsWith(`xmessage ${channel}`) ? (line.split('xx ')[1] ?? '') : [],
    )
  const timeMs = bed.core.clock.wallMs()
  expect(ends(lines, 'room:1')).toEqual(
    Array.from({ length: 50 }, (_, at) => `${2 * at + 1} ${timeMs}`),
  )
  expect(ends(lines.slice(lines.indexOf('xsubscribe room:2 2')), 'room:2')).toEqual(['98', '100'])
  expect([lines.at(-1), bed.core.followers.counters.behind]).toEqual(['xposition 100', 0])
})

test('REPLACE works at the subscription limit, and is no join, leave or second follower', async () => {
  const bed = new HistoryBed({
    presence: 'room:*',
    'presence-grace': '0',
    'notify-events': 'members',
    'ws-max-subscriptions': '1',
  })
  const events = bed.follower()
  events.send('PSUBSCRIBE', '__respcast__:*')
  const follower = await page(bed)
  for (let round = 0; round < 3; round++) {
    expect(follower.send('XSUBSCRIBE', 'REPLACE', 'STREAMS', 'room:1', '$')).toEqual([
      'xsubscribe room:1 1',
      'xposition 0',
    ])
    bed.core.clock.advance(1_000)
  }
  expect(events.read().map((line) => line.split(' ')[2])).toEqual(['__respcast__:join:room:1'])
  expect(bed.publish('room:1', 'a')).toBe(':1\r\n')
  expect(follower.send('XUNSUBSCRIBE')).toEqual(['xmessage room:1 a 1', 'xunsubscribe room:1 0'])
  expect(bed.core.followers.channelCount).toBe(0)
})
