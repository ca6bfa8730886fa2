/** XREAD on gateways, which serve it from their caches. */
import { describe, expect, onTestFinished, test } from 'vitest'
import { UNAVAILABLE } from '../../../server/history/store.ts'
import type { Plain } from '../../support/wire/ask.ts'
import { Dice } from '../../support/model/dice.ts'
import { callerAt, type Caller } from '../../support/upstream/gateway-on.ts'
import { LineConnection } from '../../support/wire/line-connection.ts'
import { eventually, RealFleet, tokenOf, type Member } from '../../support/upstream/real-fleet.ts'
import { startServer } from '../../support/server.ts'
import type { Directives } from '../../support/core/settings.ts'
import { textOf } from '../../support/topologies/ask-node.ts'

type Streams = readonly (readonly [channel: string, entries: readonly [string, string[]][]])[]

/** The position and payload of each entry of a reply. */
function entriesOf(reply: Plain): (readonly [position: string, payload: string])[] {
  if (typeof reply === 'string') throw new Error(reply)
  return ((reply ?? []) as Streams).flatMap(([, entries]) =>
    entries.map(([position, [, payload = '']]) => [position, payload] as const),
  )
}

const payloadsOf = (reply: Plain): string[] => entriesOf(reply).map(([, payload]) => payload)

/** Reads `room:1` as a worker does, until nothing is left. @returns The payloads, with `gap` for each GAP. */
async function readAll(call: Caller, from: string, count = 2): Promise<string[]> {
  const seen: string[] = []
  for (let position = from; seen.length < 5_000;) {
    const reply = await call('XREAD', 'COUNT', `${count}`, 'STREAMS', 'room:1', position)
    if (reply === null) break
    const gap = typeof reply === 'string' ? /^-GAP room:1 (\S+)$/.exec(reply)?.[1] : undefined
    for (const [at, payload] of gap ? [[gap, 'gap'] as const] : entriesOf(reply)) {
      position = at
      seen.push(payload)
    }
  }
  return seen
}

async function bed(names: readonly string[], more: Directives = {}) {
  const fleet = await RealFleet.start()
  const directives = { history: 'room:*', 'upstream-gap-tcp': 'ignore', ...more }
  const gateways = await Promise.all(names.map((name) => fleet.add(name, { directives })))
  const [a, b = a] = gateways as [Member, ...Member[]]
  const head = async (): Promise<string> => String(await a.ask('XPOSITION'))
  /** Publishes at the upstream. @returns The position of the last message. */
  const record = async (...payloads: string[]): Promise<string> => {
    const number = Number((await head()).split('-')[1]) + payloads.length
    const call = await callerAt(fleet.upstream)
    for (const payload of payloads) await call('PUBLISH', 'room:1', payload)
    await eventually(head).toMatch(new RegExp(`-${number}$`))
    return head()
  }
  /** The channels that any gateway has in its cache. */
  const cached = async (): Promise<string> =>
    ((await fleet.upstream.ask('PUBSUB', 'SHARDCHANNELS', '*:c:*')) as Uint8Array[])
      .map((name) => textOf(name).split(':c:')[1])
      .join()
  return { fleet, a, b, head, record, cached }
}

type Bed = Awaited<ReturnType<typeof bed>>

/** Starts a read that waits. */
async function blocked(gateway: Member, ...streams: string[]): Promise<{ reply: Promise<Plain> }> {
  const reply = (await callerAt(gateway))('XREAD', 'BLOCK', '0', 'STREAMS', ...streams)
  await eventually(() => gateway.ask('INFO clients')).toContain('blocked_clients:1\r')
  return { reply }
}

/** On a busy machine, recording may pause before the new epoch begins. A worker then reads again. */
async function expectGapOfNewEpoch(reply: Promise<Plain>, gateway: Member, position: string) {
  const gap = /^-GAP room:1 \d+-0$/
  expect(await reply).toEqual(expect.toBeOneOf([expect.stringMatching(gap), `-${UNAVAILABLE}`]))
  await eventually(() => gateway.ask(`XREAD STREAMS room:1 ${position}`)).toMatch(gap)
}

