// A short form of `npm run chaos -- busy-day`.
import { expect, test } from 'vitest'
import { runDay, type Sample } from '../../../chaos/busy-day/day.ts'
import { workingFolder } from '../../../support/application/attached.ts'
import { RUNS_ALL_VARIANTS } from '../../../support/variants.ts'

test('at 50 changes a second, no call fails, no revoked token works, and the records stay level', async () => {
  workingFolder()
  const samples: Sample[] = []
  const plan = {
    seed: 1,
    seconds: RUNS_ALL_VARIANTS ? 480 : 240,
    perSecond: 50,
    users: 20_000,
    lifetimeSeconds: 60,
  }
  const outcome = await runDay(plan, (sample) => samples.push(sample))
  expect(outcome).toEqual({
    calls: plan.seconds * plan.perSecond,
    replays: expect.any(Number),
    violations: [],
  })
  expect(outcome.replays).toBeGreaterThan(2 * plan.seconds)
  const [, second, ...later] = samples.map(({ records }) => records)
  expect(Math.max(...later)).toBeLessThan(1.1 * second!)
})
