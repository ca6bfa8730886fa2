/** The script that keeps the ids of XPUBLISH, on a real server and with a simulated clock. */
import { afterAll, beforeAll, beforeEach, expect, test } from 'vitest'
import { digestOf, KEY_REUSED, type IdLimits, type Once } from '../../../server/broker/once/once.ts'
import {
  onceAnswer,
  onceArguments,
  PUBLISH_ONCE,
  SWEEP_IDS,
} from '../../../server/broker/redis/once-script.ts'
import { payloadOf } from '../../../server/delivery/segment.ts'
import { ask } from '../../support/ask.ts'
import { Dice } from '../../support/dice.ts'
import { connectRaw, type RawClient } from '../../support/resp-client.ts'
import { textOf } from '../../support/topologies/ask-node.ts'
import { Node } from '../../support/topologies/node.ts'

const KEY = 'ids'
const WINDOW_MS = 300_000

let node: Node
let client: RawClient
let sha: string
let nowMs: number

beforeAll(async () => {
  node = await Node.start()
  client = await connectRaw(node.port)
  const script = PUBLISH_ONCE.text.replace("redis.call('TIME')", '{ARGV[#ARGV - 1], ARGV[#ARGV]}')
  sha = textOf(await node.ask('SCRIPT', 'LOAD', script))
})

afterAll(async () => {
  client.destroy()
  await node.stop()
})

beforeEach(async () => {
  nowMs = 1_800_000_000_000
  await ask(client, 'DEL', KEY)
})

/** @returns What became of the message, and the number of ids that were evicted for it. */
async function publish(limits: IdLimits, user: string, id: string, payload = '') {
  const digest = digestOf([payload])
  const once: Once = {
    ...{ user, id, digest, index: 0, instead: undefined, limits, nowMs },
    ...{ isRepeat: false, evicted: 0 },
  }
  const bytes = payloadOf(Buffer.from(payload))
  const message = { space: 'channel', key: 'chat', payload: bytes, sender: undefined } as const
  const time = [Math.floor(nowMs / 1000), (nowMs % 1000) * 1000].map(String)
  const args = onceArguments(message, once, undefined, 0)
  const reply = await ask(client, 'EVALSHA', sha, '1', KEY, ...args, ...time)
  if (!Array.isArray(reply)) throw new Error(JSON.stringify(reply))
  const answer = onceAnswer(reply as number[], once)
  const outcome = answer === KEY_REUSED ? 'reused' : once.isRepeat ? 'repeat' : 'first'
  return { outcome, evicted: once.evicted }
}

const fieldOf = (user: string, id: string): string => `i${digestOf([user, id])}`

/** Reads the hash, and checks that its parts agree. */
async function inspect() {
  const items = ((await node.ask('HGETALL', KEY)) as Uint8Array[]).map(textOf)
  const hash = new Map(items.flatMap((name, at) => (at % 2 ? [] : [[name, items[at + 1] ?? '']])))
  const named = (pattern: RegExp) => [...hash.keys()].filter((name) => pattern.test(name))
  const range = (from = 0, to = 0) => Array.from({ length: to - from }, (_, at) => from + at)
  const number = (name: string) => Number(hash.get(name))
  const users = named(/^u/).map((name) => name.slice(1))
  const slotsOfUsers = users.map((user) =>
    range(...(hash.get(`u${user}`)?.split(' ').map(Number) ?? [])).map((at) => `s${user}${at}`),
  )
  const slots = slotsOfUsers.flat()
  expect(named(/^s/).toSorted()).toEqual(slots.toSorted())
  expect(number('total')).toBe(slots.length)
  const queue = range(number('head'), number('tail')).map((at) => `q${at}`)
  expect(named(/^q/).toSorted()).toEqual(queue.toSorted())
  expect(queue.map((name) => hash.get(name)?.split(' ')[1] ?? '').toSorted()).toEqual(
    users.toSorted(),
  )
  const removable = new Set(slots.map((slot) => hash.get(slot)))
  const endOf = (field: string) => Number.parseInt(hash.get(field) ?? '', 10)
  expect(named(/^i/).filter((field) => !removable.has(`${endOf(field)} ${field}`))).toEqual([])
  return {
    fields: hash.size,
    total: slots.length,
    largest: Math.max(...slotsOfUsers.map(({ length }) => length)),
    live: new Set(named(/^i/).filter((field) => endOf(field) > nowMs)),
  }
}