describe('a blocked read', () => {
  test('is woken by a publish anywhere, also after upstream-linger', async () => {
    const { fleet, a, b, cached } = await bed(['a', 'b'], { 'upstream-linger': '0' })
    for (const [at, publisher] of [fleet.upstream, a, b].entries()) {
      const { reply } = await blocked(b, 'room:0', 'room:1', '$', '$')
      await (
        await callerAt(publisher)
      )('PUBLISH', 'room:1', `${at}`)
      expect(payloadsOf(await reply)).toEqual([`${at}`])
    }
    const { reply } = await blocked(b, 'room:1', '$')
    await b.ask('XREAD STREAMS room:2 $')
    await eventually(cached).toBe('room:1')
    await a.ask('XPUBLISH 1 room:1 late')
    expect(payloadsOf(await reply)).toEqual(['late'])
    await eventually(cached).toBe('')
  })

  test('gets what the others recorded while its gateway had lost the upstream', async () => {
    const { a, b, record } = await bed(['a', 'b'])
    const { reply } = await blocked(b, 'room:1', '$')
    await b.link.stop()
    await eventually(() => b.problems()).not.toEqual([])
    await a.ready()
    await record('meanwhile')
    await b.link.accept()
    expect(payloadsOf(await reply)).toEqual(['meanwhile'])
  })

  test('times out while the upstream is down, and gets GAP when it returns empty', async () => {
    const { fleet, a, b, record } = await bed(['a', 'b'])
    const position = await record('lost')
    const { reply } = await blocked(a, 'room:1', position)
    const short = (await callerAt(b))('XREAD', 'BLOCK', '500', 'STREAMS', 'room:1', position)
    await b.ask('XREAD STREAMS room:1 $')
    await fleet.upstream.kill()
    expect(await short).toBeNull()
    await fleet.upstream.start()
    await expectGapOfNewEpoch(reply, a, position)
  })

  test('gets GAP for a message that is too large to keep', async () => {
    const { b, record } = await bed(['a', 'b'], { history: 'room:* bytes 10' })
    const { reply } = await blocked(b, 'room:1', '$')
    const position = await record('x'.repeat(11))
    expect(await reply).toBe(`-GAP room:1 ${position}`)
  })

  test('gets TRYAGAIN when recording pauses', async () => {
    const { fleet, a } = await bed(['a'])
    const { reply } = await blocked(a, 'room:1', '$')
    await fleet.upstream.ask('CONFIG', 'SET', 'maxmemory', '1')
    await fleet.upstream.ask('PUBLISH', 'room:1', 'unrecorded')
    expect(await reply).toMatch(/^-TRYAGAIN /)
  })
})

describe('a reader gets one GAP, and then everything that is kept after the loss,', () => {
  /** Reads with a cold cache, with the newest message in it, and with all. The gateway must not linger. */
  async function expectReads({ a, cached }: Bed, from: string, expected: readonly string[]) {
    const call = await callerAt(a)
    expect(await readAll(call, from)).toEqual(expected)
    await eventually(cached).toBe('')
    for (const id of ['+', '0']) {
      await call('XREAD', 'STREAMS', 'room:1', id)
      expect(await readAll(call, from), `after ${id}`).toEqual(expected)
    }
  }

  test('after trimming', async () => {
    const own = await bed(['a'], { history: 'room:* count 3', 'upstream-linger': '0' })
    const { a, record } = own
    const first = await record('a')
    const second = await record('b')
    await record('c', 'd', 'e')
    await expectReads(own, first, ['gap', 'c', 'd', 'e'])
    expect(await readAll(await callerAt(a), second)).toEqual(['c', 'd', 'e'])
    await a.ask('XTRIM room:1 MAXLEN 0')
    await record('f')
    expect(await readAll(await callerAt(a), second)).toEqual(['gap', 'f'])
  })

  test('after the messages of each earlier epoch', async () => {
    const own = await bed(['a'], { 'upstream-linger': '0' })
    const { a, record } = own
    const first = await record('a')
    await record('b', 'c', 'd')
    await a.restart()
    await record('e')
    await a.restart()
    await record('f', 'g')
    await expectReads(own, first, ['b', 'c', 'd', 'gap', 'e', 'gap', 'f', 'g'])
  })

  test('after FLUSHALL, where numbers start again', async () => {
    const own = await bed(['a'], { 'upstream-linger': '0' })
    const { fleet, a, head, record } = own
    const old = await record('a', 'b')
    const { reply } = await blocked(a, 'room:1', old)
    await fleet.upstream.ask('FLUSHALL')
    await expectGapOfNewEpoch(reply, a, old)
    await eventually(head).toMatch(/-0$/)
    await record('c', 'd', 'e')
    await expectReads(own, old, ['gap', 'c', 'd', 'e'])
  })
})

