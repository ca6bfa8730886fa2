import { describe, expect, test, vi } from 'vitest'
import { ArenaPool } from '../../../../server/core/delivery/arenas.ts'
import { command, TestCore } from '../../../support/core/test-core.ts'

describe('A pool of arenas', () => {
  test('gives out at least as much as was asked for, in powers of two', () => {
    const pool = new ArenaPool()
    const sizes = [1, 512, 513, 1_024, 1_025, 300_000].map((bytes) => pool.take(bytes).length)
    expect(sizes).toEqual([512, 512, 1_024, 1_024, 2_048, 524_288])
  })

  test('gives out again what came back, to whoever needs that size', () => {
    const pool = new ArenaPool()
    const arena = pool.take(3_000)
    pool.give(arena)
    expect(pool.take(1_000)).not.toBe(arena)
    expect(pool.take(4_000)).toBe(arena)
    expect(pool.take(4_000)).not.toBe(arena)
  })

  test('keeps 4 MB at most', () => {
    const pool = new ArenaPool()
    const arenas = Array.from({ length: 6 }, () => pool.take(1_048_576))
    for (const arena of arenas) pool.give(arena)
    const again = arenas.map(() => pool.take(1_048_576))
    expect(again.filter((arena) => arenas.includes(arena))).toHaveLength(4)
  })
})

test('A running server releases the arenas of a burst, and pools new ones', async () => {
  const server = new TestCore()
  const { arenas, clock } = server
  await server.start()
  const burst = arenas.take(4_194_304)
  arenas.give(burst)
  clock.advance(10_000)
  const next = arenas.take(4_194_304)
  expect(next === burst).toBe(false)
  arenas.give(next)
  expect(arenas.take(4_194_304) === next).toBe(true)
  await server.stop()
})

test('A long run of messages needs no arena of more than 512 KB', () => {
  const take = vi.spyOn(ArenaPool.prototype, 'take')
  const server = new TestCore({ 'tcp-turn-budget': '0' })
  const subscriber = server.connect()
  subscriber.send('SUBSCRIBE', 'news')
  const message = command('PUBLISH', 'news', 'x'.repeat(16_384))
  server.connect().write(Buffer.concat(Array<Buffer>(100).fill(message)))
  expect(subscriber.read().split('message')).toHaveLength(101)
  const largest = Math.max(...take.mock.calls.map(([bytes]) => bytes))
  take.mockRestore()
  expect(Math.ceil(largest / 262_144)).toBe(2)
})
