import { expect, test } from 'vitest'
import { LineConnection } from '../../support/wire/line-connection.ts'
import { eventually, RealFleet, tokenOf } from '../../support/upstream/real-fleet.ts'
import { variants } from '../../support/variants.ts'

const ROOMS = { directives: { history: [['room:*']] } }

test.each(
  variants([
    ['OOM', 'CONFIG SET maxmemory 1', 'CONFIG SET maxmemory 0'],
    ['NOREPLICAS', 'CONFIG SET min-replicas-to-write 1', 'CONFIG SET min-replicas-to-write 0'],
    ['NOPERM', 'ACL SETUSER default -lindex', 'ACL SETUSER default +lindex'],
  ]),
)('every gateway reports a pause, and recovers: %s', async (cause, fault, repair) => {
  const fleet = await RealFleet.start()
  const { upstream } = fleet
  const writer = await fleet.add('a', ROOMS)
  // The third does not record.
  const members = [writer, await fleet.add('b', ROOMS), await fleet.add('c', ROOMS)]
  const followers = await Promise.all(
    members.map(({ port }) => LineConnection.follow(port, 'room:1')),
  )
  await upstream.ask(...fault.split(' '))
  await upstream.ask('PUBLISH', 'room:1', 'held')
  await writer.ask('XTRIM room:2 MAXLEN 0')
  for (const follower of followers) await eventually(() => follower.events).toContain('gap')
  for (const member of members) {
    expect((await member.problems()).join()).toContain(cause)
    expect(await member.metric('respcast_history_paused')).toBe(1)
    expect(await member.ask('HELLO 3', 'XSUBSCRIBE STREAMS room:1 $')).toMatch(/^-TRYAGAIN/)
  }

  await upstream.ask(...repair.split(' '))
  for (const member of members) {
    await member.ready()
    expect(await member.metric('respcast_history_paused')).toBe(0)
  }
  await upstream.ask('PUBLISH', 'room:1', 'next')
  for (const follower of followers) {
    await eventually(() => follower.events.toSorted()).toEqual(['gap', 'held', 'next'])
  }
})

test('followers get a gap while no gateway can record', async () => {
  const fleet = await RealFleet.start()
  const a = await fleet.add('a', ROOMS)
  const follower = await LineConnection.follow(a.port, 'room:1')
  await fleet.upstream.ask('ACL', 'SETUSER', 'default', '-psubscribe')
  a.link.cutAll()
  await eventually(() => follower.events).toEqual(['gap'])
  expect(await a.metric('respcast_history_paused')).toBe(1)
})

test('at maxmemory the public health check keeps passing, also at a gateway that starts', async () => {
  const fleet = await RealFleet.start()
  const options = { directives: { ...ROOMS.directives, presence: 'room:*' } }
  const a = await fleet.add('a', options)
  const statusAt = async ({ httpPort }) =>
    (await fetch(`http://127.0.0.1:${httpPort}/readyz`)).status
  await fleet.upstream.ask('CONFIG', 'SET', 'maxmemory', '1')
  await fleet.upstream.ask('PUBLISH', 'room:1', 'held')
  const member = await LineConnection.open(a.port, await tokenOf('ann'))
  await member.follow('room:2')
  const statuses = new Set()
  await eventually(async () => {
    statuses.add(await statusAt(a))
    return a.metric('respcast_history_paused')
  }).toBe(1)
  expect([...statuses, await statusAt(a)]).toEqual([200, 200])
  expect(await (await fetch(`http://127.0.0.1:${a.httpPort}/readyz`)).json()).toEqual({
    status: 'degraded',
  })
  const b = await fleet.add('b', { ...options, isUnready: true })
  await eventually(async () => [await statusAt(b), await b.problems()]).toEqual([
    200,
    expect.anything(),
  ])
  await a.link.stop()
  await eventually(() => statusAt(a)).toBe(503)
})
