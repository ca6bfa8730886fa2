import { expect, test } from 'vitest'
import { LineConnection } from '../../support/wire/line-connection.ts'
import { eventually, RealFleet, tokenOf, type Member } from '../../support/upstream/real-fleet.ts'
import type { Directives } from '../../support/core/settings.ts'
import { textOf } from '../../support/topologies/ask-node.ts'

const USUAL = 200
const PAYLOAD = 'x'.repeat(200)

/** Heartbeats and check-ins pass the same proxy. Ten times the usual size is far more than this. */
const BACKGROUND_BYTES = 30_000
/** An idle gateway sends these, so they are not counted. */
const BACKGROUND_COMMANDS =
  /^(eval|evalsha|time|hget|hmget|hset|hlen|hgetall|zadd|zrange|zscore|info|hello|ping|publish|role|xrange|xrevrange|pubsub\|(channels|numsub)|config\|get)$/

const DATA = '{respcast:default:data}'

const DIRECTIVES = {
  history: [['room:*', 'count', '100000', 'bytes', '16mb']],
  presence: [['room:*']],
  'presence-max-list': '50',
  'ws-max-subscriptions': '0',
  // Otherwise one row's channels are unsubscribed while a later row is counted.
  'upstream-linger': '600',
}

/** A gateway, and a channel that it has not cached yet. */
class Scene {
  readonly fleet: RealFleet
  readonly gateway: Member
  readonly channel: string
  readonly size: number
  client!: LineConnection
  followers: readonly LineConnection[] = []
  #epoch = 0
  #base = 0

  constructor(fleet: RealFleet, gateway: Member, channel: string, size: number) {
    this.fleet = fleet
    this.gateway = gateway
    this.channel = channel
    this.size = size
  }

