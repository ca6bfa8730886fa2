import { expect, test } from 'vitest'
import { latestOutage } from '../../../server/history/outage.ts'

test.each([
  [[undefined], undefined],
  [[undefined, 9000], 9000],
  [[12_000, 9000], 9000],
  [[1000, 12_000, 9000], 9000],
  [[9000, 13_000], 13_000],
])('gateways whose outages ended at %j agree on %s', (ends, expected) => {
  expect(latestOutage(ends.map((endMs) => endMs && { endMs }))?.endMs).toBe(expected)
})
