import { atEndOfTurn, type Clock } from '../../../server/foundation/base/clock.ts'
import { Scheduler } from '../../../server/foundation/base/scheduler.ts'
import { FakeClock } from './fake-clock.ts'

/** A scheduler on the real event loop. With the default clock, which stands still, it never has to yield. */
export function testScheduler(clock: Clock = new FakeClock()): Scheduler {
  return new Scheduler(clock, atEndOfTurn)
}

/** A scheduler whose budget is spent after every step, and the number of event-loop iterations that it has asked for. */
export function busyScheduler(): { scheduler: Scheduler; iterations: () => number } {
  let [nowMs, iterations] = [0, 0]
  const scheduler = new Scheduler({ monotonicMs: () => (nowMs += 5) }, (callback) => {
    iterations++
    atEndOfTurn(callback)
  })
  return { scheduler, iterations: () => iterations }
}
