import { expect, onTestFinished, test } from 'vitest'
import { LineConnection } from '../../support/wire/line-connection.ts'
import { eventually, RealFleet } from '../../support/upstream/real-fleet.ts'
import { GatewayProcess } from '../../support/topologies/gateway.ts'
import { startStableTrio } from '../../support/topologies/sentinel.ts'

const FEATURES = { directives: { history: [['room:*']], presence: [['room:*']] } }

test('a clean shutdown logs no warning', async () => {
  const gateway = await (await RealFleet.start()).add('a', FEATURES)
  const before = gateway.warnings(/./)
  await gateway.stop()
  expect(gateway.warnings(/./)).toEqual(before)
})

test('a broken link notifies only the holders of a plain subscription', async () => {
  const fleet = await RealFleet.start()
  await fleet.add('recorder', FEATURES)
  const gateway = await fleet.add('a', FEATURES)
  const follower = await LineConnection.follow(gateway.port, 'room:1')
  const watcher = await LineConnection.open(gateway.port)
  const plain = await LineConnection.open(gateway.port)
  plain.raw.command('SUBSCRIBE', 'news')
  watcher.raw.command('PRESENCE', 'WATCH', 'room:1')
  await eventually(() => gateway.ask('PUBSUB NUMSUB news')).toEqual(['news', 1])
  await gateway.link.stop()
  await fleet.upstream.ask('PUBLISH', 'room:1', 'meanwhile')
  await gateway.link.accept()
  await eventually(() => plain.raw.isClosed).toBe(true)
  await eventually(() => follower.events).toEqual(['meanwhile'])
  expect([follower.raw.isClosed, watcher.raw.isClosed]).toEqual([false, false])
})

test('a gap follows the last publish that a replaced master acknowledges', async () => {
  const trio = await startStableTrio()
  onTestFinished(() => trio.stop())
  const gateway = await GatewayProcess.start({
    upstream: trio.url,
    directives: ['--history', 'room:*'],
  })
  onTestFinished(() => gateway.stop())
  const former = await trio.master()
  const follower = await LineConnection.follow(gateway.port, 'room:1')
  await trio.failOver()
  await eventually(() => follower.events).toContain('gap')
  await eventually(async () => (await gateway.readiness()).isReady).toBe(true)
  const plain = await LineConnection.open(gateway.port)
  plain.raw.command('SUBSCRIBE', 'room:1')
  await eventually(() => plain.pushes('subscribe')).toHaveLength(1)
  const master = await trio.master()
  await master.ask('PUBLISH', 'room:1', 'kept')
  await eventually(() => follower.events.at(-1)).toBe('kept')

  await former.ask('PUBLISH', 'room:1', 'lost')
  // As the sentinels do after about ten seconds.
  await former.ask('REPLICAOF', '127.0.0.1', `${master.port}`)
  await eventually(() => follower.events.slice(-2)).toEqual(['kept', 'gap'])
  await eventually(() => plain.raw.isClosed).toBe(true)
})
