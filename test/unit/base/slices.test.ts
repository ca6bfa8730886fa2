import { expect, test } from 'vitest'
import { Slices, Sweep } from '../../../server/base/slices.ts'
import { FakeClock } from '../../support/fake-clock.ts'

test('A slice is over after eight milliseconds, and the next one begins in another turn of the event loop', async () => {
  const clock = new FakeClock()
  const slices = new Slices(clock)
  clock.advance(7)
  expect(slices.isOver).toBe(false)
  clock.advance(1)
  expect(slices.isOver).toBe(true)
  let turns = 0
  setImmediate(() => turns++)
  await slices.next()
  expect([turns, slices.isOver]).toEqual([1, false])
  clock.advance(8)
  expect(slices.isOver).toBe(true)
})

test('A sweep that takes no time is over within the call', () => {
  const seen: (number | 'done')[] = []
  new Sweep(new FakeClock()).run(
    [1, 2],
    (item) => seen.push(item),
    () => seen.push('done'),
  )
  expect(seen).toEqual([1, 2, 'done'])
})

test('A long sweep goes on in later turns, skips what was deleted, and does not overlap with the next', async () => {
  const clock = new FakeClock()
  const sweep = new Sweep(clock)
  const items = new Set(Array.from({ length: 100 }, (_, at) => at))
  const seen: number[] = []
  const visit = (item: number): void => {
    seen.push(item)
    clock.advance(1)
  }
  const done = new Promise<void>((resolve) => sweep.run(items, visit, resolve))
  sweep.run(items, visit)
  expect(seen).toHaveLength(32)
  items.delete(50)
  await done
  expect(seen).toEqual([...items])
  sweep.run([-1], visit)
  expect(seen.at(-1)).toBe(-1)
})
