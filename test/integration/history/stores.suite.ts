import { expect, test } from 'vitest'
import type { Launch } from '../../support/deployments.ts'
import { Dice } from '../../support/model/dice.ts'
import { LineConnection } from '../../support/wire/line-connection.ts'
import { eventually, tokenOf } from '../../support/upstream/real-fleet.ts'
import type { Directives } from '../../support/core/settings.ts'

/** The tests that both stores of history must pass. */
export function testHistoryStore(launch: Launch): void {
  async function bed(rule: string, more: Directives = {}) {
    const ports = await launch({ history: [rule.split(' ')], ...more })
    const [backend, reader] = [
      await LineConnection.open(ports.backend),
      await LineConnection.open(ports.first),
    ]
    const position = async (): Promise<string> => (await reader.ask('XPOSITION'))[0] ?? ''
    const numberOf = (id: string): number => Number(id.split('-')[1])
    /** Resolves when all of them are recorded. */
    const publish = async (channel: string, ...payloads: string[]): Promise<void> => {
      const before = numberOf(await position())
      for (const payload of payloads) backend.raw.command('PUBLISH', channel, payload)
      await eventually(async () => numberOf(await position())).toBe(before + payloads.length)
    }
    const range = async (channel: string): Promise<string[]> =>
      (await reader.ask('XRANGE', channel, '-', '+')).filter((_word, at) => at % 3 === 2)
    const follow = (channel: string, id?: string, ...options: string[]) =>
      LineConnection.follow(ports.second, channel, id, ...options)
    return { ports, reader, position, publish, range, follow }
  }

  test('delivers live, resumes elsewhere, and gives a message the same position', async () => {
    const { ports, publish, follow } = await bed('room:*')
    const live = await LineConnection.follow(ports.first, 'room:\xff 7')
    const start = live.position
    await publish('room:\xff 7', 'a', '', '1 2 3 \r\n\xfe')
    await publish('room:8', 'other')
    const resumed = await follow('room:\xff 7', start)
    await publish('room:\xff 7', 'd')
    for (const one of [live, resumed]) {
      await eventually(() => one.events).toEqual(['a', '', '1 2 3 \r\n\xfe', 'd'])
    }
    expect(resumed.pushes('xmessage')).toEqual(live.pushes('xmessage'))
    expect((await follow('room:\xff 7', '+', 'COUNT', '2')).events).toHaveLength(2)
    expect((await follow('room:\xff 7', '0', 'LATEST')).events).toEqual(['d'])
    expect((await follow('room:9', start)).events).toEqual([])
  })

  test('keeps count and bytes, and reports what is gone as a gap', async () => {
    const { position, publish, range, follow } = await bed('room:* count 3 bytes 10')
    const start = await position()
    await publish('room:1', 'a', 'b', 'c')
    expect((await follow('room:1', start)).events).toEqual(['a', 'b', 'c'])
    await publish('room:1', 'd')
    await publish('room:2', '123456', '1234', '1')
    expect([await range('room:1'), await range('room:2')]).toEqual([
      ['b', 'c', 'd'],
      ['1234', '1'],
    ])
    for (const channel of ['room:1', 'room:2']) {
      expect((await follow(channel, start)).events).toEqual(['gap'])
    }
    const live = await follow('room:3')
    await publish('room:3', 'a', 'far too large', 'b')
    await eventually(() => live.events).toEqual(['a', 'gap', 'b'])
    expect(await range('room:3')).toEqual(['a', 'b'])
  })

  test('delivers under count 0, and keeps nothing', async () => {
    const { publish, range, follow } = await bed('room:* count 0')
    const live = await follow('room:1')
    const start = live.position
    await publish('room:1', 'a')
    await eventually(() => live.events).toEqual(['a'])
    expect(await range('room:1')).toEqual([])
    expect((await follow('room:1', start)).events).toEqual(['gap'])
    expect((await follow('room:1', live.position)).events).toEqual([])
  })

  test('replays more than one page', async () => {
    const { publish, follow } = await bed('room:* count 5000 bytes 16mb')
    const payloads = Array.from({ length: 3_000 }, (_, at) => `${at}`.padEnd(at % 700))
    await publish('room:1', ...payloads)
    expect((await follow('room:1', '0')).events).toEqual(payloads)
  })

  test('answers every range and start, whatever was read before', async () => {
    const { ports, reader, position, publish } = await bed('room:* count 40 bytes 16mb')
    const dice = new Dice(1)
    for (let room = 0; room < 12; room++) {
      const channel = `room:${room}`
      const [epoch, base = 0] = (await position()).split('-').map(Number)
      const idOf = (index: number): string => `${epoch}-${base + index + 1}`
      // Large payloads make a range span several reads of the upstream.
      const bytes = room % 3 === 0 ? 20_000 : 0
      let total = 0
      const add = (count: number): Promise<void> =>
        publish(channel, ...Array.from({ length: count }, () => `${total++}`.padEnd(bytes)))
      await add(30 + dice.below(20))
      for (let step = 0; step < 8; step++) {
        const kept = Array.from({ length: total }, (_, index) => index).slice(-40)
        const [from, count] = [dice.below(total), dice.pick([0, 1, 5, 100])]
        const to = dice.oneIn(2) ? from + dice.below(20) : Infinity
        const [start, end] = [idOf(from), to === Infinity ? '+' : idOf(to)]
        const within = kept.filter((index) => index >= from && index <= to)
        const read = async (...words: string[]): Promise<number[]> => {
          const reply = await reader.ask(...words, 'COUNT', `${count}`)
          return reply.filter((_word, at) => at % 3 === 2).map(Number)
        }
        const replay = async (id: string, ...options: string[]) => {
          const { events } = await LineConnection.follow(ports.first, channel, id, ...options)
          return events.map((event) => (event === 'gap' ? event : Number(event)))
        }
        const missed = kept.filter((index) => index > from)
        const cases = [
          () => [read('XRANGE', channel, start, end), within.slice(0, count)],
          () => [read('XREVRANGE', channel, end, start), within.toReversed().slice(0, count)],
          () => [
            read('XRANGE', channel, start, end, 'STRICT'),
            // The error line has no payload.
            from < total - 40 ? [] : within.slice(0, count),
          ],
          () => [replay('+', 'COUNT', `${count}`), kept.slice(Math.max(0, kept.length - count))],
          () => [replay(start), from + 1 < total - 40 ? ['gap'] : missed],
          () => [replay(start, 'LATEST'), missed.slice(-1)],
        ]
        const [actual, expected] = dice.pick(cases)()
        expect(await actual, `${channel}, step ${step}`).toEqual(expected)
        if (dice.oneIn(3)) await add(1 + dice.below(10))
      }
    }
  })

  test('expires messages', async () => {
    const { position, publish, range, follow } = await bed('room:* age 1')
    const start = await position()
    await publish('room:1', 'a')
    const end = await position()
    await eventually(() => range('room:1')).toEqual([])
    expect((await follow('room:1', start)).events).toEqual(['gap'])
    expect((await follow('room:1', end)).events).toEqual([])
  })

  test('evicts the channels that were written least recently', async () => {
    const { position, publish, range, follow } = await bed('room:*', {
      'history-max-memory': '1700',
    })
    const start = await position()
    for (const channel of ['room:1', 'room:2', 'room:1', 'room:3']) await publish(channel, 'a')
    expect((await follow('room:2', start)).events).toEqual(['gap'])
    expect([await range('room:1'), await range('room:3')]).toEqual([['a', 'a'], ['a']])
  })

  const EVENTS = ['__respcast__:*']
  test.each([
    ['another rule', [['room:*'], ['feed:*']], 'room:#', 'feed:#'],
    ['a prefix of their rule', [['user:*']], 'user:#:inbox', 'user:eve:#:x'],
    ['a prefix after a long glob', [['app:user:*']], 'app:user:#:inbox', 'app:user:eve:#'],
    [
      'the events of a prefix',
      [EVENTS],
      '__respcast__:join:room:#',
      '__respcast__:join:user:eve:#',
    ],
  ])('keeps channels through a flood of %s', async (_name, history, quiet, flood) => {
    const { ports, position, range, follow } = await bed('', {
      history,
      'history-max-memory': '100000',
    })
    const backend = await LineConnection.open(ports.backend)
    const names = (pattern: string, count: number): string[] =>
      Array.from({ length: count }, (_, at) => pattern.replace('#', `${at}`))
    const start = await position()
    const [kept, flooded] = [names(quiet, 60), names(flood, 1_500)]
    for (const channel of [...kept, ...flooded]) backend.raw.command('PUBLISH', channel, 'a')
    await eventually(position).toBe(start.replace(/\d+$/, '1560'))
    const all = await LineConnection.open(ports.second)
    all.raw.command('XSUBSCRIBE', 'STREAMS', ...kept, ...kept.map(() => start))
    await eventually(() => all.events).toEqual(kept.map(() => 'a'))
    expect((await follow(flooded[0] ?? '', start)).events).toEqual(['gap'])
    expect(await range(flooded.at(-1) ?? '')).toEqual(['a'])
  })

  test('erases a channel for every reader', async () => {
    const { ports, reader, position, publish, range, follow } = await bed('room:*')
    const start = await position()
    await publish('room:1', 'a', 'b')
    await follow('room:1')
    expect(await reader.ask('XTRIM', 'room:1', 'MAXLEN', '0')).toEqual(['2'])
    expect(await range('room:1')).toEqual([])
    const other = await LineConnection.open(ports.second)
    expect(await other.ask('XRANGE', 'room:1', '-', '+')).toEqual([])
    expect((await follow('room:1', start)).events).toEqual(['gap'])
  })

  test('answers an unknown position with a gap', async () => {
    const { position, follow } = await bed('room:*')
    const [epoch] = (await position()).split('-')
    for (const id of [`${epoch}-1`, '5-0', '99999999999999-0']) {
      expect((await follow('room:1', id)).events).toEqual(['gap'])
    }
  })

  test('gives a message the same time live, in a replay and in a range, on any server', async () => {
    const { ports, reader, publish, follow } = await bed('room:*')
    const live = await LineConnection.follow(ports.first, 'room:1', '$', 'WITHTIME')
    const beforeMs = Date.now()
    await publish('room:1', 'a')
    const afterMs = Date.now()
    await eventually(() => live.events).toEqual(['a'])
    const [, , , id = '', time] = live.pushes('xmessage')[0] ?? []
    expect(Number(time)).toBeGreaterThanOrEqual(beforeMs)
    expect(Number(time)).toBeLessThanOrEqual(afterMs)
    for (const options of [[], ['LATEST']]) {
      const replayed = await follow('room:1', '0', 'WITHTIME', ...options)
      expect(replayed.pushes('xmessage')).toEqual([['xmessage', 'room:1', 'a', id, time]])
    }
    const entry = [id, 'payload', 'a', 'time', time]
    expect(await reader.ask('XRANGE', 'room:1', '-', '+', 'WITHTIME')).toEqual(entry)
    expect(await reader.ask('XREVRANGE', 'room:1', '+', '-', 'WITHTIME')).toEqual(entry)
  })

  /** `@` is the epoch, and `^` the one before it. */
  const STRICT_RANGES = {
    // Whole: 1 and 2.
    'XRANGE room:whole (@-0 +': 'a b',
    'XRANGE room:whole @-0 +': 'a b',
    'XRANGE room:whole @ @': 'a b',
    'XRANGE room:whole @-2 +': 'b',
    'XRANGE room:whole (@-0 (@-2': 'a',
    'XRANGE room:whole (@-0 + COUNT 1': 'a',
    'XRANGE room:whole (@-0 + COUNT 0': '',
    'XRANGE room:whole (@-11 +': '',
    'XREVRANGE room:whole + (@-0 COUNT 1': 'b',
    'XRANGE room:whole (@-12 +': 'GAP',
    'XRANGE room:whole (^-1 +': 'GAP',
    'XRANGE room:whole (99999999999999-0 +': 'GAP',
    'XRANGE room:never (@-0 +': '',
    // Trimmed by its rule: 3 is gone, 4 to 6 are kept.
    'XRANGE room:full (@-3 +': 'd e f',
    'XRANGE room:full @-4 +': 'd e f',
    'XRANGE room:full @-3 +': 'GAP',
    'XRANGE room:full (@-2 +': 'GAP',
    'XRANGE room:full @-0 +': 'GAP',
    'XRANGE room:full - +': 'd e f',
    'XRANGE room:full 0 +': 'd e f',
    'XREVRANGE room:full + (@-3': 'f e d',
    'XREVRANGE room:full + (@-2 COUNT 1': 'GAP',
    'XREVRANGE room:full (@-6 -': 'e d',
    // Erased: 7 is gone, 8 is kept.
    'XRANGE room:erased (@-6 +': 'GAP',
    'XRANGE room:erased (@-7 +': 'h',
    'XRANGE room:erased - +': 'h',
    // 10 was too large for its rule.
    'XRANGE room:holed (@-9 +': 'GAP',
    'XRANGE room:holed (@-10 +': 'k',
    'XRANGE room:holed - +': 'i k',
  }

  test.each([
    ['followed', false],
    ['unused', true],
  ])('answers a STRICT range of a channel that is %s with GAP or all of it', async (_, isCold) => {
    const { ports, reader, position, publish, follow } = await bed('room:* count 3 bytes 10')
    const [epoch = 0] = (await position()).split('-').map(Number)
    const rows = Object.entries(STRICT_RANGES)
    const second = await LineConnection.open(ports.second)
    if (!isCold)
      for (const name of ['whole', 'full', 'erased', 'holed']) await follow(`room:${name}`)
    await publish('room:whole', 'a', 'b')
    await publish('room:full', 'c', 'd', 'e', 'f')
    await publish('room:erased', 'g')
    await reader.ask('XTRIM', 'room:erased', 'MAXLEN', '0')
    await publish('room:erased', 'h')
    await publish('room:holed', 'i', 'far too large', 'k')
    const answers: Record<string, string> = {}
    // The order decides how much of a channel a gateway has loaded.
    for (const [line] of isCold ? rows.toReversed() : rows) {
      const words = line.replaceAll('@', `${epoch}`).replaceAll('^', `${epoch - 1}`)
      const reply = await second.ask(...words.split(' '), 'STRICT')
      const isGap = reply[0]?.startsWith('GAP messages in this range are missing')
      answers[line] = isGap ? 'GAP' : reply.filter((_word, at) => at % 3 === 2).join(' ')
    }
    expect(answers).toEqual(STRICT_RANGES)
  })

  test('restarts a subscription with REPLACE, without a lost message or a leave', async () => {
    const { ports, reader, publish } = await bed('room:* count 1000', {
      presence: 'room:*',
      'presence-grace': '0',
    })
    const session = await LineConnection.open(
      ports.second,
      await tokenOf('ann', 0, { presence: ['*'] }),
    )
    await session.follow('room:1')
    await session.ask('PRESENCE', 'SET', 'room:1', 'away')
    await reader.ask('PRESENCE', 'WATCH', 'room:1')
    await eventually(() => reader.view('room:1').members).toEqual({ 'jwt:ann': [null, 'away'] })
    const sent: string[] = []
    for (let round = 0; round < 5; round++) {
      const payloads = Array.from({ length: 20 }, (_, at) => `${round}.${at}`)
      sent.push(...payloads)
      await Promise.all([publish('room:1', ...payloads), session.follow('room:1', '0', 'REPLACE')])
      const sinceConfirmation = (): unknown[] => {
        const pushes = session.pushes('xsubscribe', 'xmessage', 'xgap')
        const start = pushes.findLastIndex(([kind]) => kind === 'xsubscribe')
        return pushes.slice(start + 1).map(([, , payload]) => payload)
      }
      await eventually(sinceConfirmation).toEqual(sent)
    }
    // A leave would have erased the state.
    expect(await session.ask('PRESENCE', 'SET', 'room:1', 'new', 'NX')).toEqual([])
    expect(reader.view('room:1').members).toEqual({ 'jwt:ann': [null, 'away'] })
  })

  test('names the sender to followers only', async () => {
    const { ports, publish, follow } = await bed('room:* sender yes')
    const [follower, plain] = [await follow('room:1'), await LineConnection.open(ports.backend)]
    plain.raw.command('PSUBSCRIBE', '*:1')
    await plain.ask('PING')
    const session = await LineConnection.open(ports.first, await tokenOf('ann'))
    await session.ask('PUBLISH', 'room:1', 'a')
    for (const words of [['MULTI'], ['PUBLISH', 'room:1', 'b'], ['PUBLISH', 'other', 'x']]) {
      await session.ask(...words)
    }
    expect((await session.ask('EXEC'))[1]).toBe('0')
    await eventually(() => follower.events).toEqual(['a', 'b'])
    await publish('room:1', 'b')
    await eventually(() => follower.pushes('xmessage').map((push) => push[4])).toEqual([
      'jwt:ann',
      'jwt:ann',
      undefined,
    ])
    const payloads = () => plain.pushes('pmessage').map((push) => push.slice(2).join(' '))
    await eventually(payloads).toEqual(['room:1 a', 'room:1 b', 'room:1 b'])
  })

  test('ends a subscription with a revocation', async () => {
    const { ports, reader, publish } = await bed('room:*')
    const session = await LineConnection.open(ports.second, await tokenOf('ann'))
    await session.follow('room:1')
    expect(await reader.ask('TOKEN', 'REVOKE', 'CHANNEL', 'room:1', 'PERSIST')).toEqual(['1'])
    await publish('room:1', 'a')
    await session.raw.closed
    expect(session.events).toEqual([])
  })
}
