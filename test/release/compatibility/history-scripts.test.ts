import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { beforeAll, expect, onTestFinished, test } from 'vitest'
import { APPEND, SWEEP } from '../../../server/history/upstream/scripts.ts'
import { itemsOf } from '../../../server/upstream/replies.ts'
import { extractCommit } from '../../compatibility/support/commits.ts'
import { Dice } from '../../support/dice.ts'
import { textOf } from '../../support/topologies/ask-node.ts'
import { Node } from '../../support/topologies/node.ts'

/** Count, bytes, age in ms and the length of the literal head. */
const RULES = { 'room:': [3, 1e6, 9e3, 5], 'user:': [50, 200, 2e3, 5], 'none:': [0, 1e6, 1e3, 5] }

/** One line for each hash field, sorted set and list. */
const DUMP = `local lines = {}
for _, key in ipairs(redis.call('KEYS', KEYS[1] .. '*')) do
  local name, kind = string.sub(key, #KEYS[1] + 1) .. ' ', redis.call('TYPE', key).ok
  if kind == 'hash' then
    local all = redis.call('HGETALL', key)
    for at = 1, #all, 2 do
      -- Of equally large accounts, either may count as the largest.
      local size = string.find(all[at], '^largest:') and redis.call('HGET', key, all[at + 1])
      lines[#lines + 1] = name .. all[at] .. ' ' .. (size or all[at + 1])
    end
  else
    local items = kind == 'list' and redis.call('LRANGE', key, 0, -1) or redis.call('ZRANGE', key, 0, -1, 'WITHSCORES')
    lines[#lines + 1] = name .. table.concat(items, '|')
  end
end
return lines`

let released

beforeAll(async () => {
  const root = mkdtempSync(join(tmpdir(), 'respcast-release-'))
  extractCommit('975b9151', root)
  released = await import(join(root, 'server/history/upstream/scripts.ts'))
  return () => rmSync(root, { recursive: true })
})

// During a rolling upgrade, recorders of both releases write the same keys.
test.each([
  ['far below the memory limit', 1e9],
  ['with accounts', 120_000],
  ['while evicting', 25_000],
])('the history scripts store what those of 0.2.0 store, %s', async (_name, maxMemory) => {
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
    const reply = await node.ask('EVAL', onTestClock, '1', key, ...limits, ...args)
    return {
      reply,
      data: itemsOf(await node.ask('EVAL', DUMP, '1', key))
        .map(textOf)
        .toSorted(),
    }
  }
  for (const key of ['old', 'new']) await node.ask('HSET', key, 'epoch', '7')
  let head = 0
  for (let step = 0; step < 400; step++) {
    await node.ask('SET', 'clock', `${1_800_000_000 + (step >> 3)}`)
    const name = dice.below(5) === 0 ? 'SWEEP' : 'APPEND'
    const first = Math.max(1, head + dice.pick([1, 1, 1, 1, -3, 2]))
    const messages = Array.from({ length: dice.below(30) }, message).flat()
    const args = name === 'SWEEP' ? [] : [`${first}`, ...messages]
    const expected = await run('old', released[name], args)
    expect(await run('new', { APPEND, SWEEP }[name], args), `step ${step}`).toEqual(expected)
    head = Number(itemsOf(expected.reply)[1])
  }
  expect(head).toBeGreaterThan(1_000)
})
