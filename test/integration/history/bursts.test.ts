import { expect, test } from 'vitest'
import { backendOf } from '../../../server/net/api/methods.ts'
import { CLOSES } from '../../../server/access/client/close.ts'
import { HistoryBed } from '../../support/core/history-bed.ts'

const MB = 1_048_576

function start() {
  const bed = new HistoryBed({ 'client-output-buffer-limit': 'websocket 1mb 256kb 10' })
  function stalled(channel = 'room:1', ...options: string[]) {
    const follower = bed.follower({ transport: 'websocket' })
    const { client, sink } = follower.client
    follower.client.becomeDefault()
    follower.send('XSUBSCRIBE', ...options, 'STREAMS', channel, '$')
    sink.blocks = true
    const resume = () => {
      sink.blocks = false
      sink.drain()
      client.output.onWritable()
      const kinds = follower.read().map((line) => line.split(' ', 1)[0])
      sink.blocks = true
      return kinds
    }
    return { client, resume }
  }
  function publish(count: number, bytes: number, channel = 'room:1', pauseMs?: number) {
    for (let i = 0; i < count; i++) {
      void bed.core.publish('channel', Buffer.from(channel), Buffer.alloc(bytes, 'x'))
      if (pauseMs === undefined) continue
      bed.core.turn.end()
      bed.core.clock.advance(pauseMs)
    }
    bed.core.turn.end()
  }
  return { core: bed.core, stalled, publish }
}

test.each([
  [700, 1_200, undefined],
  [700, 1_200, 1],
  [40, 30_000, undefined],
])('%i messages of %i bytes, with pauses of %s ms, arrive each time', (count, bytes, pauseMs) => {
  const { core, stalled, publish } = start()
  const { resume } = stalled()
  for (let round = 0; round < 2; round++) {
    publish(count, bytes, 'room:1', pauseMs)
    expect(resume()).toEqual(Array(count).fill('xmessage'))
    core.clock.advance(3_000)
  }
})

test.each([
  ['too large', [], 0, 8 * MB],
  ['too long', [], 500, MB / 2],
  ['for a LATEST follower', ['LATEST'], 0, MB / 2],
])('a burst that is %s puts the follower behind', (_, options, pauseMs, mostBytes) => {
  const { core, stalled, publish } = start()
  const { client } = stalled('room:1', ...options)
  publish(150, 60_000, 'room:1', pauseMs)
  expect(client.output.heldBytes).toBeLessThanOrEqual(mostBytes)
  expect([client.closed, core.followers.counters.behind]).toEqual([false, 1])
})

test('all bursts have one budget, which counts shared messages once and outlives no client', () => {
  const { core, stalled, publish } = start()
  const { counters } = core.followers
  for (let i = 0; i < 10; i++) stalled()
  const burstIn = (room: number) => {
    stalled(`room:${room}`)
    publish(8, 1_000_000, `room:${room}`)
    return counters.behind
  }
  expect([1, 2, 3, 4, 5, 6, 7, 8, 9, 10].map(burstIn)).toEqual([0, 0, 0, 0, 0, 0, 0, 0, 0, 1])
  for (const client of core.clients.all()) client.close(CLOSES.killed)
  expect(burstIn(11)).toBe(0)
})

test("the application's publishBatch is a burst too, but a client's messages are not", async () => {
  const { core, stalled } = start()
  const [own, other] = [stalled('room:1'), stalled('room:2')]
  const payload = 'x'.repeat(30_000)
  const publisher = core.connect()
  for (let i = 0; i < 40; i++) publisher.send('PUBLISH', 'room:2', payload)
  await backendOf(core, core.log).publishBatch(
    Array.from({ length: 40 }, () => ({ channel: 'room:1', payload })),
  )
  expect(own.resume()).toEqual(Array(40).fill('xmessage'))
  expect(other.resume()).toContain('xgap')
})
