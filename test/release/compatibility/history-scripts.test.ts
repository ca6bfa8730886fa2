import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { beforeAll, expect, onTestFinished, test } from 'vitest'
import { APPEND, READ, SWEEP } from '../../../server/history/upstream/scripts.ts'
import { itemsOf } from '../../../server/upstream/replies.ts'
import { extractCommit } from '../../compatibility/support/commits.ts'
import { Dice } from '../../support/model/dice.ts'
import { textOf } from '../../support/topologies/ask-node.ts'
import { Node } from '../../support/topologies/node.ts'

/** Count, bytes, age in ms and the length of the literal head. */
const RULES = { 'room:': [3, 1e6, 9e3, 5], 'user:': [50, 200, 2e3, 5], 'none:': [0, 1e6, 1e3, 5] }

/** One line for each list, and for each channel of the index that has messages, without its floor. */
const DUMP = `local lines, index = {}, redis.call('HGETALL', KEYS[1] .. ':index')
for _, key in ipairs(redis.call('KEYS', KEYS[1] .. ':l:*')) do
  lines[#lines + 1] = string.sub(key, #KEYS[1] + 1) .. ' ' .. table.concat(redis.call('LRANGE', key, 0, -1), '|')
end
for at = 1, #index, 2 do
  local rest = string.match(index[at + 1], '^%d+( %d+ [1-9].*)')
  if rest then lines[#lines + 1] = index[at] .. rest .. ' ' .. redis.call('ZSCORE', KEYS[1] .. ':order', index[at]) end
end
return lines`

const COMMITS = { '0.2.0': '975b9151', '0.4.0': '47f8fe20', '0.5.0': '6c552b1b' }
const CURRENT = { APPEND, READ, SWEEP }
const releases = {}

beforeAll(async () => {
  const root = mkdtempSync(join(tmpdir(), 'respcast-release-'))
  for (const [version, commit] of Object.entries(COMMITS)) {
    const folder = mkdtempSync(join(root, commit))
    extractCommit(commit, folder)
    releases[version] = await import(join(folder, 'server/history/upstream/scripts.ts'))
  }
  return () => rmSync(root, { recursive: true })
})

// During a rolling upgrade, recorders of both releases write the same keys.
test.each(
  Object.keys(COMMITS).flatMap((version) => [
    { version, when: 'far below the memory limit', maxMemory: 1e9, evicts: false },
    { version, when: 'with accounts', maxMemory: 120_000, evicts: false },
    { version, when: 'while evicting', maxMemory: 25_000, evicts: true },
  ]),
)('the history scripts share their keys with those of $version, $when', async (row) => {
  const { maxMemory, evicts } = row
  const released = releases[row.version]
  const node = await Node.start()
  onTestFinished(() => node.stop())
  const dice = new Dice(maxMemory)
  const limits = [7, maxMemory, 3, ...Object.values(RULES).flat()].map(String)
  const message = () => {
    const rule = dice.below(3)
    const channel = `${Object.keys(RULES)[rule]}${dice.pick(['', 'a:', 'a:', 'b:'])}${dice.below(12)}`
    const head = dice.pick(['0 ', '0 ', '5 jwt:1', '11 12 34 56 78', ''])
    return [channel, `${rule}`, head && head + '1 '.repeat(dice.below(60))]
  }
  const run = async (key, { text }, args) => {
    const onTestClock = text.replace("redis.call('TIME')", "{redis.call('GET', 'clock'), '0'}")
    return itemsOf(await node.ask('EVAL', onTestClock, '1', key, ...args))
  }
  const dump = async (key) => (await run(key, { text: DUMP }, [])).map(textOf).toSorted()
  /** The rule and the recorded numbers of each channel. */
  const recorded = new Map()
  /** How far each channel's floor lies above its last lost message. Below it, the loss would be silent. */
  const margins = async (key, scripts) => {
    const args = [...recorded].flatMap(([channel, { rule }]) => {
      const [count, , ageMs] = Object.values(RULES)[rule]
      return [channel, rule, count, ageMs, '', 0, '', 1e9, 1e9, 0, 1e9].map(String)
    })
    const pages = (await run(key, scripts.READ, args)).slice(3)
    return [...recorded.values()].map(({ numbers }, at) => {
      const [floor, , , entries] = pages[at]
      const kept = entries.map((entry) => Number(textOf(entry).split(' ')[1]))
      return floor - (numbers.findLast((number) => !kept.includes(number)) ?? 0)
    })
  }
  for (const key of ['old', 'new', 'both']) await node.ask('HSET', key, 'epoch', '7', 'memory', '0')
  let head = 0
  for (let step = 0; step < 400; step++) {
    await node.ask('SET', 'clock', `${1_800_000_000 + (step >> 3)}`)
    const name = dice.below(5) === 0 ? 'SWEEP' : 'APPEND'
    const first = Math.max(1, head + dice.pick([1, 1, 1, 1, -3, 2]))
    const messages = Array.from({ length: dice.below(30) }, message)
    const args = name === 'SWEEP' ? limits : [...limits, `${first}`, ...messages.flat()]
    const expected = await run('old', released[name], args)
    for (; head < Number(expected[1]); head++) {
      const [channel, rule] = messages[head + 1 - first]
      recorded.set(channel, {
        rule,
        numbers: [...(recorded.get(channel)?.numbers ?? []), head + 1],
      })
    }
    for (const [key, scripts] of [
      ['new', CURRENT],
      ['both', dice.pick([released, CURRENT, CURRENT])],
    ]) {
      const where = `step ${step}, ${key}`
      expect((await run(key, scripts[name], args)).slice(0, 2), where).toEqual(expected.slice(0, 2))
      // A release counts its empty channels, so it evicts others.
      if (!evicts) expect(await dump(key), where).toEqual(await dump('old'))
      for (const reader of [released, CURRENT])
        expect(Math.min(0, ...(await margins(key, reader))), where).toBe(0)
    }
    if (!evicts) expect(Math.max(0, ...(await margins('new', CURRENT))), 'a false gap').toBe(0)
    expect(Number(textOf(await node.ask('HGET', 'new', 'memory')))).toBeLessThanOrEqual(maxMemory)
  }
  expect(head).toBeGreaterThan(1_000)
})
