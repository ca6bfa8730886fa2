import { expect, test } from 'vitest'
import { findCapacity } from '../../../bench/latency/capacity.ts'

function search(p99Of: (rate: number) => number, acceptedRate = Infinity): number {
  const steps = findCapacity(1_000)
  let step = steps.next()
  while (step.done !== true) {
    const rate = step.value
    step = steps.next({
      p99Ms: p99Of(rate),
      planned: rate,
      published: Math.min(rate, acceptedRate),
    })
  }
  return step.value
}

test.each([300, 1_000, 7_777, 123_456])('finds a capacity of %i within 6 %', (capacity) => {
  const found = search((rate) => (rate <= capacity ? 1 : 50))
  expect(found).toBeLessThanOrEqual(capacity)
  expect(found * 1.06).toBeGreaterThan(capacity)
})

test('repeats a trial that one pause has spoiled', () => {
  let trials = 0
  expect(search((rate) => (trials++ === 1 || rate > 8_000 ? 50 : 1))).toBe(8_000)
})

test('does not count a rate that the publisher could not send', () => {
  expect(search(() => 1, 4_000)).toBe(4_000)
})

test('ends for a server that is always too slow', () => {
  expect(search(() => 500)).toBe(0)
})
