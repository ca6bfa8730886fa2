import { afterEach, beforeEach, describe, expect, test, vi } from 'vitest'
import { tuneEngine } from '../../../server/cli/engine.ts'

const MB = 1_048_576

const engine = vi.hoisted(() => ({
  heap: { external_memory: 0, used_heap_size: 0 },
  percents: [] as string[],
}))

vi.mock('node:v8', () => ({
  getHeapSpaceStatistics: () => [],
  getHeapStatistics: () => engine.heap,
  setFlagsFromString: (flag: string) => {
    const [name, value = ''] = flag.split('=')
    if (name === '--heap-growing-percent') engine.percents.push(value)
  },
}))

/** Lets seconds pass with so many MB of objects and of buffers. @returns The percents of growth that V8 was given meanwhile. */
function pass(seconds: number, objects: number, buffers: number): string[] {
  engine.heap = { used_heap_size: objects * MB, external_memory: buffers * MB }
  vi.advanceTimersByTime(seconds * 1_000)
  return engine.percents.splice(0)
}

beforeEach(() => {
  vi.useFakeTimers()
  pass(0, 16, 5)
})

afterEach(() => {
  vi.clearAllTimers()
  vi.useRealTimers()
  vi.unstubAllEnvs()
})

describe('The growth of the heap', () => {
  test('is left to V8 while only objects are made', () => {
    tuneEngine()
    expect([pass(5, 16, 6), pass(5, 40, 8)]).toEqual([[], []])
  })

  test('may be 64 MB while buffers come and go, and is left to V8 half a minute after', () => {
    tuneEngine()
    expect([pass(1, 16, 17), pass(1, 32, 9)]).toEqual([['400'], ['200']])
    expect([pass(29, 32, 9), pass(1, 32, 9)]).toEqual([[], ['0']])
  })

  test('is left to V8 once the heap is larger than that', () => {
    tuneEngine()
    expect([pass(1, 16, 17), pass(1, 100, 9)]).toEqual([['400'], ['0']])
  })

  test('is left to the operator who has set it', () => {
    vi.stubEnv('NODE_OPTIONS', '--heap_growing_percent=50')
    tuneEngine()
    expect(pass(1, 16, 17)).toEqual([])
  })
})
