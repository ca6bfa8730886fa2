import { expect, onTestFinished, test } from 'vitest'
import { keySlot } from '../../../server/foundation/base/key-slot.ts'
import { LineConnection } from '../../support/wire/line-connection.ts'
import { connectRaw } from '../../support/wire/resp-client.ts'
import { eventually, RealFleet, tokenOf, type Member } from '../../support/upstream/real-fleet.ts'
import { textOf } from '../../support/topologies/ask-node.ts'
import { startStableCluster } from '../../support/topologies/cluster.ts'

const KEY = '{respcast:default:data}:presence'
const directives = { presence: [['room:*']], 'upstream-gap-tcp': 'ignore' }
const PLAIN = [null, null]

async function logIn({ port }: Member, sub: string): Promise<LineConnection> {
  return LineConnection.open(port, await tokenOf(sub, 0, { presence: ['*'] }))
}

/** Ann is in both rooms, and a watcher has seen that. Her state in `room:mark` is a barrier for the watcher. */
async function rooms(fleet: RealFleet, upstream: Record<string, string> = {}) {
  const gateway = await fleet.add('a', { directives: { ...directives, ...upstream } })
  const [ann, watcher] = [await logIn(gateway, 'ann'), await LineConnection.open(gateway.port)]
  ann.raw.command('SUBSCRIBE', 'room:1', 'room:mark')
  for (const room of ['room:1', 'room:mark']) {
    await watcher.ask('PRESENCE', 'WATCH', room)
    await eventually(() => watcher.view(room).members).toEqual({ 'jwt:ann': PLAIN })
  }
  const barrier = async (mark: string): Promise<void> => {
    await eventually(() => ann.ask('PRESENCE', 'SET', 'room:mark', mark)).toEqual(['OK'])
    await eventually(() => watcher.view('room:mark').members).toEqual({ 'jwt:ann': [null, mark] })
  }
  return { gateway, watcher, barrier, members: () => watcher.view('room:1').members }
}

test('watchers do not keep a join that a deposed cluster master runs late', async () => {
  const cluster = await startStableCluster()
  onTestFinished(() => cluster.stop())
  const { gateway, barrier, members } = await rooms(await RealFleet.start(), {
    upstream: cluster.url,
  })
  const master = await cluster.ownerOf(keySlot(KEY))
  const roles = await Promise.all(cluster.nodes.map((node) => node.ask('INFO', 'replication')))
  const replica = cluster.nodes.find((_, at) =>
    textOf(roles[at]).includes(`master_port:${master.port}\r`),
  )
  const bob = await logIn(gateway, 'bob')

  master.pause()
  bob.raw.command('SUBSCRIBE', 'room:1')
  await bob.ask('PING')
  await replica?.ask('CLUSTER', 'FAILOVER', 'TAKEOVER')
  await eventually(members).toEqual({ 'jwt:ann': PLAIN, 'jwt:bob': PLAIN })
  bob.raw.command('UNSUBSCRIBE')
  await eventually(members).toEqual({ 'jwt:ann': PLAIN })
  master.resume()
  await eventually(() => master.role()).toBe('slave')

  await barrier('resumed')
  await eventually(members).toEqual({ 'jwt:ann': PLAIN })
})

test.each([
  ['another origin', '0 0123456789abcdef'],
  ['no origin', ''],
])('watchers do not keep changes with %s that the room lacks', async (_, origin) => {
  const fleet = await RealFleet.start()
  const { watcher, barrier, members } = await rooms(fleet)
  const join = '7 4 jwt:bob- - '
  const leave = '7 0 jwt:ann'
  const state = '7 8 jwt:ann- 4 away'
  const bursts = [
    [`2 ${join}`],
    [`0 ${leave}`],
    [`1 ${state}`],
    [`2 ${join}`, `1 ${leave}`],
    ['900 7 0 jwt:bob'],
  ]
  for (const [at, burst] of bursts.entries()) {
    for (const change of burst)
      await fleet.upstream.ask('SPUBLISH', `${KEY}:c:room:1`, change + origin)
    await barrier(`${at}`)
    await eventually(members).toEqual({ 'jwt:ann': PLAIN })
    expect(watcher.view('room:1').count).toBe(1)
  }
})

test('a change costs no snapshot once its origin is known, and watchers see none', async () => {
  const fleet = await RealFleet.start()
  const { watcher, barrier } = await rooms(fleet)
  // Leases are renewed with HGETALL too, so the command's statistics would not do.
  const monitor = await connectRaw(fleet.upstream.port)
  onTestFinished(() => monitor.destroy())
  await monitor.assertReply(['MONITOR'], '+OK\r\n')
  await barrier('first')
  await barrier('second')
  await fleet.upstream.ask('ECHO', 'end')
  const lines = []
  while (!lines.at(-1)?.endsWith('"end"')) lines.push(await monitor.takeLine())
  const ofRoom = lines.filter((line) => line.includes(`"${KEY}:r:room:mark"`))
  expect(ofRoom).not.toEqual([])
  expect(ofRoom.filter((line) => line.includes('"HGETALL"'))).toEqual([])

  // Each gateway that connects renews the origin.
  await fleet.add('b', { directives })
  await barrier('third')
  await barrier('fourth')
  expect(watcher.view('room:mark').types.slice(1)).not.toContain('snapshot')
})