  /** Keeps `size` messages in the channel. */
  async fill(): Promise<void> {
    ;[this.#epoch = 0, this.#base = 0] = await this.#head()
    await this.publish(this.size)
  }

  /** Resolves when the messages are recorded. In `channel`, `#` stands for the message's index. */
  async publish(count: number, channel = this.channel): Promise<void> {
    const [, before = 0] = await this.#head()
    const script = `for at = 1, ARGV[1] do redis.call('PUBLISH', (ARGV[2]:gsub('#', at)), ARGV[3]) end`
    await this.fleet.upstream.ask('EVAL', script, '0', `${count}`, channel, PAYLOAD)
    await eventually(async () => (await this.#head())[1]).toBe(before + count)
  }

  /** The position of a message of {@link fill}, from 1. */
  at(index: number): string {
    return `${this.#epoch}-${this.#base + index}`
  }

  async range(command: string, from: string, to: string, count: number): Promise<void> {
    const reply = await this.client.ask(command, this.channel, from, to, 'COUNT', `${count}`)
    expect(reply).toHaveLength(3 * count)
  }

  async follow(events: number, id: string, ...options: string[]): Promise<void> {
    await this.client.follow(this.channel, id, ...options)
    expect(this.client.events).toHaveLength(events)
  }

  /** Stores `size` members in the room, as another gateway would. */
  async crowd(): Promise<void> {
    const script = `for at = 1, ARGV[1] do
      redis.call('HSET', KEYS[1] .. ':r:' .. ARGV[2], 'jwt:' .. at, 'other, - - ' .. ARGV[3])
      redis.call('SADD', KEYS[1] .. ':h:other', #ARGV[2] .. ' ' .. ARGV[2] .. 'jwt:' .. at)
    end`
    const args = [`${DATA}:presence`, `${this.size}`, this.channel, PAYLOAD]
    await this.fleet.upstream.ask('EVAL', script, '1', ...args)
    const token = await tokenOf(this.channel, 0, { presence: ['*'] })
    this.client = await LineConnection.open(this.gateway.port, token)
  }

  /** Sends a command that only a push confirms, and waits for the room's count. */
  async move(command: string, count: number): Promise<void> {
    this.client.raw.command(command, this.channel)
    expect(await this.client.ask('PRESENCE', 'COUNT', this.channel)).toEqual([`${count}`])
  }

  async #head(): Promise<number[]> {
    const [position = ''] = await this.client.ask('XPOSITION')
    return position.split('-').map(Number)
  }
}

interface Row {
  readonly name: string
  /** By default it fills the channel. */
  readonly prepare?: (scene: Scene) => Promise<unknown>
  readonly run: (scene: Scene) => Promise<unknown>
}

/** None of these jobs grows with the size of its scene. */
const ROWS: readonly Row[] = [
  { name: 'XREVRANGE of the newest message', run: (one) => one.range('XREVRANGE', '+', '-', 1) },
  { name: 'XRANGE of the oldest message', run: (one) => one.range('XRANGE', '-', '+', 1) },
  {
    name: 'XRANGE from the middle',
    run: (one) => one.range('XRANGE', one.at(one.size / 2), '+', 10),
  },
  {
    name: 'XREVRANGE from the middle',
    run: (one) => one.range('XREVRANGE', one.at(one.size / 2), '-', 10),
  },
  { name: 'XSUBSCRIBE to new messages', run: (one) => one.follow(0, '$') },
  { name: 'XSUBSCRIBE with the last ten', run: (one) => one.follow(10, '+', 'COUNT', '10') },
  { name: 'XSUBSCRIBE from ten behind', run: (one) => one.follow(10, one.at(one.size - 10)) },
  { name: 'XSUBSCRIBE LATEST from the start', run: (one) => one.follow(1, '0', 'LATEST') },
  { name: 'XSUBSCRIBE from another epoch', run: (one) => one.follow(1, '5-0') },
  {
    name: 'XSUBSCRIBE from before a removed message',
    prepare: async (one) => {
      await one.fill()
      await one.client.ask('XTRIM', one.channel, 'MAXLEN', '0')
      await one.publish(one.size)
    },
    run: (one) => one.follow(1, one.at(1)),
  },
  { name: 'XPOSITION', run: (one) => one.client.ask('XPOSITION') },
  { name: 'XTRIM', run: (one) => one.client.ask('XTRIM', one.channel, 'MAXLEN', '0') },
  { name: 'XDEL', run: (one) => one.client.ask('XDEL', one.channel, one.at(one.size / 2)) },
  { name: 'PUBLISH, by kept messages', run: (one) => one.publish(1) },
  {
    name: 'PUBLISH, by channels',
    prepare: (one) => one.publish(one.size, `${one.channel}-#`),
    run: (one) => one.publish(1),
  },
  {
    name: 'XSUBSCRIBE from ten behind, by followers',
    prepare: async (one) => {
      await one.fill()
      const open = () => LineConnection.open(one.gateway.port)
      one.followers = await Promise.all(Array.from({ length: one.size / 40 }, open))
    },
    run: (one) =>
      Promise.all(one.followers.map((other) => other.follow(one.channel, one.at(one.size - 10)))),
  },
  {
    name: 'PRESENCE WATCH',
    prepare: (one) => one.crowd(),
    run: async (one) => {
      await one.client.ask('PRESENCE', 'WATCH', one.channel)
      await eventually(() => one.client.pushes('presence')).toHaveLength(1)
    },
  },
  {
    name: 'PRESENCE SCAN',
    prepare: (one) => one.crowd(),
    run: (one) => one.client.ask('PRESENCE', 'SCAN', one.channel, '1', 'COUNT', '10'),
  },
  {
    name: 'joining, PRESENCE SET, leaving and PRESENCE COUNT',
    prepare: (one) => one.crowd(),
    run: async (one) => {
      await one.move('SUBSCRIBE', one.size + 1)
      expect(await one.client.ask('PRESENCE', 'SET', one.channel, 'typing')).toEqual(['OK'])
      await one.move('UNSUBSCRIBE', one.size)
    },
  },
]

/** Counts the upstream's commands, including those of scripts, and the bytes between it and the gateway. */
async function costOf(
  { fleet, gateway }: Scene,
  run: () => Promise<unknown>,
  ignored = BACKGROUND_COMMANDS,
) {
  const read = async () => {
    const stats = textOf(await fleet.upstream.ask('INFO', 'commandstats'))
    const calls = [...stats.matchAll(/^cmdstat_([^:]+):calls=(\d+)/gm)]
      .filter(([, name = '']) => !ignored.test(name))
      .map(([, , count]) => Number(count))
    const bytes = [...gateway.link.passed('up'), ...gateway.link.passed('down')]
    return { commands: sum(calls), bytes: sum(bytes) }
  }
  const before = await read()
  await run()
  const after = await read()
  return { commands: after.commands - before.commands, bytes: after.bytes - before.bytes }
}

function sum(numbers: readonly number[]): number {
  return numbers.reduce((total, one) => total + one, 0)
}

/** Waits for the reindexing that follows a start. It visits every channel, which would count for the job that runs meanwhile. */
async function settledGateway(fleet: RealFleet, directives: Directives): Promise<Member> {
  const gateway = await fleet.add('a', { directives })
  await eventually(() => fleet.upstream.ask('HEXISTS', `${DATA}:history`, 'indexed')).toBe(1)
  return gateway
}

test('the cost to the upstream follows the job, not the size of a channel or room', async () => {
  const fleet = await RealFleet.start()
  const gateway = await settledGateway(fleet, DIRECTIVES)
  for (const [index, { name, prepare = (one: Scene) => one.fill(), run }] of ROWS.entries()) {
    const measure = async (size: number) => {
      const scene = new Scene(fleet, gateway, `room:${index}-${size}`, size)
      scene.client = await LineConnection.open(gateway.port)
      await prepare(scene)
      return costOf(scene, () => run(scene))
    }
    const [usual, large] = [await measure(USUAL), await measure(10 * USUAL)]
    // A binary search takes a few more steps.
    expect.soft(large.commands, `${name}: commands`).toBeLessThanOrEqual(2 * usual.commands)
    expect.soft(large.bytes, `${name}: bytes`).toBeLessThan(usual.bytes + BACKGROUND_BYTES)
  }
})

/** Each has a fleet of its own. Their own commands far outnumber those of an idle gateway, so all are counted. */
const JOBS = [
  {
    name: 'eviction',
    factor: 1,
    directives: (size: number) => ({ 'history-max-memory': `${size * 800}` }),
    prepare: (one: Scene) => one.publish(one.size, 'room:old:#'),
    run: (one: Scene) => one.publish(1_000, 'room:new:#'),
  },
  {
    name: 'expiry',
    factor: 10,
    directives: () => ({ history: [['room:*', 'age', '1']] }),
    run: async (one: Scene) => {
      await one.publish(one.size, 'room:#')
      await eventually(() => one.fleet.upstream.ask('EXISTS', `${DATA}:history:expiry`)).toBe(0)
    },
  },
  {
    name: 'the end of a lease',
    factor: 10,
    prepare: (one: Scene) => one.crowd(),
    run: async ({ fleet, client, channel }: Scene) => {
      await fleet.upstream.ask('ZADD', `${DATA}:presence:holders`, '1', 'other')
      await eventually(() => client.ask('PRESENCE', 'COUNT', channel)).toEqual(['0'])
    },
  },
]

test.each(JOBS)('$name costs the upstream at most in proportion to its work', async (job) => {
  const measure = async (size: number) => {
    const fleet = await RealFleet.start()
    const directives = { ...DIRECTIVES, ...job.directives?.(size) }
    const scene = new Scene(fleet, await settledGateway(fleet, directives), 'room:1', size)
    scene.client = await LineConnection.open(scene.gateway.port)
    await job.prepare?.(scene)
    return costOf(scene, () => job.run(scene), /^info$/)
  }
  const [usual, large] = await Promise.all([measure(USUAL), measure(10 * USUAL)])
  expect(large.commands).toBeLessThan(2 * job.factor * usual.commands)
  expect(large.bytes).toBeLessThan(2 * job.factor * usual.bytes + BACKGROUND_BYTES)
})

test('a gateway that reconnects reads only what its followers have missed', async () => {
  const fleet = await RealFleet.start()
  const recorder = await fleet.add('a', { directives: DIRECTIVES })
  const gateway = await fleet.add('b', { directives: DIRECTIVES })
  const scene = new Scene(fleet, recorder, 'room:1', 10 * USUAL)
  scene.client = await LineConnection.open(recorder.port)
  await scene.fill()
  const follower = await LineConnection.follow(gateway.port, scene.channel, '0')
  await gateway.link.stop()
  await scene.publish(10)
  await gateway.link.accept()
  await eventually(() => follower.events).toEqual(Array(scene.size + 10).fill(PAYLOAD))
  expect(sum(gateway.link.passed('down'))).toBeLessThan((scene.size * PAYLOAD.length) / 4)
})
