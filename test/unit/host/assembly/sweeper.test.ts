import { expect, test } from 'vitest'
import { TestCore } from '../../../support/core/test-core.ts'

test('a standalone server removes expired publish ids without further traffic', () => {
  const core = new TestCore()
  core.sweeper.start()
  const client = core.connect()
  for (let id = 0; id < 100; id++) client.send('XPUBLISH', `${id}`, 'room:1', 'a')
  const sizeAfter = (ms) => {
    core.clock.advance(ms)
    client.send('PING')
    return core.broker.memoryIds.size
  }
  expect([sizeAfter(299_000), sizeAfter(16_000)]).toEqual([100, 0])
})
