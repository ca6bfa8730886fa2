import { atEndOfTurn, type Clock } from '../../server/base/clock.ts'
import { Scheduler } from '../../server/base/scheduler.ts'
import { FakeClock } from './fake-clock.ts'

/** A scheduler on the real event loop. With the default clock, which stands still, it never has to yield. */
export function testScheduler(clock: Clock = new FakeClock()): Scheduler {
  return new Scheduler(clock, atEndOfTurn)
}
