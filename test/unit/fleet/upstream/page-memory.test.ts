import { expect, test } from 'vitest'
import { MemoryBudget } from '../../../../server/fleet/upstream/memory-budget.ts'
import { PageMemory } from '../../../../server/fleet/upstream/page-memory.ts'
import { TestCore } from '../../../support/core/test-core.ts'

const PERCENT = 1_000_000
const CACHE = { maxmemory_policy: 'volatile-lru', db0: 'keys=9,expires=5' }

/** Sizes are in percent of `maxmemory`. INFO is answered only by `answer`. */
function start({ gateways = 1, fields = {} } = {}) {
  const { clock, config, log } = new TestCore()
  const budget = new MemoryBudget(config, log, async () => {})
  const state = { members: 0, readings: [], backlog: { reads: 0, writes: 0 } }
  const readMemory = () => new Promise((resolve) => state.readings.push(resolve))
  const memory = new PageMemory({
    ...{ clock, gateways: () => gateways },
    presence: {
      store: state,
      members: {
        get bytes() {
          return state.members * PERCENT
        },
      },
    },
    line: { budget, readMemory, subscriptionCount: 0 },
  })
  const answer = async (used) => {
    const info = { maxmemory: `${100 * PERCENT}`, used_memory: `${used * PERCENT}`, ...fields }
    budget.note(new Map(Object.entries(info)))
    for (const resolve of state.readings.splice(0)) resolve()
    await Promise.resolve()
  }
  const admitted = (growth = 'held') =>
    ['guest', 'user'].filter((who) => memory.hasRoom(who === 'guest', growth)).join()
  return { clock, memory, state, answer, admitted }
}

test.each([
  [{}, 60, 74, 'guest,user', 'guest,user'],
  [{}, 10, 75, 'user', 'guest,user'],
  [{}, 10, 80, 'user', 'user'],
  [{}, 10, 90, '', 'user'],
  [{}, 10, 95, '', ''],
  [{}, 0, 85, 'user', 'user'],
  [{}, 1, 98, 'user', 'user'],
  [{}, 4, 96, '', ''],
  [{}, 0, 100, '', ''],
  [{ gateways: 4 }, 3, 80, 'user', 'user'],
  [{ fields: CACHE }, 10, 92, '', 'user'],
  [{ fields: { ...CACHE, evicted_keys: '1' } }, 40, 100, 'user', 'user'],
  [{ fields: { ...CACHE, evicted_keys: '1' } }, 50, 100, '', ''],
  [{ fields: { ...CACHE, evicted_keys: '1' } }, 4, 100, 'guest,user', 'guest,user'],
  [{ fields: { ...CACHE, evicted_keys: '1' } }, 5, 100, 'user', 'user'],
  [{ fields: { maxmemory: '0' } }, 500, 600, 'guest,user', 'guest,user'],
])('with %o, pages have %i of %i percent in use', async (options, members, used, ...expected) => {
  const { state, answer, admitted } = start(options)
  state.members = members
  await answer(used)
  expect([admitted('held'), admitted('passing')]).toEqual(expected)
})

test('a flood is stopped before a reading shows it, and guests return when it has left', async () => {
  const { clock, state, answer, admitted } = start()
  await answer(20)
  while (admitted() === 'guest,user') state.members++
  expect([state.members, state.readings.length]).toEqual([55, 1])
  // The members are still on their way to the upstream.
  for (const [used, writes] of [
    [20, 9],
    [30, 5],
    [60, 1],
    [75, 0],
  ]) {
    state.backlog.writes = writes
    clock.advance(1_000)
    await answer(used)
    expect(admitted()).toBe('user')
  }
  state.members = 20
  expect(admitted()).toBe('guest,user')
})

test('what guests hold does not count against the part that users have', async () => {
  const { state, answer, admitted } = start()
  await answer(50)
  while (admitted() === 'guest,user') state.members++
  await answer(50)
  await answer(91)
  expect([state.members, admitted()]).toEqual([25, 'user'])
})

test("the application's own growth and messages are noticed", async () => {
  const { clock, memory, state, answer, admitted } = start()
  state.members = 20
  await answer(30)
  for (const [used, expected] of [
    [85, 'user'],
    [70, 'guest,user'],
  ]) {
    clock.advance(1_000)
    admitted()
    expect(state.readings).toHaveLength(1)
    await answer(used)
    expect(admitted()).toBe(expected)
  }
  clock.advance(1_000)
  memory.add(10 * PERCENT)
  expect(admitted('passing')).toBe('user')
  // A full history has evicted as much.
  await answer(70)
  expect(admitted('passing')).toBe('guest,user')
})
