import { describe, expect, test } from 'vitest'
import { BusWatch } from '../../../../../../server/fleet/broker/redis/topology/bus-watch.ts'
import { FakeClock } from '../../../../../support/core/fake-clock.ts'

/** Masters `a` and `b`; a probe of `a` was sent after 1,000 ms, and came 500 ms later. Times count from the start. */
function watched() {
  const clock = new FakeClock()
  const startMs = clock.monotonicMs()
  const losses: number[] = []
  const bus = new BusWatch<string>(clock, (sinceMs) => void losses.push(sinceMs - startMs))
  bus.add('a')
  bus.add('b')
  clock.advance(1_000)
  const probe = bus.probe('a')
  clock.advance(500)
  bus.came(probe)
  return { bus, losses, startMs }
}

describe('The bus of a cluster', () => {
  test('has lost nothing while the probes of each master come in their order', () => {
    const { bus, losses } = watched()
    const [first, second, other] = [bus.probe('a'), bus.probe('a'), bus.probe('b')]
    for (const text of [other, first, 'probe of nobody', second]) bus.came(text)
    expect(losses).toEqual([])
  })

  test('that skips a probe has lost messages since the one before was sent, which is told once', () => {
    const { bus, losses } = watched()
    bus.probe('a')
    bus.came(bus.probe('a'))
    bus.came(bus.probe('a'))
    expect(losses).toEqual([1_000])
  })

  test('may have lost messages of a master that was away, until a new probe comes', () => {
    const { bus, losses } = watched()
    const old = bus.probe('a')
    bus.broke('a')
    bus.came(old)
    expect(losses).toEqual([])
    bus.came(bus.probe('a'))
    expect(losses).toEqual([1_000])
  })

  test('may have lost the last messages of a master that is replaced', () => {
    const { bus, losses } = watched()
    bus.remove('a')
    expect(losses).toEqual([1_000])
  })

  test('has lost the oldest of nine probes that are awaited', () => {
    const { bus, losses } = watched()
    for (const text of Array.from({ length: 9 }, () => bus.probe('a'))) bus.came(text)
    expect(losses).toEqual([1_000])
  })

  test('is proven as far as its slowest master when the listening link ends', () => {
    const { bus, losses, startMs } = watched()
    bus.probe('b')
    expect(bus.restart()).toBe(startMs)
    bus.came(bus.probe('b'))
    expect(losses).toEqual([])
  })
})
