import { describe, expect, test } from 'vitest'
import { Metrics } from '../../../../server/commands/metrics/metrics.ts'
import { WINDOW_MS } from '../../../../server/commands/stats/activity.ts'
import { HistoryBed, type LineClient } from '../../../support/core/history-bed.ts'

/** `room:1` has a subscriber and two followers, and `room:2` only a follower. */
function rooms(): {
  bed: HistoryBed
  admin: LineClient
  plain: LineClient
  all: LineClient
  latest: LineClient
} {
  const bed = new HistoryBed()
  const [plain, all, latest] = [bed.follower(), bed.follower(), bed.follower()]
  plain.send('SUBSCRIBE', 'room:1')
  all.send('XSUBSCRIBE', 'STREAMS', 'room:1', 'room:2', '$', '$')
  latest.send('XSUBSCRIBE', 'LATEST', 'STREAMS', 'room:1', '$')
  return { bed, admin: bed.follower({ protocol: 2 }), plain, all, latest }
}

describe('followers', () => {
  test('count as subscribers in PUBSUB, but not of shard channels', () => {
    const { admin } = rooms()
    expect(admin.send('PUBSUB', 'NUMSUB', 'room:1', 'room:2')).toEqual(['room:1 3 room:2 1'])
    expect(admin.send('PUBSUB', 'CHANNELS')).toEqual(['room:1 room:2'])
    expect(admin.send('PUBSUB', 'CHANNELS', '*2')).toEqual(['room:2'])
    expect(admin.send('PUBSUB', 'SHARDNUMSUB', 'room:1')).toEqual(['room:1 0'])
    expect(admin.send('PUBSUB', 'SHARDCHANNELS')).toEqual([''])
  })

  test('and their channels are each counted once as they come and go', () => {
    const { bed, plain, all, latest } = rooms()
    const { listing } = bed.core.registry
    const counts = (): number[] => [listing.channelCount('channel'), listing.followerCount]
    expect(counts()).toEqual([2, 2])
    plain.send('UNSUBSCRIBE')
    expect(counts()).toEqual([2, 2])
    plain.send('SUBSCRIBE', 'room:2')
    latest.send('XUNSUBSCRIBE')
    expect(counts()).toEqual([2, 1])
    all.send('QUIT')
    expect(counts()).toEqual([1, 0])
    plain.send('UNSUBSCRIBE')
    expect(counts()).toEqual([0, 0])
  })

  test('alone have a field in CLIENT INFO and a list in RESPCAST SUBSCRIPTIONS', () => {
    const { admin, plain, all } = rooms()
    const held = (client: LineClient): string[] =>
      admin.send('RESPCAST', 'SUBSCRIPTIONS', client.send('CLIENT', 'ID').join())
    expect(all.client.send('CLIENT', 'INFO')).toContain(' io-thread=0 xsub=2\n')
    expect(plain.client.send('CLIENT', 'INFO')).toContain(' io-thread=0\n')
    expect(held(all)).toEqual([
      'channels patterns shardchannels followed room:1 default room:2 default',
    ])
    expect(held(plain)).toEqual(['channels room:1 default patterns shardchannels'])
  })

  test('add deliveries to RESPCAST CHANNEL and TOP, but no messages', () => {
    const { bed, admin } = rooms()
    admin.send('RESPCAST', 'TOP')
    for (const channel of ['room:1', 'room:1', 'room:2']) bed.publish(channel, 'hello')
    bed.core.clock.advance(WINDOW_MS)
    expect(admin.send('RESPCAST', 'CHANNEL', 'room:1')[0]).toContain(
      'messages 2 deliveries 6 bytes 10 subscribers 3 user-count 1',
    )
    expect(admin.send('RESPCAST', 'TOP')[0]).toContain(
      'name room:1 messages 2 deliveries 6 bytes 10 kind channel name room:2 messages 1 deliveries 1 bytes 5',
    )
  })

  test('and the history are reported by INFO and the metrics', async () => {
    const { bed, admin } = rooms()
    for (const channel of ['room:1', 'room:1', 'room:3']) bed.publish(channel, 'hello')
    bed.follower().send('XSUBSCRIBE', 'STREAMS', 'room:1', 'room:2', '0', '1-1')
    const { head, log } = bed.core.history
    const values = {
      rules: 1,
      epoch: head.epoch,
      position: 3,
      channels: 2,
      messages: 3,
      memory: log.memoryBytes,
      max_memory: 134_217_728,
      evictions: 0,
      recorded_messages: 3,
      followers: 3,
      followers_behind: 0,
      blocked_reads: 0,
      replayed_messages: 2,
      gaps: 1,
    }
    const fields = Object.entries(values).map(([name, value]) => `history_${name}:${value}\r\n`)
    expect(admin.send('INFO', 'history')).toEqual([`# History\r\n${fields.join('')}`])
    expect(admin.send('INFO')[0]).toMatch(/\npubsub_channels:2\r.*# History/s)

    const lines = (await new Metrics(bed.core).scrape()).split('\n')
    const history = lines.filter((line) => line.startsWith('respcast_history_'))
    expect(history.map((line) => line.replace(/(_bytes|_total) /, ' '))).toEqual(
      Object.entries(values).map(([name, value]) => `respcast_history_${name} ${value}`),
    )
    expect(lines).toContain('respcast_channels 2')
    expect(lines).toContain('respcast_subscriptions{space="follow"} 5')
    expect(lines).toContain('respcast_client_subscriptions_largest{transport="tcp"} 2')
  })
})

test('INFO has a history section only on request if there is no rule', () => {
  const { publisher } = new HistoryBed({ history: [] })
  expect(publisher.send('INFO', 'all')).not.toContain('# History')
  expect(publisher.send('INFO', 'history')).toContain('history_rules:0')
})
