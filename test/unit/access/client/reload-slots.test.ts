import { expect, test } from 'vitest'
import { ReloadSlots } from '../../../../server/access/client/reload-slots.ts'
import { FakeClock } from '../../../support/core/fake-clock.ts'
import { TestCore } from '../../../support/core/test-core.ts'

test.each([
  [5, 5, 0],
  [500, 55, 9880],
  [15_000, 555, 29_900],
])('of %i pages, at most %i reload in a second, the last after %i ms', (length, peak, lastMs) => {
  let draws = 0
  const slots = new ReloadSlots(new FakeClock(), () => (draws++ % 1500) / 1500)
  const waits = Array.from({ length }, () => slots.take({}))
  const perSecond = Array.from({ length: 30 }, () => 0)
  for (const waitMs of waits) perSecond[Math.floor(waitMs / 1000)]++
  expect(Math.max(...perSecond)).toBeLessThanOrEqual(peak)
  expect(Math.max(...waits)).toBe(lastMs)
})

test('PING assigns one slot to each connection, however often it asks', () => {
  const server = new TestCore()
  const waits = Array.from({ length: 8 }, () => {
    const client = server.connect({ transport: 'tcp', protocol: 3 })
    for (let count = 0; count < 10; count++) client.send('PING', 'respcast-reload')
    return Number(/reload\r\n:(\d+)/.exec(client.send('PING', 'respcast-reload'))[1])
  })
  expect(waits).toEqual([0, 0, 0, 0, 0, 0, 20, 40])
})
