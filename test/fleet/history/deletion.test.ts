import { describe, expect, test } from 'vitest'
import { scanAll, testDeletion } from '../../integration/history/deletion.suite.ts'
import { LineConnection } from '../../support/wire/line-connection.ts'
import { eventually, RealFleet } from '../../support/upstream/real-fleet.ts'
import type { Directives } from '../../support/core/settings.ts'
import { textOf } from '../../support/topologies/ask-node.ts'

const STATE = '{respcast:default:data}:history'
const LIST = `${STATE}:l:room:1`
const ROOMS = { history: [['room:*', 'count', '5000']] }

async function twoGateways(directives: Directives) {
  const fleet = await RealFleet.start()
  const [a, b] = [await fleet.add('a', { directives }), await fleet.add('b', { directives })]
  return { fleet, upstream: fleet.upstream, a, b }
}

/** Two gateways. The second has cached the messages `bad` and `good`. */
async function cached(more: Directives = {}) {
  const bed = await twoGateways({ ...ROOMS, ...more })
  const live = await LineConnection.follow(bed.b.port, 'room:1')
  for (const payload of ['bad', 'good']) await bed.a.ask(`PUBLISH room:1 ${payload}`)
  await eventually(() => live.events).toHaveLength(2)
  const replay = async () => (await LineConnection.follow(bed.b.port, 'room:1', '0')).events
  return { ...bed, replay, bad: live.pushes('xmessage')[0]?.[3] ?? '' }
}

describe('deletion on gateways', () => {
  testDeletion(async (directives) => {
    const { a, b } = await twoGateways(directives)
    return {
      servers: () => [a, b],
      async restart() {
        await a.restart()
        await b.restart()
      },
    }
  })
})

test.each(['XDEL', 'XTRIM'])(
  '%s waits until a gateway that hears nothing is fenced',
  async (name) => {
    const { a, b, bad, replay } = await cached({ 'upstream-lease': '3' })
    b.link.hold('down')
    const isTrim = name === 'XTRIM'
    expect(await a.ask(`${name} room:1 ${isTrim ? 'MAXLEN 0' : bad}`)).toBe(isTrim ? 2 : 1)
    expect(await b.ask('HELLO 3', 'XSUBSCRIBE STREAMS room:1 0')).toMatch(/^-TRYAGAIN/)
    b.link.release()
    await b.ready()
    expect(await replay()).toEqual(isTrim ? [] : ['good'])
  },
)

test('XDEL names a gateway that neither confirms nor is fenced, and can be repeated', async () => {
  const { a, b, bad, replay } = await cached({ 'upstream-lease': '600' })
  b.link.hold('down')
  expect(await a.ask(`XDEL room:1 ${bad}`)).toMatch(/^-NOREPLICAS .*not confirmed by b:/)
  const repeated = a.ask(`XDEL room:1 ${bad}`)
  b.link.release()
  expect(await repeated).toBe(0)
  await b.ready()
  expect(await replay()).toEqual(['good'])
})

test('a recorder that missed the write of a message does not bring it back', async () => {
  const { upstream, a, b, replay } = await cached()
  const live = await LineConnection.follow(a.port, 'room:1')
  b.link.hold('up')
  await a.ask('PUBLISH room:1 worse')
  await eventually(() => live.events).toEqual(['worse'])
  const deleted = a.ask(`XDEL room:1 ${live.position}`)
  await eventually(() => upstream.ask('LLEN', LIST)).toBe(2)
  b.link.release()
  expect(await deleted).toBe(1)
  await a.stop()
  await b.ask('PUBLISH room:1 next', 'XSCAN 0')
  await eventually(replay).toEqual(['bad', 'good', 'next'])
})

test('XDEL ignores the records that a stopped gateway of an earlier release left', async () => {
  const { upstream, a, bad, replay } = await cached()
  const record = '{"id":"1","name":"old","isDraining":true}'
  await upstream.ask('HSET', `${STATE}:members`, '1', `${Date.now() - 1_000} 00 ${record}`)
  expect(await a.ask(`XDEL room:1 ${bad}`)).toBe(1)
  expect(await replay()).toEqual(['good'])
})

