import { describe, expect, test, vi } from 'vitest'
import { RespReader } from '../../../../../shared/protocol/resp/reader.ts'
import { plain, type PlainMap } from '../../../../support/wire/ask.ts'
import { HistoryBed } from '../../../../support/core/history-bed.ts'
import type { TestClient } from '../../../../support/core/test-core.ts'

const RULE = ['room:*', 'count', '50', 'age', '60', 'bytes', '16mb']

/** Enough to put a follower with a blocked socket behind. */
const LARGE = 'x'.repeat(100_000)

function ask(client: TestClient, ...args: string[]): PlainMap {
  const reader = new RespReader()
  reader.push(Buffer.from(client.send('RESPCAST', ...args), 'latin1'))
  return plain(reader.next() ?? null) as PlainMap
}

function started() {
  const bed = new HistoryBed({ history: [RULE], presence: [['room:1']] })
  const follow = (...options: string[]): TestClient => {
    const follower = bed.follower()
    follower.send('XSUBSCRIBE', ...options, 'STREAMS', 'room:1', '$')
    return follower.client
  }
  /** Leaves a follower behind, with nothing to catch up on yet. */
  const stall = (follower: TestClient): void => {
    follower.sink.blocks = true
    for (let at = 0; at < 2; at++) bed.publish('room:1', LARGE)
  }
  return { bed, follow, stall, admin: bed.core.connect({ protocol: 3 }) }
}

test('RESPCAST RULES reports the matching rules, and no error without one', () => {
  const { admin } = started()
  expect(ask(admin, 'RULES', 'room:1')).toEqual({
    history: { pattern: 'room:*', count: 50, age: 60, bytes: 2 ** 24, sender: 0, conflate: 0 },
    presence: 1,
    hook: null,
  })
  expect(ask(admin, 'RULES', 'news')).toEqual({ history: null, presence: 0, hook: null })
})

describe('RESPCAST FOLLOWERS', () => {
  test('counts lag in messages of the channel and in time, until the follower catches up', () => {
    const { bed, follow, stall, admin } = started()
    const [live, slow] = [follow(), follow()]
    bed.core.connect().send('SUBSCRIBE', 'room:1')
    stall(slow)
    for (const channel of ['room:1', 'room:2', 'room:1']) bed.publish(channel, 'a')
    bed.core.clock.advance(1_500)
    expect(ask(admin, 'FOLLOWERS', 'room:1')).toMatchObject({
      total: 2,
      behind: 1,
      followers: [
        { id: slow.client.id, user: 'default', state: 'behind', lag: 3, 'lag-ms': 1_500 },
        { id: live.client.id, state: 'live', lag: 0, 'lag-ms': 0, omem: 0 },
      ],
    })
    slow.sink.blocks = false
    slow.sink.drain()
    slow.sink.writer?.onWritable()
    slow.read()
    expect(ask(admin, 'FOLLOWERS', 'room:1')).toMatchObject({ total: 2, behind: 0 })
  })

  test('predicts a gap after a trim, except for LATEST', () => {
    const { follow, stall, admin } = started()
    const [latest, slow] = [follow('LATEST'), follow()]
    latest.sink.blocks = true
    stall(slow)
    admin.send('XTRIM', 'room:1', 'MAXLEN', '0')
    expect(ask(admin, 'FOLLOWERS', 'room:1')['followers']).toMatchObject([
      { id: slow.client.id, state: 'gap' },
      { id: latest.client.id, state: 'behind' },
    ])
  })

  test('lists the 100 with the most lag, and lets other clients run meanwhile', async () => {
    const { bed, follow, stall, admin } = started()
    const crowd = (): void => {
      for (let at = 0; at < 150; at++) follow()
    }
    const early = follow()
    stall(early)
    crowd()
    crowd()
    const late = bed.follower()
    late.client.sink.blocks = true
    late.send('XSUBSCRIBE', 'STREAMS', 'room:1', '0')
    const { total, followers } = ask(admin, 'FOLLOWERS', 'room:1')
    expect(total).toBe(302)
    expect(followers).toHaveLength(100)
    expect((followers as PlainMap[]).slice(0, 2).map(({ id }) => id)).toEqual([
      early.client.id,
      late.client.client.id,
    ])

    let nowMs = bed.core.clock.monotonicMs()
    bed.core.scheduleOnEventLoop()
    vi.spyOn(bed.core.clock, 'monotonicMs').mockImplementation(() => (nowMs += 3))
    expect(admin.send('RESPCAST', 'FOLLOWERS', 'room:1')).toBe('')
    expect(bed.publisher.send('PING')).toBe('+PONG\r\n')
    await admin.settled()
    expect(admin.read()).toContain('total\r\n:302\r\n')
  })

  test('is empty for a channel without a rule', () => {
    expect(ask(started().admin, 'FOLLOWERS', 'news')).toEqual({
      total: 0,
      behind: 0,
      followers: [],
    })
  })
})

describe('RESPCAST MESSAGES', () => {
  test('pages from the newest to the oldest, with times and truncated payloads', () => {
    const { bed, admin } = started()
    const atMs = bed.core.clock.wallMs()
    for (let at = 1; at <= 21; at++) bed.publish('room:1', `m${at}`)
    bed.core.clock.advance(2_000)
    bed.publish('room:1', LARGE)
    const first = ask(admin, 'MESSAGES', 'room:1')
    expect(first).toMatchObject({ total: 22, older: 2, messages: { length: 20 } })
    expect((first['messages'] as PlainMap[])[0]).toEqual({
      position: bed.at(22),
      at: atMs + 2_000,
      sender: null,
      bytes: LARGE.length,
      payload: LARGE.slice(0, 4_096),
    })
    expect(ask(admin, 'MESSAGES', 'room:1', 'before', bed.at(3))).toMatchObject({
      older: 0,
      messages: [{ payload: 'm2', at: atMs }, { payload: 'm1' }],
    })
  })

  test.each([
    ['+respcast allchannels', "permissions to run the 'xrevrange' command"],
    ['+respcast +xrevrange &room:2', 'permissions to access'],
  ])('denies a user with only %s', async (rules, reason) => {
    const { bed, admin } = started()
    bed.publish('room:1', 'secret')
    await admin.sendAndWait('ACL', 'SETUSER', 'op', 'on', '>word', ...rules.split(' '))
    await admin.sendAndWait('AUTH', 'op', 'word')
    expect(admin.send('RESPCAST', 'MESSAGES', 'room:1')).toMatch(new RegExp(`^-NOPERM .*${reason}`))
    expect(bed.publisher.send('ACL', 'LOG')).toMatch(/^\*1\r\n/)
  })

  test('works where XREVRANGE is renamed', () => {
    const bed = new HistoryBed({ history: [RULE], 'rename-command': [['XREVRANGE', 'OTHER']] })
    bed.publish('room:1', 'm1')
    expect(ask(bed.core.connect({ protocol: 3 }), 'MESSAGES', 'room:1')).toMatchObject({ total: 1 })
  })

  test.each([
    ['MESSAGES news', '-NOHISTORY'],
    ['MESSAGES room:1 BEFORE', '-ERR syntax error'],
    ['MESSAGES room:1 AFTER 1-1', '-ERR syntax error'],
    ['MESSAGES room:1 BEFORE x', '-ERR Invalid stream ID'],
    ['FLEET RESPCAST MESSAGES room:1', '-ERR RESPCAST FLEET runs only'],
  ])('rejects %s', (words, error) => {
    expect(started().admin.send('RESPCAST', ...words.split(' '))).toContain(error)
  })
})
