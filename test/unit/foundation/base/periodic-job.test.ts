import { expect, test, vi } from 'vitest'
import { PeriodicJob } from '../../../../server/foundation/base/periodic-job.ts'
import { FakeClock } from '../../../support/core/fake-clock.ts'

test('A periodic job asks for each delay, and pauses without one until it is scheduled', () => {
  const clock = new FakeClock()
  const delays = [10, 30, undefined, 5, 5]
  const ranAtMs: number[] = []
  const job = new PeriodicJob(
    clock,
    () => ranAtMs.push(clock.monotonicMs()),
    () => delays.shift(),
  )
  job.schedule()
  job.schedule()
  clock.advance(100)
  job.schedule()
  clock.advance(5)
  job.cancel()
  clock.advance(100)
  expect(ranAtMs).toEqual([10, 40, 105])
})

test('A periodic job runs again after it throws', () => {
  const clock = new FakeClock()
  const run = vi.fn<() => void>().mockImplementationOnce(() => {
    throw new Error('bug')
  })
  new PeriodicJob(clock, run, () => 10).schedule()
  expect(() => clock.advance(10)).toThrow('bug')
  clock.advance(10)
  expect(run).toHaveBeenCalledTimes(2)
})
