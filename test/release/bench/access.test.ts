// A short form of `npm run bench -- access`.
import { expect, test } from 'vitest'
import { withBed } from '../../bench/access/bed.ts'
import { recheckAll, slowDatabase } from '../../bench/access/scenarios.ts'
import { ROOT } from '../../support/process.ts'

test('pages keep their channels while queries outlast the timeout, and get the others afterwards', async () => {
  const timing = { slowSeconds: 7, delaySeconds: 6, navigateSeconds: 1, patienceSeconds: 70 }
  const report = await withBed(ROOT, 20, (bed) => slowDatabase(bed, timing))
  expect(report).toMatchObject({
    'live subscriptions that stopped': 0,
    'seconds until all are live': expect.any(Number),
  })
  expect(report['subscriptions waiting at the recovery']).toBeGreaterThan(0)
  expect(report['peak queued queries']).toBeLessThanOrEqual(100)
})

test('a recheck of all users decides every channel again', async () => {
  const timing = { delaySeconds: 0.05, watchSeconds: 1, patienceSeconds: 70 }
  const report = await withBed(ROOT, 4, (bed) => recheckAll(bed, timing))
  expect(report['subscriptions waiting at the end']).toBe(0)
  expect(report['queries until then']).toBeGreaterThanOrEqual(4 * 9)
})
