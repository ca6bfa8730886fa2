// A short form of `npm run bench -- access`.
import { expect, test } from 'vitest'
import { withBed } from '../../../bench/access/bed.ts'
import {
  healthyService,
  hungTenant,
  recheckAll,
  slowDatabase,
} from '../../../bench/access/scenarios.ts'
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

test.each([
  ['beside a tenant that hangs', hungTenant, 'seconds until the later pages are live'],
  ['at once', healthyService, 'seconds until all are live'],
])('pages open %s', async (_how, run, label) => {
  const options = { pages: 20, delaySeconds: 0.05, patienceSeconds: 70 }
  expect((await withBed(ROOT, 0, (bed) => run(bed, options)))[label]).toBeTypeOf('number')
})
