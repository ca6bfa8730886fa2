import { expect, test } from 'vitest'
import { RealFleet } from '../../support/real-fleet.ts'

const FEATURES = { directives: { history: [['room:*']], presence: [['room:*']] } }

test('a clean shutdown logs no warning', async () => {
  const gateway = await (await RealFleet.start()).add('a', FEATURES)
  const before = gateway.warnings(/./)
  await gateway.stop()
  expect(gateway.warnings(/./)).toEqual(before)
})
