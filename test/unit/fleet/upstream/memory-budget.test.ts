import { expect, test } from 'vitest'
import { MemoryBudget } from '../../../../server/fleet/upstream/memory-budget.ts'
import { recordedLog } from '../../../support/core/recorded-log.ts'
import { TestCore } from '../../../support/core/test-core.ts'

const MB = 1_048_576

test.each([
  [25 * MB, {}, 5 * MB, 10_486, 'info'],
  [200 * MB, {}, 40 * MB, 83_886, 'info'],
  [256 * MB, {}, 53_687_091, 107_374, 'info'],
  [4_096 * MB, {}, 128 * MB, 200_000, 'info'],
  [0, {}, 128 * MB, 200_000, 'info'],
  [undefined, {}, 6_710_886, 13_422, 'warn'],
  [undefined, { 'history-max-memory': '1gb', 'publish-max-ids': '9' }, 1_024 * MB, 9, 'info'],
  [25 * MB, { 'history-max-memory': '10mb' }, 10 * MB, 10_486, 'info'],
  [25 * MB, { 'history-max-memory': '128mb' }, 128 * MB, 10_486, 'warn'],
  [25 * MB, { 'publish-max-ids': '200000' }, 5 * MB, 200_000, 'warn'],
])('the limits under a maxmemory of %s, with %o', (maxmemory, directives, bytes, ids, level) => {
  const { log, lines } = recordedLog()
  const { config } = new TestCore({ history: [['job:*']], ...directives })
  const budget = new MemoryBudget(config, log, async () => {})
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

const PERCENT = 1_000_000
const CACHE = { maxmemory_policy: 'volatile-lru', db0: 'keys=9,expires=5', evicted_keys: '1' }

/** Sizes are in percent of `maxmemory`. INFO is answered only by `answer`. */
function start(used, fields = {}, directives = {}) {
  const { config, log } = new TestCore(directives)
  const readings = []
  const budget = new MemoryBudget(config, log, () => new Promise((done) => readings.push(done)))
  const answer = (percent) => {
    const info = { maxmemory: `${100 * PERCENT}`, used_memory: `${percent * PERCENT}`, ...fields }
    budget.note(new Map(Object.entries(info).filter(([, value]) => value !== undefined)))
    for (const done of readings.splice(0)) done()
  }
  answer(used)
  return { budget, config, readings, answer }
}

test.each([
  ['has its share beside a small application', 10, 0, 20],
  ['grows into the room below three quarters', 60, 0, 10],
  ['stops growing at three quarters', 75, 12, 12],
  ['has a twentieth above that', 85, 0, 5],
  ['has less where that would fill the upstream', 90, 0, 2],
  ['always keeps a little', 99, 0, 1],
  ['keeps more than its share while there is room', 89, 50, 50],
  ['is evicted down to its share when the upstream is nearly full', 90, 50, 20],
  ['makes room for an application that still grows', 99, 20, 16],
  ['gives up no more than down to a twentieth', 99, 6, 5],
  ['has a twentieth of a full cache', 100, 0, 5, CACHE],
  ['keeps its share of a full cache', 100, 20, 20, CACHE],
  ['does not fill an upstream that has once evicted', 90, 0, 2, CACHE],
  ['keeps its size if maxmemory is unknown', 99, 50, 50, { maxmemory: undefined }],
  ['has a limit that is set', 99, 0, 60, {}, { 'history-max-memory': `${60 * PERCENT}` }],
])('a history %s', (_name, used, stored, expected, fields = {}, directives = {}) => {
  const { budget, config } = start(used, fields, directives)
  const bytes = stored * PERCENT
  const limit = budget.historyLimit(config.memory('history-max-memory'), bytes, bytes)
  expect(limit / PERCENT).toBe(expected)
})

test.each([
  [89, {}, {}, 40_000, 200_000],
  [90, {}, {}, 40_000, 40_000],
  [94, {}, {}, 4_000, 40_000],
  [100, CACHE, {}, 40_000, 40_000],
  [99, {}, { 'publish-max-ids': '90000' }, 90_000, 90_000],
])('at %i percent with %o and %o, ids grow to %i and %i stay', (used, fields, set, ...ids) => {
  const { budget } = start(used, fields, set)
  expect([budget.maxIds, budget.keptIds]).toEqual(ids)
})

test('a flood of ids stops growing before a reading shows it', async () => {
  const { budget, readings, answer } = start(88)
  let sent = 0
  for (; budget.maxIds === 40_000 && sent < 40_000; sent++) budget.countId()
  expect([(sent * 250) / PERCENT, readings.length]).toEqual([5, 1])
  answer(88)
  await Promise.resolve()
  expect(budget.maxIds).toBe(40_000)
})
