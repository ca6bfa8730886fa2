import { expect, test } from 'vitest'
import { isNewer, nextVersion, seedUuid } from '../../../../server/fleet/control/register.ts'

const NOW_MS = 1_700_000_000_000

test('a version is the time of its change, and grows even if the clock went back', () => {
  expect(nextVersion(undefined, NOW_MS)).toBe(NOW_MS)
  expect(nextVersion({ version: 3, uuid: '' }, NOW_MS)).toBe(NOW_MS)
  expect(nextVersion({ version: NOW_MS + 5, uuid: '' }, NOW_MS)).toBe(NOW_MS + 6)
})

test('the older of two seeds wins', () => {
  const older = { version: 1, uuid: seedUuid(NOW_MS, '000000') }
  const later = { version: 1, uuid: seedUuid(NOW_MS + 1_000, 'ffffffff') }
  expect(later.uuid).toMatch(/^[0-9a-f]{16}$/)
  expect(isNewer(older, later)).toBe(true)
})
