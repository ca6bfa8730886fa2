import { expect, test } from 'vitest'
import { ValueSink } from '../../../../server/net/transport/caller.ts'
import { busyScheduler } from '../../../support/core/scheduler.ts'

test('parses a short reply at once and a long one in slices, all in order and before the end', async () => {
  const { scheduler, iterations } = busyScheduler()
  const sink = new ValueSink(scheduler)
  const seen: unknown[] = []
  await new Promise<void>((ended) => {
    sink.listener = {
      ended,
      replied: (value) => seen.push(Array.isArray(value) ? value.length : value),
    }
    for (const text of [':1\r\n', `*50000\r\n${':12345\r\n'.repeat(50_000)}`, ':2\r\n'])
      sink.write([Buffer.from(text)])
    sink.end()
    expect(seen).toEqual([1])
  })
  expect(seen).toEqual([1, 50_000, 2])
  expect(iterations()).toBeGreaterThan(10)
})
