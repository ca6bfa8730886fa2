import { expect, test } from 'vitest'
import { Floors } from '../../../server/history/floors.ts'
import { Dice } from '../../support/model/dice.ts'
import { HistoryBed } from '../../support/core/history-bed.ts'

/** Long names fill the floors with few channels. */
const job = (at) => `job:${at}`.padEnd(1_000, '.')

function bedOf(directives = {}) {
  const history = [
    ['job:*', 'age', '5', 'bytes', '1kb'],
    ['cursor:*', 'count', '0', 'age', '5'],
  ]
  const bed = new HistoryBed({ history, ...directives })
  const pass = () => {
    bed.core.clock.advance(7_000)
    bed.publisher.send('PING')
  }
  const hasGap = (channel, number) =>
    bed.follower().send('XREAD', 'STREAMS', channel, bed.at(number)).join().startsWith('GAP')
  return { bed, pass, hasGap, log: bed.core.history.log }
}

test('a floor is never too low, and the entries stay bounded', () => {
  const floors = new Floors(() => false)
  const [dice, exact] = [new Dice(1), new Map()]
  for (let number = 1; number < 20_000; number++) {
    const channel = job(dice.below(5_000))
    expect(floors.of(channel)).toBeGreaterThanOrEqual(exact.get(channel) ?? 0)
    if (dice.oneIn(3)) floors.read(channel)
    else floors.removed(channel, exact.set(channel, number).get(channel))
  }
  expect(floors.entries().length).toBeLessThan(2_100)
})

test.each([
  ['expired', 'job:1', 'a', [], true],
  ['was too large', 'job:1', 'a'.repeat(2_000), [], true],
  ['was never kept', 'cursor:1', 'a', [], true],
  ['was trimmed', 'job:1', 'a', ['XTRIM', 'job:1', 'MAXLEN', '0'], true],
  ['was deleted', 'job:1', 'a', ['XDEL', 'job:1'], false],
])('a channel whose message %s releases its memory', (_how, channel, payload, command, isGap) => {
  const { bed, pass, hasGap, log } = bedOf()
  bed.publish(channel, payload)
  if (command.length > 0) bed.publisher.send(...command, ...(isGap ? [] : [bed.at(1)]))
  bed.publish(`${channel}0`, 'later')
  pass()
  expect(log).toMatchObject({ channelCount: 0, memoryBytes: 0, evictions: 0 })
  expect([hasGap(channel, 0), hasGap(channel, 1), hasGap('job:new', 0)]).toEqual([
    isGap,
    false,
    false,
  ])
})

test.each([
  ['expires', {}],
  ['is evicted', { 'history-max-memory': '100kb' }],
])('a flood of channels that %s is no gap for a reader that missed nothing', (_how, directives) => {
  const { bed, pass, hasGap, log } = bedOf(directives)
  bed.publish('job:done', 'a')
  for (const channel of ['job:done', 'job:quiet', 'job:missed']) hasGap(channel, 1)
  bed.publish('job:missed', 'a')
  for (let at = 0; at < 1_500; at++) bed.publish(job(at), 'a')
  pass()
  expect(log.floorOf(bed.core.history.rules.all[0])).toBeGreaterThan(2)
  bed.publish('job:done', 'again')
  const channels = ['job:done', 'job:quiet', 'cursor:1', 'job:missed', job(0)]
  expect(channels.map((channel) => hasGap(channel, 1))).toEqual([false, false, false, true, true])
})

test('a blocked XREAD gets no gap, however many other channels are read and expire', () => {
  const { bed, pass, hasGap } = bedOf()
  const worker = bed.follower()
  worker.send('XREAD', 'BLOCK', '0', 'STREAMS', 'job:queue', bed.at(0))
  for (let at = 0; at < 2_000; at++) {
    bed.publish(job(at), 'a')
    hasGap(job(at), 0)
    if (at % 100 === 0) pass()
  }
  expect(hasGap('job:other', 0)).toBe(true)
  bed.publish('job:queue', 'work')
  expect(worker.read().join()).toContain('payload work')
})
