import type { ClientClock } from './environment.ts'

/** A smaller difference between the two clocks is jitter. Milliseconds. */
const SLEEP_MS = 1000

type Clock = Pick<ClientClock, 'wallMs' | 'monotonicMs'>

/** For each clock: how far its wall time was ahead at the last reading, and the sum of its jumps. */
const readings = new WeakMap<Clock, { aheadMs: number; sleptMs: number }>()

/**
 * Milliseconds of a clock that never goes back, and that runs on while the device sleeps. The monotonic clock stands still then on most
 * systems, so forward jumps of the wall clock are added to it.
 */
export function elapsedMs(clock: Clock): number {
  const monotonicMs = clock.monotonicMs()
  const aheadMs = clock.wallMs() - monotonicMs
  const last = readings.get(clock) ?? { aheadMs, sleptMs: 0 }
  if (aheadMs - last.aheadMs > SLEEP_MS) last.sleptMs += aheadMs - last.aheadMs
  last.aheadMs = aheadMs
  readings.set(clock, last)
  return monotonicMs + last.sleptMs
}
