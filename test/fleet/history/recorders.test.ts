import { describe, expect, test } from 'vitest'
import { LineConnection } from '../../support/wire/line-connection.ts'
import { eventually, RealFleet, type Member } from '../../support/upstream/real-fleet.ts'
import { textOf } from '../../support/topologies/ask-node.ts'

const STATE = '{respcast:default:data}:history'
const rules = (...lines: string[]) => ({
  directives: { history: lines.map((line) => line.split(' ')) },
})
const ROOMS = rules('room:*')

/** A fleet whose gateways start one after the other, so that the first is the writer and the second the standby. */
async function fleetOf(...names: string[]) {
  const fleet = await RealFleet.start()
  const members: Member[] = []
  for (const name of names) members.push(await fleet.add(name, ROOMS))
  const publish = async (...payloads: string[]): Promise<void> => {
    for (const payload of payloads) await fleet.upstream.ask('PUBLISH', 'room:1', payload)
  }
  const follow = (member: Member, id?: string) => LineConnection.follow(member.port, 'room:1', id)
  return { fleet, members: members as [Member, Member, Member], publish, follow }
}

describe('recorders', () => {
  test('are two, and lose nothing in a rolling restart', async () => {
    const { fleet, members, publish, follow } = await fleetOf('a', 'b', 'c')
    const start = (await follow(members[0])).position
    expect(await fleet.upstream.ask('PUBLISH', 'room:2', 'x')).toBe(2)
    for (const member of members) {
      await publish(`${member.name}1`)
      await member.stop()
      await publish(`${member.name}2`)
      await member.start()
    }
    const follower = await follow(members[0], start)
    await eventually(() => follower.events).toEqual(['a1', 'a2', 'b1', 'b2', 'c1', 'c2'])
  })

  test('wait for a successor if both stop at once', async () => {
    const { members, publish, follow } = await fleetOf('a', 'b', 'c')
    const [a, b, c] = members
    const start = (await follow(c)).position
    await publish('before')
    await Promise.all([a.stop(), b.stop(), publish('meanwhile')])
    await publish('after')
    const follower = await follow(c, start)
    await eventually(() => follower.events).toEqual(['before', 'meanwhile', 'after'])
  })

  test.each(['its next run', 'a third gateway'])(
    'hand over to %s while a crashed one is still a member',
    async (successor) => {
      const { fleet, members, publish, follow } = await fleetOf('a', 'b')
      const [a, b] = members
      const last = successor === 'a third gateway' ? await fleet.add('c', ROOMS) : a
      const start = (await follow(b)).position
      await a.crash()
      if (last === a) await a.start()
      await publish('before')
      await b.stop()
      await publish('after')
      const follower = await follow(last, start)
      await eventually(() => follower.events).toEqual(['before', 'after'])
    },
  )

  test('record the first message after both have crashed', async () => {
    const [a, b] = (await fleetOf('a', 'b')).members
    await Promise.all([a.crash(), b.crash()])
    await a.start()
    expect(await a.ask('PUBLISH room:1 first')).toBe(1)
    await eventually(() => a.ask('XRANGE room:1 - +')).toHaveLength(1)
  })

  test('replace a writer that falls silent, and write nothing twice when it returns', async () => {
    const { members, publish, follow } = await fleetOf('a', 'b')
    const [atA, atB] = [await follow(members[0]), await follow(members[1])]
    await publish('1')
    await eventually(() => atB.events).toEqual(['1'])
    members[0].link.hold('up')
    await publish('2', '3')
    await eventually(() => atB.events).toEqual(['1', '2', '3'])
    members[0].link.release()
    await publish('4')
    for (const one of [atA, atB]) await eventually(() => one.events).toEqual(['1', '2', '3', '4'])
  })

  test('let the followers of a disconnected gateway catch up without a gap', async () => {
    const { members, publish, follow } = await fleetOf('a', 'b')
    const follower = await follow(members[0])
    await members[0].link.stop()
    await publish('1', '2')
    await members[0].link.accept()
    await publish('3')
    await eventually(() => follower.events).toEqual(['1', '2', '3'])
    expect(follower.raw.isClosed).toBe(false)
  })

  test('announce messages that only a dead recorder heard', async () => {
    const { fleet, members, publish, follow } = await fleetOf('a')
    const start = (await follow(members[0])).position
    // The recorder hears and answers, but cannot write.
    await fleet.upstream.ask('CONFIG', 'SET', 'maxmemory', '1')
    await publish('lost')
    const b = await fleet.add('b', { ...ROOMS, isUnready: true })
    await eventually(() => b.metric('respcast_history_recorders')).toBe(2)
    await members[0].stop()
    await publish('kept')
    await fleet.upstream.ask('CONFIG', 'SET', 'maxmemory', '0')
    await b.ready()
    const follower = await follow(b, start)
    await eventually(() => follower.events[0]).toBe('gap')
    await eventually(async () => ((await b.ask('XRANGE room:1 - +')) as string[]).flat(2)).toEqual([
      expect.any(String),
      'payload',
      'kept',
    ])
  })

  test('begin a new epoch when a sole gateway restarts, and keep what was recorded', async () => {
    const { members, publish, follow } = await fleetOf('a')
    await publish('1')
    const before = await follow(members[0], '0')
    await eventually(() => before.events).toEqual(['1'])
    await members[0].stop()
    await publish('missed')
    await members[0].start()
    expect((await follow(members[0], before.position)).events).toEqual(['gap'])
    const last = await follow(members[0], '0')
    await publish('2')
    await eventually(() => last.events).toEqual(['1', '2'])
  })

  test.each(['FLUSHALL', 'restart'])('announce the loss of all data: %s', async (fault) => {
    const { fleet, members, publish, follow } = await fleetOf('a', 'b')
    const follower = await follow(members[1])
    await publish('1')
    await eventually(() => follower.events).toEqual(['1'])
    await (fault === 'restart' ? fleet.restartEmpty() : fleet.upstream.ask(fault))
    await eventually(() => follower.events).toEqual(['1', 'gap'])
    await publish('2')
    await eventually(() => follower.events).toEqual(['1', 'gap', '2'])
  })

  test('treat a list that disagrees with its index as a gap', async () => {
    const { fleet, members, publish, follow } = await fleetOf('a', 'b')
    const live = await follow(members[0])
    const start = live.position
    await publish('1', '2')
    await eventually(() => live.events).toHaveLength(2)
    await fleet.upstream.ask('LPOP', `${STATE}:l:room:1`)
    expect((await follow(members[1], start)).events).toEqual(['gap'])
  })

  test('end the epoch when a script fails halfway', async () => {
    const { fleet, members, publish, follow } = await fleetOf('a')
    const follower = await follow(members[0])
    await fleet.upstream.ask('SET', `${STATE}:l:room:2`, 'no list')
    await fleet.upstream.ask('PUBLISH', 'room:2', 'x')
    await eventually(() => follower.events).toEqual(['gap'])
    await publish('1')
    await eventually(() => follower.events).toEqual(['gap', '1'])
  })

  test('remove expired messages from the upstream', async () => {
    const fleet = await RealFleet.start()
    await fleet.add('a', rules('room:* age 1'))
    await fleet.upstream.ask('PUBLISH', 'room:1', 'a')
    const stored = async (field: string) => textOf(await fleet.upstream.ask('HGET', STATE, field))
    await eventually(() => stored('head')).toBe('1')
    await eventually(() => stored('memory')).toBe('0')
    expect(await fleet.upstream.ask('EXISTS', `${STATE}:l:room:1`, `${STATE}:expiry`)).toBe(0)
    expect(await stored('format')).toBe('1')
  })

  test('switch rules once all gateways agree, with a new epoch only for other globs', async () => {
    const { members, publish, follow } = await fleetOf('a', 'b')
    const [a, b] = members
    const epoch = async () => String(await a.ask('XPOSITION')).split('-')[0]
    const first = await epoch()
    for (const member of members) await member.restart(rules('room:* count 1'))
    await eventually(() => a.lines.some(({ msg }) => msg.includes('rules are in effect'))).toBe(
      true,
    )
    await publish('1', '2')
    await eventually(async () => String(await a.ask('XRANGE room:1 - +'))).toMatch(
      /^[^,]+,payload,2$/,
    )
    expect(await epoch()).toBe(first)

    await a.restart(rules('chat:*'))
    expect(await a.ask('XRANGE chat:1 - +')).toMatch(/^-NOHISTORY/)
    const follower = await follow(a)
    await b.restart(rules('chat:*'))
    await follower.raw.closed
    await eventually(() => a.ask('XRANGE chat:1 - +')).toEqual([])
    expect(await epoch()).not.toBe(first)
  })

  test('leave another format alone, and say so', async () => {
    const fleet = await RealFleet.start()
    await fleet.upstream.ask('HSET', STATE, 'format', '2')
    const a = await fleet.add('a', { ...ROOMS, isUnready: true })
    await eventually(async () => (await a.problems()).join()).toContain('history has format 2')
    await eventually(() => a.ask('XPOSITION')).toBe('-TRYAGAIN history is not available')
    expect(await fleet.upstream.ask('HLEN', STATE)).toBe(1)
  })
})

test('PUBLISH counts a recorder on all channels with the literal start of a rule', async () => {
  const gateway = await (await RealFleet.start()).add('a', rules('doc:*:chat'))
  const counts = []
  for (const channel of ['doc:1:chat', 'doc:1:cursor', 'news'])
    counts.push(await gateway.ask(`PUBLISH ${channel} x`))
  expect(counts).toEqual([1, 1, 0])
  expect(await gateway.ask('PUBSUB NUMSUB doc:1:cursor')).toEqual(['doc:1:cursor', 0])
})
