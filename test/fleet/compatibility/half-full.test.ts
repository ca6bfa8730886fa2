import { expect, test } from 'vitest'
import { historyOf } from '../../compatibility/support/channels.ts'
import { expectOutcomes, expectState } from '../../compatibility/support/expectations.ts'
import {
  emptyDisk,
  oldUpstream,
  recordedGateways,
} from '../../compatibility/support/recorded-gateway.ts'
import { previousRelease } from '../../compatibility/support/releases.ts'
import { serverForTest } from '../../compatibility/support/test-servers.ts'
import { askNode, textOf } from '../../support/topologies/ask-node.ts'
import { eventually } from '../../support/upstream/real-fleet.ts'

const MB = 1_048_576
const STATE = '{respcast:default:data}:history'
const COPIES = 1_500

/** Stores a recorded channel again under other names, so that the history is far above its share. */
const MULTIPLY = `local state, channel = KEYS[1], ARGV[1]
local line = redis.call('HGET', state .. ':index', channel)
for at = 1, ARGV[2] do
  local copy = channel .. ':' .. at
  redis.call('COPY', state .. ':l:' .. channel, state .. ':l:' .. copy)
  redis.call('HSET', state .. ':index', copy, line)
  for _, key in ipairs({':order', ':expiry'}) do
    redis.call('ZADD', state .. key, redis.call('ZSCORE', state .. key, channel), copy)
  end
  redis.call('HINCRBY', state, 'memory', string.match(line, '(%d+) %d+$'))
end`

test("the previous release's history and bans stay in a half-full upstream", async () => {
  const recorded = recordedGateways().find(({ release }) => release === previousRelease().name)
  const { history } = recorded.channels
  const upstream = await oldUpstream(recorded)
  const ask = (...words) => askNode(upstream, ...words)
  const state = async (name) => Number(textOf(await ask('HGET', STATE, name)))
  await ask('EVAL', MULTIPLY, '1', STATE, 'chat:1', `${COPIES}`)
  const used = Number(/used_memory:(\d+)/.exec(textOf(await ask('INFO', 'memory')))[1])
  await ask('SETRANGE', 'application', `${4.5 * MB - used}`, 'a')
  await ask('CONFIG', 'SET', 'maxmemory', `${10 * MB}`, 'maxmemory-policy', 'volatile-lru')
  const storedBytes = await state('memory')
  expect(storedBytes, 'above its share').toBeGreaterThan(2 * MB)

  const gateway = await serverForTest({ dir: emptyDisk(recorded), upstreamPort: upstream.port })
  // Each sweep of a recorder applies its limit, and moves this time.
  for (let sweeps = 0; sweeps < 2; sweeps++) {
    const beat = await state('beat')
    await eventually(() => state('beat')).toBeGreaterThan(beat)
  }
  expect(await historyOf(gateway, Object.keys(history))).toEqual(history)
  const copies = Array.from({ length: COPIES }, (_, at) => `${STATE}:l:chat:1:${at + 1}`)
  expect([await ask('EXISTS', ...copies), await state('memory')]).toEqual([COPIES, storedBytes])
  await expectState(gateway, recorded.expected)
  await expectOutcomes(gateway, recorded.expected)
})
