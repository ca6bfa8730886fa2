import { expect, test } from 'vitest'
import { prefixOf } from '../../../server/history/shares.ts'
import { HistoryBed } from '../../support/core/history-bed.ts'
import { tokenFor } from '../../support/token/tokens.ts'

test.each([
  ['room:', 'room:7', undefined],
  ['room:', 'room:7:chat:1', 'room:7:'],
  ['', 'user:ann:7', 'user:ann:'],
  ['app:user:', 'app:user:ann:7', 'app:user:ann:'],
  ['__respcast__:', '__respcast__:join:room:7', undefined],
  ['__respcast__:', '__respcast__:join:user:ann:7', 'user:ann:'],
  ['__respcast__:join:user:', '__respcast__:join:user:ann:7', 'user:ann:'],
])('under %s*, the prefix of %s is %s', (head, channel, prefix) => {
  expect(prefixOf(channel, head.length)).toBe(prefix)
})

test("a token that joins many rooms evicts neither other rooms nor those rooms' events", async () => {
  const bed = new HistoryBed({
    history: [['room:*'], ['__respcast__:*']],
    presence: [['*']],
    'notify-events': 'members occupancy',
    'history-max-memory': '200000',
  })
  const join = async (sub: string, pattern: string, count: number): Promise<string[]> => {
    const token = tokenFor({ subscribe: [`${pattern}*`] }, { sub })
    const page = bed.follower({ transport: 'websocket', token })
    await page.client.settled()
    const rooms = Array.from({ length: count }, (_, at) => `${pattern}${at}`)
    for (const room of rooms) page.send('SUBSCRIBE', room)
    return rooms
  }
  const rooms = await join('ann', 'room:', 40)
  for (const room of rooms) bed.publish(room, 'a')
  await join('eve', 'user:eve:', 1_500)
  const reader = bed.follower()
  const channels = rooms.flatMap((room) => [room, `__respcast__:join:${room}`])
  const kept = channels.filter((channel) => reader.send('XRANGE', channel, '-', '+')[0] !== '')
  expect(kept).toEqual(channels)
  expect(bed.core.history.log.evictions).toBeGreaterThan(2_000)
  expect(bed.core.history.log.memoryBytes).toBeLessThanOrEqual(200_000)
})