test('a resume position of a follower skips no message of an earlier epoch', async () => {
  const { a, record } = await bed(['a'])
  await record('a', 'b', 'c')
  await a.restart()
  await record('d')
  const follower = await LineConnection.follow(a.port, 'room:1', '0', 'WITHTIME')
  const resume = follower.pushes('xmessage')[0]?.[5] ?? ''
  expect(await readAll(await callerAt(a), resume)).toEqual(['b', 'c', 'gap', 'd'])
})

test('a backlog of several pages is read completely', async () => {
  const { a, head, record } = await bed(['a'], { history: 'room:* count 1200' })
  const start = await head()
  const payloads = Array.from({ length: 1_250 }, (_, at) => `${at}`)
  await record(...payloads)
  await a.ask('XREAD STREAMS room:1 +')
  expect(await readAll(await callerAt(a), start, 100)).toEqual(['gap', ...payloads.slice(50)])
})

test.each([1, 2])('a gateway answers as a standalone server does: seed %i', async (seed) => {
  const directives = { history: 'room:* count 5 bytes 40' }
  const { a, b } = await bed(['a', 'b'], directives)
  const alone = await startServer({ directives })
  onTestFinished(() => alone.stop())
  const sides = await Promise.all(
    [[alone], [a, b]].map(async (servers) => {
      const calls = await Promise.all(servers.map((server) => callerAt(server)))
      const [epoch = ''] = ((await (calls[0] as Caller)('XPOSITION')) as string).split('-')
      return { calls, epoch }
    }),
  )
  const dice = new Dice(seed)
  /** Sends a command to both sides. `E` stands for the epoch of each. */
  const both = (...command: string[]): Promise<string[]> => {
    const at = dice.below(2)
    return Promise.all(
      sides.map(async ({ calls, epoch }) => {
        const call = calls[at % calls.length] as Caller
        const reply = await call(...command.map((word) => word.replace(/^E-/, `${epoch}-`)))
        return JSON.stringify(reply)
          .replaceAll(`${epoch}-`, 'E-')
          .replaceAll(/"time","\d+"/g, 'time')
      }),
    )
  }
  let [head, gaps, entries] = [0, 0, 0]
  // New rooms all the time, so that caches are cold, partly warm and warm.
  for (let round = 0; round < 25; round++) {
    const rooms = [`room:${round}`, `room:${round + 1}`, `room:${dice.below(round + 1)}`]
    for (let count = dice.below(14); count > 0; count--) {
      const payload = `${++head}`.padEnd(dice.oneIn(12) ? 41 : dice.below(14), '.')
      const room = dice.pick(rooms)
      for (const { calls } of sides) await calls[0]?.('PUBLISH', room, payload)
    }
    await eventually(() => both('XPOSITION')).toEqual([`"E-${head}"`, `"E-${head}"`])
    if (dice.oneIn(5)) await both('XTRIM', dice.pick(rooms), 'MAXLEN', '0')
    for (let reads = 0; reads < 8; reads++) {
      const channels = dice.several(1, 2, () => dice.pick(rooms))
      const ids = channels.map(() =>
        dice.oneIn(2)
          ? `E-${Math.max(0, head + 1 - dice.below(16))}`
          : dice.pick(['$', '+', '+', '0', '1-1', '9999999999999-1']),
      )
      const command = ['XREAD', 'COUNT', `${dice.below(4)}`, 'STREAMS', ...channels, ...ids]
      const [expected = '', actual] = await both(...command)
      expect(actual, `round ${round}: ${command.join(' ')}`).toBe(expected)
      gaps += Number(expected.includes('GAP'))
      entries += Number(expected.includes('payload'))
    }
  }
  expect(Math.min(gaps, entries)).toBeGreaterThan(20)
})

