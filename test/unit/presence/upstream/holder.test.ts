import { expect, test, vi } from 'vitest'
import { Scheduler } from '../../../../server/foundation/base/scheduler.ts'
import { Holder } from '../../../../server/presence/upstream/holder.ts'
import { FakeClock } from '../../../support/core/fake-clock.ts'

/** A holder that was created, and has sent its one member. */
function restoring() {
  const clock = new FakeClock()
  const calls: ((reply: number | undefined) => void)[] = []
  const restored = vi.fn<() => void>()
  const member = { room: 'room:1', user: 'jwt:ann', info: undefined, state: undefined, serial: 1 }
  const holder: Holder = new Holder(
    {
      ...{ clock, restored, events: '', leaseMs: () => 1_000, created: () => {} },
      sampleRooms: [],
      link: { run: (_script, _args, done) => void calls.push(done) },
      scheduler: new Scheduler(clock, () => {}),
      failed: () => holder.stop(),
    },
    [member],
  )
  calls.shift()?.(1)
  return { restored, answer: (reply: number | undefined) => calls.shift()?.(reply) }
}

test('replaces the earlier holders only once its members are accepted', () => {
  const { restored, answer } = restoring()
  expect(restored).not.toHaveBeenCalled()
  answer(1)
  expect(restored).toHaveBeenCalledOnce()
})

test('leaves the earlier holders alone if its members are rejected, as in a slot migration', () => {
  const { restored, answer } = restoring()
  answer(undefined)
  expect(restored).not.toHaveBeenCalled()
})
