import { expect, test } from 'vitest'
import { LineConnection } from '../../support/line-connection.ts'
import { eventually, RealFleet } from '../../support/real-fleet.ts'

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