test.each([
  { maxIds: 1_000, maxIdsPerUser: 1_000, users: 5, evicts: false },
  { maxIds: 1_000, maxIdsPerUser: 3, users: 5, evicts: true },
  { maxIds: 12, maxIdsPerUser: 5, users: 8, evicts: true },
  { maxIds: 8, maxIdsPerUser: 8, users: 200, evicts: true },
  { maxIds: 1, maxIdsPerUser: 1, users: 3, evicts: true },
])('agrees with a model of $users users, $maxIds ids and $maxIdsPerUser each', async (row) => {
  const dice = new Dice(row.maxIds + row.users)
  /** The ids that must be known. */
  const model = new Map<string, { user: string; payload: string; endsMs: number }>()
  let evictions = 0
  for (let step = 0; step < 300; step++) {
    nowMs += dice.oneIn(60) ? WINDOW_MS : dice.below(WINDOW_MS / 20)
    for (const [field, { endsMs }] of model) if (endsMs <= nowMs) model.delete(field)
    // Gateways may differ in their windows.
    const limits = { ...row, windowMs: dice.oneIn(10) ? WINDOW_MS / 10 : WINDOW_MS }
    const user = `${dice.oneIn(3) ? 0 : dice.below(row.users)}`
    const [id, payload] = [`${dice.below(8)}`, dice.oneIn(5) ? 'b' : 'a']
    const known = model.get(fieldOf(user, id))
    const { outcome, evicted } = await publish(limits, user, id, payload)
    expect(outcome, `step ${step}`).toBe(
      known === undefined ? 'first' : known.payload === payload ? 'repeat' : 'reused',
    )
    if (!known) model.set(fieldOf(user, id), { user, payload, endsMs: nowMs + limits.windowMs })
    const { fields, total, largest, live } = await inspect()
    const lost = [...model].filter(([field]) => !live.has(field))
    expect(lost, `step ${step}`).toHaveLength(evicted)
    for (const [field, { user: owner }] of lost) {
      expect([...model].find(([, used]) => used.user === owner)?.[0], 'the oldest').toBe(field)
      model.delete(field)
    }
    evictions += evicted
    expect(total).toBeLessThanOrEqual(row.maxIds)
    expect(largest).toBeLessThanOrEqual(row.maxIdsPerUser)
    expect(fields).toBeLessThanOrEqual(6 * row.maxIds + 5)
  }
  expect(evictions > 0).toBe(row.evicts)
})

test('quiet users keep their ids while busy ones fill the store', async () => {
  const limits = { windowMs: WINDOW_MS, maxIds: 100, maxIdsPerUser: 100 }
  const quiet = Array.from({ length: 40 }, (_, at) => `quiet ${at}`)
  for (const user of quiet) await publish(limits, user, '1')
  for (let id = 0; id < 600; id++) await publish(limits, `busy ${id % 3}`, `${id}`)
  for (const user of quiet) expect((await publish(limits, user, '1')).outcome).toBe('repeat')
  expect((await inspect()).total).toBe(100)
})

test('quiet users take their room in a full store from the few busy ones', async () => {
  const limits = { windowMs: WINDOW_MS, maxIds: 900, maxIdsPerUser: 450 }
  for (let id = 0; id < 900; id++) await publish(limits, `busy ${id % 2}`, `${id}`)
  for (let at = 0; at < 600; at++) await publish(limits, `quiet ${at >> 1}`, `${at}`)
  const { live } = await inspect()
  const kept = Array.from({ length: 600 }, (_, at) =>
    live.has(fieldOf(`quiet ${at >> 1}`, `${at}`)),
  )
  expect(kept.filter(Boolean)).toHaveLength(600)
})

test('users that never return are removed, with and without expiry', async () => {
  const limits = { windowMs: WINDOW_MS, maxIds: 200, maxIdsPerUser: 10 }
  for (let user = 0; user < 1_500; user++) await publish(limits, `${user}`, '1')
  expect((await inspect()).fields).toBeLessThanOrEqual(5 * limits.maxIds)
  nowMs += WINDOW_MS
  for (let id = 0; id < 20; id++) await publish(limits, 'last', `${id}`)
  // Ten ids with their slots, one user with its queue entry, and five fields of the store.
  expect(await inspect()).toMatchObject({ total: 10, fields: 27 })
})

async function sweep(maxIds: number) {
  const script = SWEEP_IDS.text.replace("redis.call('TIME')", `{${nowMs / 1000}, 0}`)
  while ((await node.ask('EVAL', script, '1', KEY, `${WINDOW_MS}`, `${maxIds}`)) === 1);
}

test.each([1, 3, 500])(
  'a sweep removes what has expired or exceeds the limit, of %i users',
  async (users) => {
    const limits = { windowMs: WINDOW_MS, maxIds: 2_000, maxIdsPerUser: 2_000 }
    for (const round of ['early', 'late']) {
      for (let id = 0; id < 500; id++) await publish(limits, `${id % users}`, `${round} ${id}`)
      nowMs += WINDOW_MS / 2 + 1_000
    }
    const { live } = await inspect()
    await sweep(2_000)
    expect(await inspect()).toMatchObject({ total: 500, live })
    await sweep(50)
    expect((await inspect()).total).toBe(50)
    nowMs += users === 1 ? WINDOW_MS / 2 : WINDOW_MS + 1_000
    await sweep(50)
    expect(await node.ask('EXISTS', KEY)).toBe(0)
    expect((await publish(limits, '0', 'late 0')).outcome).toBe('first')
  },
)

test('shrinks to lowered limits', async () => {
  const limits = { windowMs: WINDOW_MS, maxIds: 300, maxIdsPerUser: 300 }
  for (let id = 0; id < 300; id++) await publish(limits, `${id % 100}`, `${id}`)
  for (let id = 0; id < 20; id++) await publish({ ...limits, maxIds: 10 }, 'last', `${id}`)
  expect((await inspect()).total).toBe(10)
})

test("keeps a backend's young ids beyond its limit, within the total, and then shrinks", async () => {
  const limits = { windowMs: WINDOW_MS, maxIds: 100, maxIdsPerUser: 10, keptMs: 100 }
  for (let id = 0; id < 150; id++) await publish(limits, 'backend', `${id}`)
  expect((await publish(limits, 'backend', '50')).outcome).toBe('repeat')
  expect((await inspect()).total).toBe(100)
  nowMs += 100
  for (const id of 'abc') await publish(limits, 'backend', id)
  expect((await inspect()).total).toBe(10)
})
