import { expect, test } from 'vitest'
import { MemoryBudget } from '../../../server/upstream/memory-budget.ts'
import { recordedLog } from '../../support/core/recorded-log.ts'
import { TestCore } from '../../support/core/test-core.ts'

const MB = 1_048_576

test.each([
  [25 * MB, {}, 5 * MB, 10_486, 'info'],
  [100 * MB, {}, 20 * MB, 200_000, 'info'],
  [200 * MB, {}, 128 * MB, 200_000, 'warn'],
  [256 * MB, {}, 128 * MB, 200_000, 'info'],
  [256 * MB, { 'upstream-share-memory': 'yes' }, 53_687_091, 107_374, 'info'],
  [4_096 * MB, {}, 128 * MB, 200_000, 'info'],
  [0, {}, 128 * MB, 200_000, 'info'],
  [undefined, {}, 128 * MB, 200_000, 'info'],
  [25 * MB, { 'history-max-memory': '10mb' }, 10 * MB, 10_486, 'info'],
  [25 * MB, { 'history-max-memory': '128mb' }, 128 * MB, 10_486, 'warn'],
  [25 * MB, { 'publish-max-ids': '200000' }, 5 * MB, 200_000, 'warn'],
])('the limits under a maxmemory of %s, with %o', (maxmemory, directives, bytes, ids, level) => {
  const { log, lines } = recordedLog()
  const { config } = new TestCore({ history: [['job:*']], ...directives })
  const budget = new MemoryBudget(config, log)
  const info = new Map(maxmemory === undefined ? [] : [['maxmemory', `${maxmemory}`]])
  budget.note(info)
  budget.note(info)
  budget.note(new Map([['maxmemory', '25']]))
  const own = config.memory('history-max-memory')
  expect([budget.historyBytes(own), budget.maxIds]).toEqual([bytes, ids])
  expect(budget.historyBytes(64 * MB), 'set at the other gateways').toBe(64 * MB)
  const msg = expect.stringContaining(`history-max-memory ${bytes} and publish-max-ids ${ids}`)
  expect(lines).toMatchObject([{ level, msg }])
})

test.each([
  ['no', 89, 200_000],
  ['no', 90, 10_486],
  ['yes', 74, 200_000],
  ['yes', 75, 10_486],
])('with upstream-share-memory %s and %i percent in use, %i ids stay', (shares, percent, ids) => {
  const { config, log } = new TestCore({ 'upstream-share-memory': shares })
  const budget = new MemoryBudget(config, log)
  const info = { maxmemory: `${25 * MB}`, used_memory: `${(25 * MB * percent) / 100}` }
  budget.note(new Map(Object.entries(info)))
  expect([budget.maxIds, budget.keptIds]).toEqual([10_486, ids])
})
