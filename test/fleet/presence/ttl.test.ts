import { describe, expect, onTestFinished, test } from 'vitest'
import { BATCH_CHANGES } from '../../../server/presence/upstream/scripts.ts'
import { LineConnection } from '../../support/wire/line-connection.ts'
import { eventually, RealFleet, tokenOf } from '../../support/upstream/real-fleet.ts'
import { GatewayProcess } from '../../support/topologies/gateway.ts'
import { gatewayRules } from '../../support/upstream/upstream-user.ts'

const KEY = '{respcast:default:data}:presence'
const DAY = '86400000'

async function member(port: number, ...rooms: string[]) {
  const tab = await LineConnection.open(port, await tokenOf('ann', 0, { presence: ['*'] }))
  tab.raw.command('SUBSCRIBE', ...rooms)
  await tab.ask('PING')
  return tab
}

/** Ann and a watcher are at a gateway whose upstream user has only the documented permissions. */
async function room() {
  const fleet = await RealFleet.start()
  const rules = gatewayRules('--presence', 'room:*')
  await fleet.upstream.ask('ACL', 'SETUSER', 'gateways', 'on', '>long-and-random', ...rules)
  const { port } = await fleet.add('a', {
    directives: { presence: 'room:*', 'upstream-user': 'gateways' },
    env: { RESPCAST_CONF_UPSTREAM_PASSWORD: 'long-and-random' },
  })
  const [ann, watcher] = [await member(port, 'room:1'), await LineConnection.open(port)]
  await watcher.ask('PRESENCE', 'WATCH', 'room:1')
  return {
    ...{ fleet, port, ann },
    state: () => watcher.view('room:1').members?.['jwt:ann']?.[1],
    ttlKeys: () => fleet.upstream.ask('EXISTS', `${KEY}:deadlines`, `${KEY}:expiring`),
    /** Moves the deadlines of these rooms into the past. */
    age: (...rooms: string[]) => {
      const items = rooms.flatMap((name) => ['1', `${name.length} ${name}jwt:ann`])
      return fleet.upstream.ask('ZADD', `${KEY}:deadlines`, 'XX', 'CH', ...items)
    },
  }
}

describe('a state with a TTL', () => {
  test('expires after the gateway that set it is killed', async () => {
    const { fleet, state, ttlKeys, age } = await room()
    const doomed = await GatewayProcess.start({
      upstream: `redis://127.0.0.1:${fleet.upstream.port}`,
      directives: ['--presence', 'room:*'],
    })
    onTestFinished(() => doomed.stop())
    const tab = await member(doomed.port, 'room:1')
    expect(await tab.ask('PRESENCE', 'SET', 'room:1', 'typing', 'PX', DAY)).toEqual(['OK'])
    await eventually(state).toBe('typing')
    await doomed.kill('SIGKILL')
    // A short TTL could end before the kill.
    expect(await age('room:1')).toBe(1)
    await eventually(state).toBeNull()
    expect(await ttlKeys()).toBe(0)
  })

  test('leaves no key behind when it is replaced, or its user leaves', async () => {
    const { ann, ttlKeys } = await room()
    await ann.ask('PRESENCE', 'SET', 'room:1', 'typing', 'PX', DAY)
    expect(await ttlKeys()).toBe(2)
    await ann.ask('PRESENCE', 'SET', 'room:1', 'typing')
    expect(await ttlKeys()).toBe(0)
    await ann.ask('PRESENCE', 'SET', 'room:1', 'typing', 'PX', DAY)
    ann.raw.command('UNSUBSCRIBE')
    await eventually(ttlKeys).toBe(0)
  })

  test('yields to NX once it is due', async () => {
    const { ann, age, ttlKeys } = await room()
    await ann.ask('PRESENCE', 'SET', 'room:1', 'typing', 'PX', DAY)
    await age('room:1')
    expect(await ann.ask('PRESENCE', 'SET', 'room:1', 'away', 'NX')).toEqual(['OK'])
    expect(await ttlKeys()).toBe(0)
  })

  test('does not bring back a member that is gone', async () => {
    const { fleet, ann, age, ttlKeys } = await room()
    const field = [`${KEY}:r:room:1`, 'jwt:ann']
    await ann.ask('PRESENCE', 'SET', 'room:1', 'typing', 'PX', DAY)
    await fleet.upstream.ask('HDEL', ...field)
    await age('room:1')
    await eventually(ttlKeys).toBe(0)
    expect(await fleet.upstream.ask('HGET', ...field)).toBeNull()
  })

  test('expires although more than a batch is due', async () => {
    const { port, state, age, ttlKeys } = await room()
    const rooms = Array.from({ length: BATCH_CHANGES + 50 }, (_, at) => `room:${at}`)
    const tab = await member(port, ...rooms)
    await Promise.all(rooms.map((name) => tab.ask('PRESENCE', 'SET', name, 'typing', 'PX', DAY)))
    await eventually(state).toBe('typing')
    expect(await age(...rooms)).toBe(rooms.length)
    await eventually(ttlKeys).toBe(0)
    await eventually(state).toBeNull()
  })
})
