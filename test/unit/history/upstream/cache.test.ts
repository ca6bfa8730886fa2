import { expect, test, vi } from 'vitest'
import { Scheduler } from '../../../../server/foundation/base/scheduler.ts'
import type { RangeQuery } from '../../../../server/history/range.ts'
import { UNAVAILABLE, type Extent } from '../../../../server/history/store.ts'
import { HistoryCache } from '../../../../server/history/upstream/cache.ts'
import { historyNames } from '../../../../server/history/upstream/names.ts'
import { Policy } from '../../../../server/history/upstream/policy.ts'
import type { Registry } from '../../../../server/core/pubsub/registry.ts'
import type { RespValue } from '../../../../shared/protocol/resp/types.ts'
import { FakeClock } from '../../../support/core/fake-clock.ts'
import { settingsOf } from '../../../support/core/settings.ts'

/** A command that waits for a channel whose read has been sent. */
function waiting(extent?: Extent) {
  const clock = new FakeClock()
  const config = settingsOf({ history: [['room:*']] })
  const turns: (() => void)[] = []
  const reads: ((reply: RespValue) => void)[] = []
  const cache = new HistoryCache({
    ...{ clock, config, names: historyNames('default'), policy: () => Policy.of(config) },
    link: {
      run: (_script, _args, done) => void reads.push(done),
      subscribe() {},
      unsubscribe() {},
    },
    registry: { listen() {}, countOf: () => 0 } as unknown as Registry,
    scheduler: new Scheduler(clock, (turn) => turns.push(turn)),
  })
  const runTurns = () => {
    while (turns.length > 0) turns.shift()?.()
  }
  const head = { epoch: 1, number: 9 }
  const done = vi.fn<(failure: string | undefined) => void>()
  cache.setOpen(true)
  cache.see(head)
  cache.want({ channels: ['room:1'], ...(extent && { extents: [extent] }), upTo: head }, done)
  runTurns()
  /** Answers the oldest read with the messages of these numbers. */
  const answer = (numbers: number[] = [], { older = 0, newer = 0, isLast = true } = {}) => {
    const entries = numbers.map((number) => Buffer.from(`1 ${number} 0 0 text`))
    reads.shift()?.([1, 9, 0, [0, older, Number(isLast), entries, 1, newer]])
  }
  return { cache, clock, done, runTurns, answer }
}

test('fails a command if the upstream does not answer in time', () => {
  const { clock, done } = waiting()
  clock.advance(5_000)
  expect(done.mock.calls).toEqual([[UNAVAILABLE]])
})

test('serves a command whose channel is loaded, however long it waits for its turn', () => {
  const { clock, done, runTurns, answer } = waiting()
  answer()
  clock.advance(5_000)
  runTurns()
  expect(done.mock.calls).toEqual([[undefined]])
  expect(clock.pendingTimers).toBe(0)
})

test.each([
  ['XDEL between two pages', 'deleted 1', false, [2, 3]],
  ['XDEL after the last page', 'deleted 1', true, [2, 3]],
  ['XTRIM after the last page', '', true, []],
])('reads a range again after an %s', (_when, notice, isLast, left) => {
  const query: RangeQuery = {
    ...{ start: { number: 1 }, end: { number: 3 } },
    ...{ count: 9, isReversed: false, maxMessageBytes: Infinity },
  }
  const { cache, done, runTurns, answer } = waiting(query)
  answer(isLast ? [1, 2, 3] : [1, 2], { newer: isLast ? 4 : 3, isLast })
  if (!isLast) runTurns()
  cache.message('room:1', Buffer.from(notice))
  if (!isLast) answer([3], { older: 2, newer: 4 })
  runTurns()
  expect(done).not.toHaveBeenCalled()
  answer(left, { newer: 4 })
  runTurns()
  expect(done.mock.calls).toEqual([[undefined]])
  expect(query.fetched?.map(({ number }) => number)).toEqual(left)
})

test('loads the previous message for a LATEST follower that is behind a deleted one', () => {
  const extent = { start: { epoch: 1, number: 0 }, isLatest: true }
  const { cache, runTurns, answer } = waiting(extent)
  answer([9], { older: 8 })
  runTurns()
  cache.listener = {
    ...{
      recorded: () => 0,
      skipped() {},
      removed() {},
      interrupted() {},
      paused() {},
      resumed() {},
    },
    unsent: () => [extent],
  }
  cache.message('room:1', Buffer.from('deleted 9'))
  runTurns()
  expect(cache.isAvailable).toBe(false)
  answer([8], { older: 7 })
  expect(cache.isAvailable).toBe(true)
  expect(cache.log.tails()).toMatchObject([{ floor: 7, newest: { number: 8 } }])
})
