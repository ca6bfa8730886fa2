import { expect, test } from 'vitest'
import { prefixOf } from '../../../server/history/shares.ts'
import { itemsOf } from '../../../server/fleet/upstream/replies.ts'
import { Dice } from '../../support/model/dice.ts'
import { LineConnection } from '../../support/wire/line-connection.ts'
import { eventually, RealFleet } from '../../support/upstream/real-fleet.ts'
import { textOf } from '../../support/topologies/ask-node.ts'

const STATE = '{respcast:default:data}:history'
const HEADS = ['room:', 'user:', '__respcast__:']

/** Reads the index and the accounts at one moment. */
const DUMP = `return {redis.call('HGETALL', KEYS[1] .. ':index'), redis.call('HGETALL', KEYS[1] .. ':shares'),
  redis.call('ZRANGE', KEYS[1] .. ':ranks', 0, -1)}`

function pairsOf(items: readonly string[]): [string, string][] {
  return items.flatMap((name, at) => (at % 2 ? [] : [[name, items[at + 1] ?? '']]))
}

async function fleetOf(maxMemory: number, ...options: string[]) {
  const fleet = await RealFleet.start()
  const history = HEADS.map((head) => [`${head}*`, ...options])
  const directives = { history, 'history-max-memory': `${maxMemory}` }
  const gateway = await fleet.add('a', { directives })
  const { upstream } = fleet
  const backend = await LineConnection.open(upstream.port)
  const field = async (name: string) => textOf(await upstream.ask('HGET', STATE, name))
  const publish = async (channels: readonly string[]): Promise<void> => {
    const head = Number(await field('head'))
    for (const channel of channels) backend.raw.command('PUBLISH', channel, 'a')
    await eventually(() => field('head')).toBe(`${head + channels.length}`)
  }
  /** The stored accounts, and those that follow from the index. */
  const accounts = async () => {
    const reply = itemsOf(await upstream.ask('EVAL', DUMP, '1', STATE))
    const [index = [], shares = [], ranks = []] = reply.map((one) => itemsOf(one).map(textOf))
    const expected = { sizes: new Map<string, number>(), ranks: new Set<string>() }
    for (const [channel, line] of pairsOf(index)) {
      const [, last = '', , , size, rule] = line.split(' ')
      const prefix = prefixOf(channel, HEADS[Number(rule)]?.length ?? 0)
      for (const name of new Set(['', prefix ?? ''])) {
        const account = `${rule} ${name.length} ${name}`
        expected.sizes.set(account, (expected.sizes.get(account) ?? 0) + Number(size))
        expected.ranks.add(account + last.padStart(16, '0') + channel)
      }
    }
    const sizes = pairsOf(shares).filter(([name]) => /^\d/.test(name))
    const stored = new Map(sizes.map(([name, size]) => [name, Number(size)]))
    return { stored: { sizes: stored, ranks: new Set(ranks.slice(1)) }, expected }
  }
  const expectExact = async (): Promise<void> => {
    const { stored, expected } = await accounts()
    expect(stored).toEqual(expected)
  }
  return { gateway, upstream, field, publish, expectExact }
}

const names = (prefix: string, count: number): string[] =>
  Array.from({ length: count }, (_, at) => `${prefix}${at}`)

test('the accounts follow writes, evictions, XDEL, XTRIM and expiry', async () => {
  const { gateway, upstream, field, publish, expectExact } = await fleetOf(60_000, 'age', '2')
  const dice = new Dice(1)
  const prefixes = [
    'room:',
    'room:a:',
    'user:a:',
    'user:b:c:',
    'user::',
    '__respcast__:join:user:a:',
  ]
  for (let round = 0; round < 6; round++) {
    const channels = Array.from({ length: 200 }, () => `${dice.pick(prefixes)}${dice.below(40)}`)
    await publish(channels)
    const newest = String(await gateway.ask('XPOSITION'))
    await gateway.ask(`XDEL ${channels.at(-1)} ${newest}`)
    await expectExact()
    await gateway.ask(`XTRIM ${channels.at(-1)} MAXLEN 0`)
    await expectExact()
    expect(Number(await field('memory'))).toBeLessThanOrEqual(60_000)
  }
  await eventually(() => upstream.ask('EXISTS', `${STATE}:expiry`)).toBe(0)
  await expectExact()
})

test('channels that were stored without accounts get their share', async () => {
  const { gateway, upstream, field, publish, expectExact } = await fleetOf(2_000_000)
  await publish([...names('room:', 1_200), ...names('user:eve:', 1_200)])
  await gateway.stop()
  await upstream.ask('DEL', `${STATE}:shares`, `${STATE}:ranks`)
  await upstream.ask('HDEL', STATE, 'tallied', 'stamp')
  // Data stored by an earlier release can have this field.
  await upstream.ask('HSET', STATE, 'mixed', '1')
  await gateway.start()
  await eventually(() => field('tallied')).toBe('2400')
  await publish(names('user:eve:more', 2_000))
  await expectExact()
  expect(await gateway.ask('XRANGE room:0 - +')).toHaveLength(1)
  expect(await gateway.ask('XRANGE user:eve:0 - +')).toEqual([])
})

test.each([
  ['DEL', 'ranks'],
  ['DEL', 'shares'],
  ['ZADD', 'ranks', '0', '0 0 0000000000000000room:gone'],
])('damaged accounts are tallied again: %s %s', async (command, key, ...rest) => {
  const { upstream, field, publish, expectExact } = await fleetOf(60_000)
  await publish(names('room:', 100))
  await upstream.ask(command, `${STATE}:${key}`, ...rest)
  for (const prefix of ['room:a', 'room:b']) await publish(names(prefix, 1))
  expect(Number(await field('memory'))).toBeLessThanOrEqual(60_000)
  await expectExact()
})

test('a recorder warns how long an evicted channel lasted', async () => {
  const { gateway, upstream, publish } = await fleetOf(2_000, 'age', '100000')
  const warnings = () => gateway.warnings(/^history evicted before its age/)
  await publish(names('user:', 3))
  expect(warnings()).toEqual([])
  // Makes the message of the first channel 10,000 s older.
  const list = `${STATE}:l:user:0`
  const [epoch, number, atMs, ...rest] = textOf(await upstream.ask('LINDEX', list, '0')).split(' ')
  await upstream.ask(
    'LSET',
    list,
    '0',
    [epoch, number, Number(atMs) - 10_000_000, ...rest].join(' '),
  )
  await publish(['user:3', 'user:4'])
  await eventually(warnings).toMatchObject([
    { rule: 'user:*', keptSeconds: expect.closeTo(10_000, -3), ageSeconds: 100_000 },
  ])
})
