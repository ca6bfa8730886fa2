import { expect, onTestFinished, test } from 'vitest'
import { churnUpstream } from '../../support/churn.ts'
import { LineConnection } from '../../support/wire/line-connection.ts'
import { eventually, RealFleet, tokenOf } from '../../support/upstream/real-fleet.ts'
import { textOf } from '../../support/topologies/ask-node.ts'
import { variant, variants } from '../../support/variants.ts'

const MB = 1_048_576
const DATA = '{respcast:default:data}:'

/** Adds data of the application, until the upstream uses this much. */
async function fill(upstream, bytes) {
  const used = async () => /used_memory:(\d+)/.exec(textOf(await upstream.ask('INFO', 'memory')))[1]
  for (let at = 0; (await used()) < bytes; at++)
    await upstream.ask('SET', `${at}`, 'a'.repeat(50_000))
}

// `npm run measure -- churn` is the long form.
variant(
  'short-lived channels leave room for the application, and their memory returns',
  async () => {
    const load = { jobs: 30_000, seconds: 5, maxmemory: 10 * MB }
    const { start, end, ...result } = await churnUpstream(onTestFinished, load)
    expect(result).toMatchObject({ failedWrites: 0, recorded: load.jobs })
    expect(result.log).toContain(`history-max-memory ${2 * MB} and publish-max-ids 4194`)
    expect(result.log, 'a larger buffer would fill it').not.toContain('client-output-buffer-limit')
    expect(end - start).toBeLessThan(2 * MB)
  },
  180_000,
)

test('expired and evicted channels are a gap only for a page that missed a message', async () => {
  const fleet = await RealFleet.start()
  const history = [
    ['job:*', 'age', '1'],
    ['cursor:*', 'count', '0', 'age', '1'],
  ]
  const directives = { history, 'history-max-memory': '1mb' }
  const [a, b] = [await fleet.add('a', { directives }), await fleet.add('b', { directives })]
  const page = await LineConnection.open(a.port)
  for (const channel of ['job:done', 'job:quiet', 'job:missed']) await page.follow(channel)
  await a.ask('PUBLISH job:done a')
  await eventually(() => page.events).toEqual(['a'])
  const { position } = page
  page.raw.destroy()
  const field = async (name) => textOf(await fleet.upstream.ask('HGET', `${DATA}history`, name))
  await eventually(() => field('memory')).toBe('0')

  const backend = await LineConnection.open(fleet.upstream.port)
  const flood = Array.from({ length: 15_000 }, (_, at) => `job:${at}`)
  for (const channel of ['job:missed', 'cursor:1', ...flood])
    backend.raw.command('PUBLISH', channel, 'a')
  await eventually(() => field('head')).toBe('15003')
  await eventually(() => field('memory')).toBe('0')
  const keys = (await fleet.upstream.ask('KEYS', `${DATA}history:*`)).map(textOf)
  expect(keys.toSorted()).toEqual([`${DATA}history:floors`, `${DATA}history:members`])
  expect(
    await fleet.upstream.ask('MEMORY', 'USAGE', `${DATA}history:floors`, 'SAMPLES', '0'),
  ).toBeLessThan(MB / 4)

  const expected = {
    'job:done': [],
    'job:quiet': [],
    'cursor:2': [],
    'job:missed': ['gap'],
    'job:0': ['gap'],
    'job:14999': ['gap'],
    'cursor:1': ['gap'],
  }
  for (const [channel, events] of Object.entries(expected))
    expect((await LineConnection.follow(b.port, channel, position)).events, channel).toEqual(events)
})

test('a running gateway follows a lowered maxmemory, and evicts by fair shares once it is nearly full', async () => {
  const fleet = await RealFleet.start()
  const gateway = await fleet.add('a', { directives: { history: [['room:*'], ['job:*']] } })
  const backend = await LineConnection.open(fleet.upstream.port)
  backend.raw.command('PUBLISH', 'room:1', 'the oldest')
  for (let at = 0; at < 6_000; at++) backend.raw.command('PUBLISH', `job:${at}`, 'a')
  await eventually(() => gateway.metric('respcast_history_channels')).toBe(6_001)
  await fleet.upstream.ask('CONFIG', 'SET', 'maxmemory', '10mb')
  await eventually(() => gateway.metric('respcast_history_max_memory_bytes')).toBe(2 * MB)
  expect(await gateway.metric('respcast_history_channels')).toBe(6_001)
  await fill(fleet.upstream, 9.2 * MB)
  await eventually(() => gateway.metric('respcast_history_memory_bytes')).toBeLessThan(2 * MB)
  expect(await gateway.ask('XRANGE room:1 - +')).toHaveLength(1)
  expect(gateway.warnings(/evicting for history-max-memory/)).toHaveLength(1)
})