describe('the events feed', () => {
  const FEED = '__respcast__:events'
  const directives = {
    presence: 'room:*',
    history: `${FEED} count 1000`,
    'notify-events': 'members occupancy sessions feed',
  }
  const ROOMS = [
    ...[
      'plain',
      '"q\\u0041\\',
      '\0\x01\r\n\x1f\x7f',
      '%1 %s',
      '\xc3\xa9\xe2\x80\xa8\xf0\x9f\x98\x80',
    ],
    // The edges of valid UTF-8, and a byte order mark.
    '\xc2\x80\xe0\xa0\x80\xed\x9f\xbf\xee\x80\x80\xf0\x90\x80\x80\xf4\x8f\xbf\xbf\xef\xbb\xbf',
    // Stray, cut, overlong, a surrogate, too high, and one sequence inside another.
    ...['\xff', '\x80\0', '\xe2\x82', 'a\0\xc3', '\xc0\x80', '\xe0\x9f\xbf', '\xf0\x8f\xbf\xbf'],
    ...['\xed\xa0\x80', '\xf4\x90\x80\x80', '\xe2\xc3\xa9\x82\xac', '\xc3\xa9\xa9'],
  ].map((name) => `room:${name}`)

  /** A user joins and leaves each room, while a worker reads with a new connection each time. */
  async function eventsAt(users: { port: number }, workers: readonly { port: number }[]) {
    const events: unknown[] = []
    let position = (await (await callerAt(users))('XPOSITION')) as string
    const readUpTo = async (count: number): Promise<void> => {
      const call = await callerAt(workers[events.length % workers.length] ?? users)
      while (events.length < count) {
        const reply = await call('XREAD', 'BLOCK', '0', 'STREAMS', FEED, position)
        for (const [at, payload] of entriesOf(reply)) {
          const text = new TextDecoder('utf8', { fatal: true }).decode(
            Buffer.from(payload, 'latin1'),
          )
          const event = JSON.parse(text) as object
          events.push('id' in event ? { ...event, id: typeof event.id } : event)
          position = at
        }
      }
    }
    const session = await LineConnection.open(users.port, await tokenOf('é"'))
    await readUpTo(1)
    for (const command of ['SUBSCRIBE', 'UNSUBSCRIBE']) {
      for (const room of ROOMS) {
        const count = events.length + 2
        session.raw.command(command, room)
        await readUpTo(count)
      }
    }
    session.raw.destroy()
    await readUpTo(events.length + 1)
    return events
  }

  test('has the same JSON as on a standalone server, for any room name', async () => {
    const { a, b } = await bed(['a', 'b'], directives)
    const alone = await startServer({ directives })
    onTestFinished(() => alone.stop())
    const expected = await eventsAt(alone, [alone])
    expect(expected).toHaveLength(2 + 4 * ROOMS.length)
    expect(expected).toContainEqual({ type: 'join', channel: 'room:plain', user: 'jwt:é"' })
    expect(expected).toContainEqual({ type: 'vacated', b64channel: btoa('room:\xff') })
    expect(await eventsAt(a, [a, b, b])).toEqual(expected)
  })
})

test('a backlog stays cached for its next page, beyond upstream-linger', async () => {
  const { a, record, cached } = await bed(['a'], { 'upstream-linger': '0' })
  await record('1', '2')
  const [streams, unfinished] = (await a.ask('XREAD PAGE 1 STREAMS room:1 room:2 0 0')) as Plain[]
  expect([payloadsOf(streams), unfinished]).toEqual([['1'], ['room:1']])
  await eventually(cached).toBe('room:1')
})
