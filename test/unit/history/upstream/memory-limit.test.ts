import { expect, test } from 'vitest'
import { MemoryLimit } from '../../../../server/history/upstream/memory-limit.ts'
import { Policy } from '../../../../server/history/upstream/policy.ts'
import { MemoryBudget } from '../../../../server/fleet/upstream/memory-budget.ts'
import { TestCore } from '../../../support/core/test-core.ts'

const PERCENT = 1_000_000

/** Sizes are in percent of `maxmemory`. */
function start(used) {
  const { config, log } = new TestCore({ history: [['room:*']] })
  const upstream = { used, readings: 0 }
  const readMemory = async () => {
    upstream.readings++
    const info = { maxmemory: `${100 * PERCENT}`, used_memory: `${upstream.used * PERCENT}` }
    budget.note(new Map(Object.entries(info)))
  }
  const budget = new MemoryBudget(config, log, readMemory)
  void readMemory()
  const policy = Policy.of(config)
  const limit = new MemoryLimit({ budget, readMemory }, () => policy)
  const percent = async () => {
    await Promise.resolve()
    return Number.parseInt(limit.scriptLimits[0]) / PERCENT
  }
  const checkIn = (stored) => {
    limit.note(stored * PERCENT, false)
    return percent()
  }
  return { upstream, limit, percent, checkIn }
}

test('an idle history costs no reading, and its first write notices that the room has gone', async () => {
  const { upstream, limit, percent, checkIn } = start(10)
  expect([await checkIn(0), await checkIn(0), upstream.readings]).toEqual([20, 20, 1])
  upstream.used = 85
  limit.noteWrite()
  limit.noteWrite()
  expect([await percent(), upstream.readings]).toEqual([5, 2])
})

test('a history that may not grow keeps its size, but not the room that it has left', async () => {
  const { checkIn } = start(80)
  const limits = []
  for (const stored of [50, 49.9, 50.1, 15, 16]) limits.push(await checkIn(stored))
  expect(limits).toEqual([50, 50, 50, 15, 15])
})