test.each(variants([1, 40]))(
  'a history of %i channels above a lowered limit stays, and a write evicts as much as it adds',
  async (channels) => {
    const fleet = await RealFleet.start()
    const directives = { history: [['room:*', 'count', '1000', 'bytes', '16mb']] }
    const gateway = await fleet.add('a', { directives })
    const rooms = Array.from({ length: channels }, (_, at) => `room:${at}`)
    const state = async (name) =>
      Number(textOf(await fleet.upstream.ask('HGET', `${DATA}history`, name)))
    let sent = 0
    const publish = async (count, bytes) => {
      for (let at = 0; at < count; at++)
        await fleet.upstream.ask('PUBLISH', rooms[sent++ % channels], 'a'.repeat(bytes))
      await eventually(() => state('head')).toBe(sent)
    }
    const kept = async () => {
      const lists = await Promise.all(rooms.map((room) => gateway.ask(`XRANGE ${room} - +`)))
      return lists.flat().length
    }
    // A lowered limit applies only after a check-in.
    const sweepTwice = async () => {
      for (let count = 0; count < 3; count++) {
        const beat = await state('beat')
        await eventually(() => state('beat')).toBeGreaterThan(beat)
      }
    }
    await publish(800, 10_000)
    await gateway.stop()
    await fleet.upstream.ask('CONFIG', 'SET', 'maxmemory', '25mb')
    await gateway.start()
    await sweepTwice()
    expect([await kept(), gateway.warnings(/evicting/)]).toEqual([800, []])

    await publish(30, 10)
    // One write each: a batch larger than a channel evicts it whole, with its small message.
    for (let count = 0; count < 100; count++) await publish(1, 10_000)
    await gateway.restart()
    await sweepTwice()
    expect(await kept()).toBe(829)
    await publish(5, 10_000)
    await eventually(() => gateway.warnings(/evicting for history-max-memory/)).toHaveLength(1)
  },
)

test('a write of large messages evicts as much as it adds from small channels', async () => {
  const fleet = await RealFleet.start()
  const directives = { history: [['room:*']], 'history-max-memory': '4mb' }
  await fleet.add('a', { directives })
  const state = async () =>
    (await fleet.upstream.ask('HMGET', `${DATA}history`, 'head', 'memory')).map(textOf).map(Number)
  const publish = (from, count, bytes) => {
    const script = `for at = ${from}, ${from + count - 1} do redis.call('PUBLISH', 'room:' .. at, string.rep('a', ${bytes})) end`
    return fleet.upstream.ask('EVAL', script, '0')
  }
  await publish(0, 7_000, 1)
  await eventually(async () => (await state())[0]).toBe(7_000)
  await publish(7_000, 8, 400_000)
  let [head, peak] = [0, 0]
  while (head < 7_008) {
    const now = await state()
    ;[head, peak] = [now[0], Math.max(peak, now[1])]
  }
  expect(peak).toBeLessThanOrEqual(4 * MB)
})

variant('ids above a lowered limit stay until the upstream is nearly full', async () => {
  const fleet = await RealFleet.start()
  const gateway = await fleet.add('a')
  const publishes = Array.from({ length: 6_000 }, (_, at) => `XPUBLISH ${at} news a`)
  await gateway.ask(...publishes)
  await fleet.upstream.ask('CONFIG', 'SET', 'maxmemory', '10mb')
  await gateway.restart()
  await gateway.ask('XPUBLISH new news a', ...publishes.slice(1))
  const total = async () => textOf(await fleet.upstream.ask('HGET', `${DATA}ids`, 'total'))
  expect([await total(), await gateway.metric('respcast_publish_repeats_total')]).toEqual([
    '6000',
    5_999,
  ])
  expect(gateway.warnings(/evicting for publish-max-ids/)).toHaveLength(1)
  await fill(fleet.upstream, 9.2 * MB)
  await gateway.restart()
  await expect.poll(total, { timeout: 60_000 }).toBe('4194')
  await eventually(() => gateway.warnings(/evicting for publish-max-ids/)).toHaveLength(1)
})

test('the public readiness is degraded as soon as the upstream is full, without any message', async () => {
  const fleet = await RealFleet.start()
  const { httpPort } = await fleet.add('a', { directives: { history: [['room:*']] } })
  const readiness = async () => (await fetch(`http://127.0.0.1:${httpPort}/readyz`)).json()
  for (const [maxmemory, status] of [
    ['1', 'degraded'],
    ['0', 'ready'],
  ]) {
    await fleet.upstream.ask('CONFIG', 'SET', 'maxmemory', maxmemory)
    await eventually(readiness).toEqual({ status })
  }
})

test('a gateway without rules removes the history and members that have expired', async () => {
  const fleet = await RealFleet.start()
  const { upstream } = fleet
  const history = [
    ['job:*', 'age', '5'],
    ['room:*', 'age', '3600'],
  ]
  const old = await fleet.add('old', { directives: { history, presence: [['room:*']] } })
  const page = await LineConnection.open(old.port, await tokenOf('ann'))
  await page.follow('room:1')
  await old.ask('PUBLISH job:1 a', 'PUBLISH room:1 a')
  const keys = async () => (await upstream.ask('KEYS', `${DATA}*:[lrh]:*`)).map(textOf)
  await eventually(keys).toHaveLength(4)
  await old.crash()
  const [holder] = await upstream.ask('ZRANGE', `${DATA}presence:holders`, '0', '0')
  await upstream.ask('ZINCRBY', `${DATA}presence:holders`, '-600000', textOf(holder))
  await fleet.add('new')
  await expect.poll(keys, { timeout: 60_000 }).toEqual([`${DATA}history:l:room:1`])
}, 120_000)
