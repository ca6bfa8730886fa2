/** The script that keeps the ids of XPUBLISH, on a real server and with a simulated clock. */
import { afterAll, beforeAll, beforeEach, expect, test } from 'vitest'
import {
  digestOf,
  KEY_REUSED,
  type IdLimits,
  type Once,
} from '../../../server/fleet/broker/once/once.ts'
import { OnceBatch } from '../../../server/fleet/broker/redis/once-batch.ts'
import { PUBLISH_ONCE, SWEEP_IDS } from '../../../server/fleet/broker/redis/once-script.ts'
import { payloadOf } from '../../../server/core/delivery/segment.ts'
import { ask } from '../../support/wire/ask.ts'
import { Dice } from '../../support/model/dice.ts'
import { connectRaw, type RawClient } from '../../support/wire/resp-client.ts'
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
  const time = "{string.match(table.remove(ARGV), '(%d+) (%d+)')}"
  const text = PUBLISH_ONCE.text
    .replace('\n', `\nlocal clock = ${time}\n`)
    .replace("redis.call('TIME')", 'clock')
  sha = textOf(await node.ask('SCRIPT', 'LOAD', text))
})

afterAll(async () => {
  client.destroy()
  await node.stop()
})

beforeEach(async () => {
  nowMs = 1_800_000_000_000
  await ask(client, 'DEL', KEY)
})

async function evaluate(args: readonly string[]) {
  const time = `${Math.floor(nowMs / 1000)} ${(nowMs % 1000) * 1000}`
  const reply = await ask(client, 'EVALSHA', sha, '1', KEY, ...args, time)
  if (!Array.isArray(reply)) throw new Error(JSON.stringify(reply))
  return reply as number[]
}

interface Sent {
  readonly id: string
  readonly payload?: string
  readonly index?: number
  /** The count to store. */
  readonly receivers?: number
}

/** @returns For each message its outcome, its answer, and the number of ids that were evicted for it. */
async function publishAll(
  limits: IdLimits,
  user: string,
  messages: readonly Sent[],
  keptIds?: number,
) {
  const batch = new OnceBatch(
    { user, isGuest: user.startsWith('guest'), limits },
    limits.maxIds,
    keptIds,
  )
  const results: { outcome: string; answer: unknown; evicted: number }[] = []
  for (const { id, payload = '', index = 0, receivers = 0 } of messages) {
    const once: Once = {
      ...{ user, id, digest: digestOf([payload]), index, instead: undefined, limits, nowMs },
      ...{ isRepeat: false, evicted: 0 },
    }
    const message = {
      space: 'channel',
      key: 'chat',
      payload: payloadOf(Buffer.from(payload)),
    } as const
    batch.add({ message, once, note: undefined }, receivers, (answer) => {
      const outcome = answer === KEY_REUSED ? 'reused' : once.isRepeat ? 'repeat' : 'first'
      results.push({ outcome, answer, evicted: once.evicted })
    })
  }
  batch.settle(await evaluate(batch.args), (line) => expect.fail(line))
  return results
}

async function publish(limits: IdLimits, user: string, id: string, payload = '') {
  return (await publishAll(limits, user, [{ id, payload }]))[0]!
}

let serial = 0
const fresh = (length: number): Sent[] =>
  Array.from({ length }, () => ({ id: `fresh ${serial++}` }))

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
    sizeOf: (user: string) => slotsOfUsers[users.indexOf(digestOf([user]))]?.length ?? 0,
    largest: Math.max(...slotsOfUsers.map(({ length }) => length)),
    live: new Set(named(/^i/).filter((field) => endOf(field) > nowMs)),
  }
}

const STORES = [
  { maxIds: 1_000, maxIdsPerUser: 1_000, users: 5, evicts: false },
  { maxIds: 1_000, maxIdsPerUser: 3, users: 5, evicts: true },
  { maxIds: 12, maxIdsPerUser: 5, users: 8, evicts: true },
  { maxIds: 8, maxIdsPerUser: 8, users: 200, evicts: true },
  { maxIds: 1, maxIdsPerUser: 1, users: 3, evicts: true },
]

