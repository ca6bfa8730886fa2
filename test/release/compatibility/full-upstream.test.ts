import { join } from 'node:path'
import { Redis } from 'ioredis'
import { expect, onTestFinished, test } from 'vitest'
import { buildServer } from '../../compatibility/support/commits.ts'
import { folderWith } from '../../support/folder.ts'
import { ROOT } from '../../support/process.ts'
import { LineConnection } from '../../support/wire/line-connection.ts'
import { GatewayProcess } from '../../support/topologies/gateway.ts'
import { Node } from '../../support/topologies/node.ts'

const MB = 1_048_576
const STATE = '{respcast:default:data}:history'
const RULES = ['job:* count 1 age 1', 'room:* count 100 age 3600']
const ROOMS = Array.from({ length: 200 }, (_, at) => `room:${at}`)

const eventually = (read) => expect.poll(read, { timeout: 60_000 })

test.each(['starts a new gateway first', 'stops an old gateway first'])(
  'a rolling upgrade from 0.4.0 that %s frees a full upstream, and loses no kept message',
  async (order) => {
    const release = folderWith()
    await buildServer('47f8fe20', release)
    const node = await Node.start()
    onTestFinished(() => node.stop())
    const redis = new Redis(node.port, node.host)
    onTestFinished(() => redis.disconnect())
    const used = async () => Number(/used_memory:(\d+)/.exec(await redis.info('memory'))?.[1])
    const write = () => redis.set('session', 'a').catch(({ message }) => message)
    const start = async (options = {}) => {
      const gateway = await GatewayProcess.start({
        upstream: `redis://127.0.0.1:${node.port}`,
        directives: [
          ...RULES.flatMap((rule) => ['--history', ...rule.split(' ')]),
          ...['--drain-grace-seconds', '0', '--drain-seconds', '0'],
        ],
        ...options,
      })
      onTestFinished(() => gateway.stop())
      return gateway
    }
    const dist = join(release, 'dist')
    const olds = [await start({ dist }), await start({ dist })]
    const admin = await LineConnection.open(olds[0].port)
    const banned = await olds[0].mint('eve', undefined, Date.now() - 5_000)
    await admin.ask('TOKEN', 'REVOKE', 'SUB', 'eve')
    const [position] = await admin.ask('XPOSITION')

    // The oldest messages, and 4 of the 5 MB that the new limit allows.
    const payloads = Array.from({ length: 60 }, (_, at) => `${at}`.padEnd(200, '.'))
    for (const room of ROOMS) await Promise.all(payloads.map((one) => redis.publish(room, one)))
    await eventually(() => redis.hget(STATE, 'head')).toBe('12000')
    const before = await used()
    let jobs = 0
    for (let round = 0; round < 115; round++) {
      await Promise.all(Array.from({ length: 1_000 }, () => redis.publish(`job:${jobs++}`, 'a')))
      await eventually(() => redis.hget(STATE, 'head')).toBe(`${12_000 + jobs}`)
    }
    await eventually(() => redis.zcard(`${STATE}:expiry`)).toBe(ROOMS.length)
    // Set last, because under it the expiring jobs approach the limit in ever smaller steps.
    await redis.config('SET', 'maxmemory', '25mb')
    expect(await write()).toContain('OOM')
    await redis.publish('room:0', 'held by the recorders')
    await eventually(async () => (await olds[0].readiness()).body).toContain('OOM')

    let gateway
    for (const old of olds) {
      if (order.startsWith('stops')) await old.kill('SIGTERM')
      gateway = await start()
      await eventually(async () => Number(await redis.hget(STATE, 'head'))).toBe(12_001 + jobs)
      await old.kill('SIGTERM')
    }
    await eventually(() => redis.hlen(`${STATE}:index`)).toBe(ROOMS.length)
    expect(await write()).toBe('OK')
    // Valkey finishes shrinking the hash tables of two sorted sets, about 1 MB each, only with later writes.
    await eventually(async () => (await used()) - before).toBeLessThan(3 * MB)
    for (const room of ROOMS) {
      const { events } = await LineConnection.follow(gateway.port, room, position)
      expect(events, room).toEqual(
        room === 'room:0' ? [...payloads, 'held by the recorders'] : payloads,
      )
    }
    expect((await LineConnection.follow(gateway.port, 'job:0', position)).events).toEqual(['gap'])
    const login = await (await LineConnection.open(gateway.port)).ask('AUTH', 'jwt', banned)
    expect(login.join()).toContain('revoked')
  },
  400_000,
)

test('an upgrade from 0.4.0 keeps the history of an upstream that is a third full', async () => {
  const release = folderWith()
  await buildServer('47f8fe20', release)
  const node = await Node.start({ directives: ['--maxmemory', '128mb'] })
  onTestFinished(() => node.stop())
  const redis = new Redis(node.port, node.host)
  onTestFinished(() => redis.disconnect())
  const gateway = await GatewayProcess.start({
    upstream: `redis://127.0.0.1:${node.port}`,
    directives: ['--history', ...RULES[1].split(' ')],
    dist: join(release, 'dist'),
  })
  onTestFinished(() => gateway.stop())
  const rooms = ROOMS.slice(0, 40)
  const keptAfterSweeps = async () => {
    for (let count = 0; count < 5; count++) {
      const beat = await redis.hget(STATE, 'beat')
      await eventually(() => redis.hget(STATE, 'beat')).not.toBe(beat)
    }
    const reader = new Redis(gateway.port)
    const lists = await Promise.all(rooms.map((room) => reader.xrange(room, '-', '+')))
    reader.disconnect()
    return lists.flat().length
  }
  for (let round = 0; round < 100; round++) {
    await Promise.all(rooms.map((room) => redis.publish(room, 'a'.repeat(10_000))))
    await eventually(() => redis.hget(STATE, 'head')).toBe(`${(round + 1) * rooms.length}`)
  }
  expect(await keptAfterSweeps(), 'on 0.4.0').toBe(4_000)

  await gateway.kill('SIGTERM')
  gateway.setup = { ...gateway.setup, dist: join(ROOT, 'dist') }
  await gateway.start()
  expect(await keptAfterSweeps()).toBe(4_000)
}, 400_000)
