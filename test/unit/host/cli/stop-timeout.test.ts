import { expect, test, vi } from 'vitest'
import { stopInTime } from '../../../../server/host/cli/shutdown-signals.ts'
import { FakeClock } from '../../../support/core/fake-clock.ts'
import { recordedLog } from '../../../support/core/recorded-log.ts'
import { settingsOf } from '../../../support/core/settings.ts'

test('a stop that hangs ends at stop-timeout, with the history saved', async () => {
  const { log, lines } = recordedLog()
  const [clock, save, release] = [new FakeClock(), vi.fn<() => void>(), vi.fn<() => void>()]
  const core = {
    clock,
    log,
    config: settingsOf({ 'stop-timeout': '4' }),
    snapshot: { save },
    locks: { release },
  }
  const stopped = stopInTime({ core, stop: () => new Promise(() => {}) })
  clock.advance(3_999)
  expect(save).not.toHaveBeenCalled()
  clock.advance(1)
  await stopped
  expect(save).toHaveBeenCalledBefore(release)
  expect(lines).toMatchObject([{ level: 'warn', seconds: 4 }])
})
