import { expect, test } from 'vitest'
import { LostPublishers } from '../../../../../server/fleet/control/membership/lost-publishers.ts'

const LEASE_MS = 10_000

/** @param beatAt For each second, the peer's last renewal in seconds, `stopped`, `unlisted`, or nothing if the upstream is down. */
function lostAfter(beatAt, isPublisher = true, first = 1) {
  const lost = new LostPublishers(LEASE_MS)
  for (let second = first; second < 100; second++) {
    const beat = beatAt(second)
    if (beat === undefined) continue
    const node = {
      record: { id: 'peer', isPublisher },
      leaseLeftMs: (beat - second) * 1000 + LEASE_MS,
    }
    lost.note({
      timeMs: second * 1000,
      nodes: typeof beat === 'number' ? [node] : [],
      stopped: beat === 'stopped' ? ['peer'] : [],
    })
  }
  return lost.lostMs / 1000
}

const diesAt = (last) => (second) => Math.min(second, last)

test.each([
  ['renews its lease', (second) => second, 0],
  ['lets its lease end', diesAt(5), 15],
  ['is replaced by its next run', (second) => (second > 5 ? 'unlisted' : second), 15],
  ['leaves a tombstone', (second) => (second > 5 ? 'stopped' : second), 0],
  [
    'returns soon after an outage',
    (second) => (second <= 5 || second > 33 ? second : second < 30 ? undefined : 5),
    0,
  ],
  [
    'does not return after an outage',
    (second) => (second <= 5 ? second : second < 30 ? undefined : 5),
    40,
  ],
])('a publisher that %s', (_name, beatAt, expected) => {
  expect(lostAfter(beatAt)).toBe(expected)
})

test('a gateway that starts later dates the loss as the others do', () => {
  expect([8, 50].map((first) => lostAfter(diesAt(5), true, first))).toEqual([15, 15])
})

test('a gateway that publishes nothing itself is no loss', () => {
  expect(lostAfter(diesAt(5), false)).toBe(0)
})
