import { expect, test } from 'vitest'
import { SAMPLES_PER_STRIDE, TrafficMeter } from '../../../../server/core/pubsub/meter.ts'
import { seededRandom } from '../../../support/model/random.ts'

test('light traffic is counted exactly, each space apart', () => {
  const meter = new TrafficMeter(seededRandom(1))
  for (let i = 1; i < SAMPLES_PER_STRIDE; i++) meter.count('message', 'a', 2, 10)
  meter.count('smessage', 'a', 1, 7)
  expect(meter.of('channel', 'a')).toMatchObject({
    messages: 4_095,
    deliveries: 8_190,
    bytes: 40_950,
  })
  expect(meter.of('shard', 'a')).toMatchObject({ messages: 1, deliveries: 1, bytes: 7 })
  expect(meter.isSampled).toBe(false)
})

test('among a million messages a busy channel is estimated within 5 %, a broadcast is exact, and few names are kept', () => {
  const meter = new TrafficMeter(seededRandom(1))
  for (let i = 0; i < 500_000; i++) {
    meter.count('message', `once:${i}`, 1, 1)
    meter.count('message', 'busy', 1, 1)
  }
  meter.count('message', 'broadcast', 5_000, 1)
  expect(meter.of('channel', 'broadcast')?.deliveries).toBe(5_000)
  expect(meter.isSampled).toBe(true)
  expect((meter.of('channel', 'busy')?.messages ?? 0) / 500_000).toBeCloseTo(1, 1)
  expect([...meter.all()].length).toBeLessThan(5 * SAMPLES_PER_STRIDE)
})
