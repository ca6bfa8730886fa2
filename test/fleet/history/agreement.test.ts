import { describe, expect, test } from 'vitest'
import { VOTE_MS } from '../../../server/history/upstream/agreement.ts'
import { itemsOf } from '../../../server/fleet/upstream/replies.ts'
import { eventually, RealFleet, type Member } from '../../support/upstream/real-fleet.ts'
import { textOf } from '../../support/topologies/ask-node.ts'

const STATE = '{respcast:default:data}:history'
const MEMBERS = `${STATE}:members`
const rules = (...lines: string[]) => ({
  directives: { history: lines.map((line) => line.split(' ')) },
})
const STABLE = rules('room:* count 100', 'chat:*')
const CANARY = rules('room:* count 2')

/** Moves the end of each lease and vote back, as if time had passed. ARGV: ms, and text in the entries that are meant. */
const AGE = `local all = redis.call('HGETALL', KEYS[1])
for at = 1, #all, 2 do
  local endsAt, rest = string.match(all[at + 1], '^(%d+)(.*)$')
  if string.find(rest, ARGV[2], 1, true) then redis.call('HSET', KEYS[1], all[at], string.format('%d', endsAt - ARGV[1]) .. rest) end
end`

async function withCanary() {
  const fleet = await RealFleet.start()
  const { upstream } = fleet
  const a = await fleet.add('a', STABLE)
  const b = await fleet.add('b', CANARY)
  const age = (ms: number, only = '') => upstream.ask('EVAL', AGE, '1', MEMBERS, `${ms}`, only)
  const hasStableRules = async () =>
    textOf(await upstream.ask('HGET', STATE, 'rules')).includes('chat:*')
  const entries = async () => itemsOf(await upstream.ask('HVALS', MEMBERS)).map(textOf)
  /** Waits until a gateway has renewed its lease. */
  const checkIn = async ({ name }: Member): Promise<void> => {
    const own = async () => (await entries()).filter((one) => one.includes(`"${name}"`)).join()
    const before = await own()
    await eventually(async () => {
      await upstream.ask('SPUBLISH', `${STATE}:wake`, '')
      return own()
    }).not.toBe(before)
  }
  const disconnect = () => Promise.all([a.link.stop(), b.link.stop()])
  return { fleet, upstream, a, b, age, hasStableRules, entries, checkIn, disconnect }
}

describe("a canary's rules stay out of effect", () => {
  test.each([4_000, 2 * VOTE_MS])('if it returns first from an outage of %i ms', async (ms) => {
    const { upstream, a, b, age, hasStableRules, checkIn, disconnect } = await withCanary()
    for (const payload of 'abc') await upstream.ask('PUBLISH', 'room:1', payload)
    await eventually(() => a.ask('XRANGE room:1 - +')).toHaveLength(3)
    await disconnect()
    await age(ms)
    await b.link.accept()
    await checkIn(b)
    await checkIn(b)
    expect(await hasStableRules()).toBe(true)
    await eventually(() => b.ask('XRANGE room:1 - +')).toHaveLength(3)
  })

  test('if it returns first to an empty upstream', async () => {
    const { fleet, b, hasStableRules, checkIn, disconnect } = await withCanary()
    await disconnect()
    await fleet.restartEmpty()
    await b.link.accept()
    await checkIn(b)
    await checkIn(b)
    expect(await hasStableRules()).toBe(true)
  })

  test('once the others return, if it started on an empty upstream', async () => {
    const { fleet, a, b, hasStableRules, checkIn } = await withCanary()
    await b.stop()
    await a.link.stop()
    await fleet.restartEmpty()
    await b.start({ isUnready: true })
    await eventually(() => fleet.upstream.ask('HEXISTS', STATE, 'rules')).toBe(1)
    await a.link.accept()
    await eventually(hasStableRules).toBe(true)
    await a.link.stop()
    await checkIn(b)
    expect(await hasStableRules()).toBe(true)
  })
})

describe('new rules take effect', () => {
  test('as soon as the other gateway announces its stop, and stay if it is killed', async () => {
    const { a, b, age, hasStableRules, checkIn } = await withCanary()
    await a.ask('CONFIG SET drain-grace-seconds 600', 'RESPCAST DRAIN')
    await eventually(hasStableRules).toBe(false)
    await checkIn(a)
    await a.crash()
    await age(4_000, '"name":"a"')
    await b.restart(rules('chat:*'))
    await eventually(hasStableRules).toBe(true)
  })

  test('in a rollback, soon after the gateway with the bad rules is killed', async () => {
    const { fleet, a, b, age, hasStableRules, checkIn } = await withCanary()
    await a.stop()
    await eventually(hasStableRules).toBe(false)
    const c = await fleet.add('c', STABLE)
    await b.crash()
    await age(4_000, '"name":"b"')
    await checkIn(c)
    expect(await hasStableRules()).toBe(false)
    await age(10_000, '"name":"b"')
    await eventually(hasStableRules).toBe(true)
  })

  test('when the vote of a lost gateway ends', async () => {
    const { a, age, hasStableRules } = await withCanary()
    await a.link.stop()
    await eventually(async () => {
      await age(VOTE_MS, '"name":"a"')
      return hasStableRules()
    }).toBe(false)
  })

  test('when a gateway that could not check out restarts with them', async () => {
    const { a, age, hasStableRules } = await withCanary()
    await a.link.stop()
    await a.stop()
    await age(4_000, '"name":"a"')
    await a.link.accept()
    await a.start(CANARY)
    await eventually(hasStableRules).toBe(false)
  })

  test('again if the upstream returns to a snapshot from before them', async () => {
    const { upstream, a, b, hasStableRules, checkIn } = await withCanary()
    await upstream.ask('SAVE')
    await a.stop()
    await eventually(() => b.metric('respcast_history_rules_differ')).toBe(0)
    await b.link.stop()
    await upstream.kill()
    await upstream.start()
    expect(await hasStableRules()).toBe(true)
    await b.link.accept()
    await checkIn(b)
    expect(await hasStableRules()).toBe(false)
  })
})
