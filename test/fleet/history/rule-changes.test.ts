import { expect, test } from 'vitest'
import { eventually, RealFleet } from '../../support/upstream/real-fleet.ts'

const STATE = '{respcast:default:data}:history'
const rules = (...lines: string[]) => ({
  directives: { history: lines.map((line) => line.split(' ')) },
})

/** More than one step of the pass. */
const ROOMS = 250

/** Records three messages in each room, and restarts the gateway with other rules. */
async function changed(before: string, after: readonly string[]) {
  const fleet = await RealFleet.start()
  const { upstream } = fleet
  const gateway = await fleet.add('a', rules(before))
  const publish = `for room = 1, ${ROOMS} do for _ = 1, 3 do redis.call('PUBLISH', 'room:' .. room, string.rep('x', 600)) end end`
  const count = `local sum = 0 for room = 1, ${ROOMS} do sum = sum + redis.call('LLEN', KEYS[1] .. ':l:room:' .. room) end return sum`
  const stored = () => upstream.ask('EVAL', count, '1', STATE)
  await upstream.ask('EVAL', publish, '0')
  await eventually(stored).toBe(3 * ROOMS)
  await gateway.stop()
  return { upstream, stored, start: () => gateway.start(rules(...after)), gateway }
}

test('messages keep their rule when another is put before it', async () => {
  const { upstream, stored, start, gateway } = await changed('room:* age 3600', [
    'tick:* age 1',
    'room:* age 3600',
  ])
  await start()
  await upstream.ask('PUBLISH', 'tick:1', 'x')
  const ticks = () => upstream.ask('LLEN', `${STATE}:l:tick:1`)
  await eventually(() => upstream.ask('HEXISTS', `${STATE}:index`, 'tick:1')).toBe(1)
  await eventually(ticks).toBe(0)
  // The rooms are now older than a tick. Have them checked, as when their oldest message expires.
  await upstream.ask('ZADD', `${STATE}:expiry`, '0', 'room:1', '0', `room:${ROOMS}`)
  await eventually(() => upstream.ask('ZCOUNT', `${STATE}:expiry`, '0', '0')).toBe(0)
  expect(await stored()).toBe(3 * ROOMS)
  expect(await gateway.ask('XRANGE room:1 - +')).toHaveLength(3)
})

test.each([
  ['a lower age', 'room:* age 1', 0],
  ['a lower count', 'room:* age 86400 count 2', 2],
  ['fewer bytes', 'room:* age 86400 bytes 1024', 1],
  ['the end of their rule', 'chat:* age 86400', 0],
])('messages leave the upstream after %s', async (_name, rule, kept) => {
  const { stored, start } = await changed('room:* age 86400', [rule])
  await start()
  await eventually(stored).toBe(kept * ROOMS)
})
