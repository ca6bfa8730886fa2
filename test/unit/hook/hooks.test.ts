import { expect, test } from 'vitest'
import { PeerLog } from '../../../server/foundation/base/log.ts'
import { PublishHooks } from '../../../server/hook/hooks.ts'
import { FakeClock } from '../../support/core/fake-clock.ts'
import { recordedLog } from '../../support/core/recorded-log.ts'
import { settingsOf } from '../../support/core/settings.ts'

const LATE = { level: 'warn', hook: 'room:*' }

test.each([
  { afterMs: 4_999, isReady: false, logged: [] },
  { afterMs: 5_000, isReady: false, logged: [LATE] },
  { afterMs: 5_000, isReady: true, logged: [] },
])(
  'warns only of a hook that a slow start has delayed (after $afterMs ms, ready: $isReady)',
  ({ afterMs, isReady, logged }) => {
    const clock = new FakeClock()
    const { log, lines } = recordedLog()
    const peerLog = new PeerLog(log, clock)
    const hooks = new PublishHooks({ clock, config: settingsOf({}), peerLog })
    const ready = hooks.beginRegistration()
    clock.advance(afterMs)
    if (isReady) ready()
    hooks.add('room:*', 'onPublish', () => {})
    expect(lines).toMatchObject(logged)
  },
)
