import { expect, test } from 'vitest'
import { LOSS_LINES } from '../../../server/foundation/base/log.ts'
import { recordedLog } from '../../support/core/recorded-log.ts'
import { TestCore } from '../../support/core/test-core.ts'

// Three channels fit, and the fourth evicts the first. In the second row, that one has just expired.
test.each([
  { everyMs: 2_000, kept: [6] },
  { everyMs: 100_050, kept: [] },
])('a new channel every $everyMs ms warns of a history of $kept seconds', ({ everyMs, kept }) => {
  const { log, lines } = recordedLog()
  const core = new TestCore({ history: [['room:*']], 'history-max-memory': '2000' }, log)
  core.history.start()
  const publisher = core.connect()
  for (let room = 0; room < 10; room++) {
    core.clock.advance(everyMs)
    publisher.send('PUBLISH', `room:${room}`, 'a')
  }
  expect(core.history.log.evictions).toBe(7)
  expect(lines.filter(({ msg }) => msg === LOSS_LINES.history.text)).toMatchObject(
    kept.map((keptSeconds) => ({ level: 'warn', rule: 'room:*', keptSeconds, ageSeconds: 300 })),
  )
})
