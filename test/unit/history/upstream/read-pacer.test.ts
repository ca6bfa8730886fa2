import { expect, test } from 'vitest'
import { ReadPacer } from '../../../../server/history/upstream/read-pacer.ts'
import { FakeClock } from '../../../support/core/fake-clock.ts'

/** The message sizes of a small read, a backlog, and a backlog of empty messages. */
const READS = { s: [200, 0, 200], B: [40_000, 40_000], E: Array(2_000).fill(0) }

test.each([
  ['grows to its limit', 'sssss', [1, 2, 3, 4, 4]],
  ['ends under a backlog', 'ssssBBBB', [1, 2, 3, 4, 2, 1, 0, 0]],
  ['ends under many empty messages', 'sE', [1, 0]],
  ['returns after a backlog', 'BBss', [0, 0, 1, 2]],
])('the pause %s', (_name, reads, expected) => {
  const clock = new FakeClock()
  const due = []
  let isPaused = false
  const link = { pause: () => (isPaused = true), resume: () => (isPaused = false) }
  const atEndOfTurn = (callback) => due.push(callback)
  const pacer = new ReadPacer({ clock, link, atEndOfTurn, maxPauseMs: () => 4 })
  const pauses = Array.from(reads, (read) => {
    for (const size of READS[read]) pacer.noteMessage(size)
    for (const callback of due.splice(0)) callback()
    return [0, 1, 1, 1, 1, 1].findIndex((ms) => (clock.advance(ms), !isPaused))
  })
  expect(pauses).toEqual(expected)
})
