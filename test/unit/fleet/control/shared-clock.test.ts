import { expect, test, vi } from 'vitest'
import { SharedClock } from '../../../../server/fleet/control/shared-clock.ts'
import { FakeClock } from '../../../support/core/fake-clock.ts'

/** A heartbeat that the upstream answers at once, and whose reply takes `delayMs`. */
function beat(local: FakeClock, shared: SharedClock, timeMs: number, delayMs = 0) {
  const sentMs = local.monotonicMs()
  local.advance(delayMs)
  shared.observe(timeMs, sentMs, local.monotonicMs())
}

test('a standalone server uses its own clock', () => {
  const local = new FakeClock()
  const shared = new SharedClock(local, false)
  local.stepWall(5_000)
  expect([shared.isSet, shared.wallMs(), shared.skewMs]).toEqual([true, local.wallMs(), undefined])
})

test('a gateway follows the upstream from the first heartbeat, whatever its own clock does', () => {
  const local = new FakeClock()
  const shared = new SharedClock(local, true)
  const onSet = vi.fn<() => void>()
  shared.onSet(onSet)
  expect(shared.isSet).toBe(false)
  const upstreamMs = local.wallMs() + 120_000
  beat(local, shared, upstreamMs)
  beat(local, shared, upstreamMs)
  local.stepWall(-60_000)
  local.advance(500)
  expect([shared.isSet, shared.wallMs(), shared.skewMs]).toEqual([true, upstreamMs + 500, -180_000])
  expect(onSet).toHaveBeenCalledOnce()
})

test('a slow reply does not move it', () => {
  const local = new FakeClock()
  const shared = new SharedClock(local, true)
  beat(local, shared, local.wallMs(), 4_000)
  expect(shared.skewMs).toBe(0)
})

test.each([
  [-120_000, 120_000],
  [120_000, 0],
])('with a stored skew of %i ms it starts %i ms ahead of the local clock', (skewMs, aheadMs) => {
  const local = new FakeClock()
  const shared = new SharedClock(local, true)
  shared.assume(skewMs)
  expect(shared.wallMs() - local.wallMs()).toBe(aheadMs)
})