test('XDEL works without LSET and LREM, and above maxmemory', async () => {
  const { upstream, a, bad } = await cached()
  await upstream.ask('EVAL', "for at = 1, 2500 do redis.call('PUBLISH', 'room:1', at) end", '0')
  await a.ask('XSCAN 0')
  const rest = await upstream.ask('LRANGE', LIST, '1', '-1')
  expect(rest).toHaveLength(2_501)
  await upstream.ask('ACL', 'SETUSER', 'default', '-lset', '-lrem')
  await upstream.ask('CONFIG', 'SET', 'maxmemory', '1')
  expect(await a.ask(`XDEL room:1 ${bad}`)).toBe(1)
  expect(await upstream.ask('LRANGE', LIST, '0', '-1')).toEqual(rest)
  expect(await upstream.ask('ACL', 'LOG')).toEqual([])
})

test('XDEL takes both positions of a message from an earlier epoch', async () => {
  const { a, b, bad } = await cached()
  await b.stop()
  await a.restart()
  const resume = String(await a.ask('XPOSITION'))
  expect(resume.split('-')[0]).not.toBe(bad.split('-')[0])
  expect(await a.ask(`XDEL room:1 ${bad} ${resume}`)).toBe(2)
})

test('XSCAN 0 waits for acknowledged messages that are not recorded yet', async () => {
  const { fleet, upstream } = await twoGateways(ROOMS)
  // The third does not record.
  const c = await fleet.add('c', { directives: ROOMS })
  await upstream.ask('CONFIG', 'SET', 'maxmemory', '1')
  await c.ask('PUBLISH room:1 late')
  expect(await c.ask('XSCAN 0')).toMatch(/^-TRYAGAIN/)
  await upstream.ask('CONFIG', 'SET', 'maxmemory', '0')
  expect(await c.ask('XSCAN 0')).toEqual(['0', ['room:1'], 0])
})

test('XTRIM erases an acknowledged message that is not recorded yet', async () => {
  const { fleet, a, b } = await twoGateways(ROOMS)
  const c = await fleet.add('c', { directives: ROOMS })
  const client = await LineConnection.open(c.port)
  for (const recorder of [a, b]) recorder.link.hold('up')
  await client.ask('PUBLISH', 'room:1', 'late')
  const trimmed = client.ask('XTRIM', 'room:1', 'MAXLEN', '0')
  // A round trip to the upstream, behind the first step of XTRIM.
  await c.ask('XPOSITION')
  for (const recorder of [a, b]) recorder.link.release()
  expect(await trimmed).toEqual(['1'])
  expect(await c.ask('XSCAN 0', 'XRANGE room:1 - +')).toEqual([])
})

test('XTRIM in a pipeline erases exactly the messages before it', async () => {
  const { a } = await twoGateways(ROOMS)
  const { raw } = await LineConnection.open(a.port)
  const rooms = Array.from({ length: 30 }, (_, at) => `room:${at}`)
  for (const room of rooms)
    raw.send(`PUBLISH ${room} before\r\nXTRIM ${room} MAXLEN 0\r\nPUBLISH ${room} after\r\n`)
  for (let left = rooms.length * 3; left > 0; left--) expect(await raw.takeLine()).toMatch(/^:/)
  await a.ask('XSCAN 0')
  for (const room of rooms)
    expect(await a.ask(`XRANGE ${room} - +`)).toEqual([[expect.any(String), ['payload', 'after']]])
})

test('XTRIM frees memory while recording is stuck above maxmemory', async () => {
  const { upstream, a } = await cached()
  await upstream.ask('CONFIG', 'SET', 'maxmemory', '1')
  await a.ask('PUBLISH room:2 late')
  expect(await a.ask('XTRIM room:1 MAXLEN 0')).toBe(2)
  expect(await upstream.ask('EXISTS', LIST)).toBe(0)
})

test('XSCAN starts over in a new epoch', async () => {
  const { upstream, a } = await twoGateways(ROOMS)
  await upstream.ask('EVAL', "for at = 1, 700 do redis.call('PUBLISH', 'room:' .. at, '') end", '0')
  const epoch = async () => textOf(await upstream.ask('HGET', STATE, 'epoch'))
  const before = await epoch()
  const later = new Set<string>()
  await scanAll(await LineConnection.open(a.port), [], async (page) => {
    if ((await epoch()) !== before) return page.forEach((channel) => later.add(channel))
    await upstream.ask('HSET', STATE, 'broken', '1')
    await eventually(epoch).not.toBe(before)
  })
  expect(later.size).toBe(700)
})