test.each(STORES)(
  'agrees with a model of $users users, $maxIds ids and $maxIdsPerUser each',
  async (row) => {
    const dice = new Dice(row.maxIds + row.users)
    /** The ids that must be known. */
    const model = new Map<string, { user: string; payload: string; endsMs: number }>()
    let evictions = 0
    for (let step = 0; step < 150; step++) {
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
  },
)

test.each(STORES)('batches share $maxIds ids of $users users, $maxIdsPerUser each', async (row) => {
  const dice = new Dice(row.maxIds + row.maxIdsPerUser)
  const model = new Map<
    string,
    { user: string; payload: string; endsMs: number; counts: number[] }
  >()
  const draw = () => ({
    id: `${dice.below(20)}`,
    payload: dice.oneIn(5) ? 'b' : 'a',
    index: dice.pick([0, 0, 1, 11]),
    receivers: dice.below(100),
  })
  for (let step = 0; step < 150; step++) {
    nowMs += 1_000 * (dice.oneIn(60) ? 300 : dice.below(15))
    for (const [field, { endsMs }] of model) if (endsMs <= nowMs) model.delete(field)
    if (dice.oneIn(20)) await sweep(row.maxIds)
    const limits = { ...row, windowMs: dice.oneIn(10) ? WINDOW_MS / 10 : WINDOW_MS }
    const user = `${dice.oneIn(3) ? 0 : dice.below(row.users)}`
    const messages = dice.several(1, dice.oneIn(2) ? 1 : 12, draw)
    const expected = messages.map(({ id, payload, index, receivers }) => {
      const used = model.get(fieldOf(user, id)) ?? {
        user,
        payload,
        endsMs: nowMs + limits.windowMs,
        counts: [],
      }
      model.set(fieldOf(user, id), used)
      if (used.payload !== payload) return { outcome: 'reused' }
      const outcome = index in used.counts ? 'repeat' : 'first'
      return { outcome, answer: (used.counts[index] ??= receivers) }
    })
    const results = await publishAll(limits, user, messages)
    expect(results, `step ${step}`).toMatchObject(expected)
    const { fields, total, largest, live } = await inspect()
    const lost = [...model].filter(([field]) => !live.has(field))
    expect(lost).toHaveLength(results.reduce((sum, { evicted }) => sum + evicted, 0))
    if (!row.evicts) expect(lost).toEqual([])
    for (const [field, { user: owner }] of lost) {
      expect([...model].find(([, used]) => used.user === owner)?.[0], 'the oldest').toBe(field)
      model.delete(field)
    }
    expect(total).toBeLessThanOrEqual(row.maxIds)
    expect(largest).toBeLessThanOrEqual(row.maxIdsPerUser)
    expect(fields).toBeLessThanOrEqual(6 * row.maxIds + 5)
  }
  nowMs += 2 * WINDOW_MS
  await sweep(row.maxIds)
  expect(await node.ask('EXISTS', KEY)).toBe(0)
})

test.each([
  { before: [60, 1, 2, 37], batch: 128, after: [60, 1, 2, 37] },
  { before: [0, 90, 5, 5], batch: 20, after: [20, 70, 5, 5] },
  { before: [0, 50, 46, 4], batch: 20, after: [20, 38, 38, 4] },
  { before: [0, 50, 46, 4], batch: 128, after: [32, 32, 32, 4] },
  { before: [0, 1], batch: 5, after: [1, 0] },
])(
  'a batch of $batch by the first of users with $before ids evicts from the largest',
  async ({ before, batch, after }) => {
    const limits = {
      windowMs: WINDOW_MS,
      maxIds: before.reduce((a, b) => a + b),
      maxIdsPerUser: 1_000,
    }
    for (const [user, size] of before.entries())
      if (size > 0) await publishAll(limits, `${user}`, fresh(size))
    await publishAll(limits, '0', fresh(batch))
    const { sizeOf } = await inspect()
    expect(before.map((_, user) => sizeOf(`${user}`))).toEqual(after)
  },
)

test('a full batch shrinks a store of many users', async () => {
  const limits = { windowMs: WINDOW_MS, maxIds: 1_000, maxIdsPerUser: 1_000 }
  for (let user = 0; user < 700; user++) await publish(limits, `${user}`, '1')
  await publishAll({ ...limits, maxIds: 10 }, 'backend', fresh(128))
  expect((await inspect()).total).toBe(669)
})

/** The hash commands that some work causes. */
async function hashCommandsOf(work: () => Promise<unknown>): Promise<number> {
  await node.ask('CONFIG', 'RESETSTAT')
  await work()
  const stats = textOf(await node.ask('INFO', 'commandstats'))
  return [...stats.matchAll(/cmdstat_h(?!ello)\w+:calls=(\d+)/g)].reduce(
    (sum, [, calls]) => sum + Number(calls),
    0,
  )
}

test.each([
  { store: 'has room', limits: {}, ageMs: 0, single: 3, batch: 3 },
  { store: 'is full', limits: { maxIds: 256 }, ageMs: 0, single: 6, batch: 6 },
  {
    store: 'is full for the user',
    limits: { maxIdsPerUser: 256, keptMs: 1 },
    ageMs: 1,
    single: 6,
    batch: 10,
  },
  { store: 'has expired ids', limits: {}, ageMs: WINDOW_MS, single: 10, batch: 11 },
])('128 ids take $batch hash commands in a store that $store', async (row) => {
  const limits = { windowMs: WINDOW_MS, maxIds: 1_000, maxIdsPerUser: 1_000, ...row.limits }
  const send = (count: number) => publishAll(limits, 'backend', fresh(count))
  for (const count of [128, 128]) await send(count)
  nowMs += row.ageMs
  expect(await hashCommandsOf(() => send(1))).toBe(row.single)
  expect(await hashCommandsOf(() => send(128))).toBe(row.batch)
  nowMs += 2 * WINDOW_MS - row.ageMs
  expect(await hashCommandsOf(() => sweep(1_000))).toBeLessThan(30)
  expect(await node.ask('EXISTS', KEY)).toBe(0)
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

test('a crowd of guests loses its ids first', async () => {
  const limits = { windowMs: WINDOW_MS, maxIds: 300, maxIdsPerUser: 250 }
  const outcomeOf = async (user, id = 'k') => (await publish(limits, user, id)).outcome
  const ids = fresh(250)
  await publishAll(limits, 'backend', ids.slice(0, 20))
  for (let at = 0; at < 400; at++) await outcomeOf(`guest${at}`)
  expect(await outcomeOf('guest120'), 'beyond the limit of one user').toBe('repeat')
  for (const part of [ids.slice(20, 140), ids.slice(140)]) await publishAll(limits, 'backend', part)
  for (let at = 400; at < 800; at++) await outcomeOf(`guest${at}`)
  expect((await inspect()).total).toBe(300)
  for (const { id } of ids) expect(await outcomeOf('backend', id)).toBe('repeat')
  expect([await outcomeOf('guest799'), await outcomeOf('guest0')]).toEqual(['repeat', 'first'])
  expect([await outcomeOf('guest0'), (await inspect()).total]).toEqual(['repeat', 300])
})

test('a store above a lowered limit only stops growing', async () => {
  const limits = { windowMs: WINDOW_MS, maxIds: 1_000, maxIdsPerUser: 1_000 }
  await publishAll(limits, 'backend', fresh(100))
  const [{ evicted }] = await publishAll({ ...limits, maxIds: 10 }, 'backend', fresh(3), 1_000)
  expect([evicted, (await inspect()).total]).toEqual([3, 100])
})
