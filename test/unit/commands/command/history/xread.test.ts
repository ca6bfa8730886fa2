import { describe, expect, test } from 'vitest'
import { HistoryBed, type LineClient } from '../../../../support/core/history-bed.ts'
import { nextTurn } from '../../../../support/wire/opened.ts'
import { command } from '../../../../support/core/test-core.ts'
import { tokenFor } from '../../../../support/token/tokens.ts'

/** Sends XREAD with `@` for the epoch. Entries are shown as `<number> <payload>`. */
function xread(bed: HistoryBed, line: string, client = bed.follower()): string {
  const args = line.replaceAll('@', `${bed.core.history.head.epoch}-`).split(' ')
  return short(client.send('XREAD', ...args))
}

function short(lines: string[]): string {
  return lines.join('|').replace(/payload | time \d+/g, '')
}

/** `room:a` has lost message 1, and keeps 3 and 4. `room:b` keeps 2. */
function filled(): HistoryBed {
  const bed = new HistoryBed({ history: [['room:*', 'count', '2', 'bytes', '100']] })
  for (const name of 'abaa') bed.publish(`room:${name}`, name)
  return bed
}

test('answers in the shapes of Redis', () => {
  const bed = filled()
  const entries = `$6\r\nroom:b\r\n*1\r\n*2\r\n$15\r\n${bed.at(2)}\r\n*4\r\n$7\r\npayload\r\n$1\r\nb\r\n$4\r\ntime\r\n$13\r\n1700000000000\r\n`
  const replies = ([2, 3] as const).flatMap((protocol) =>
    ['0', '$'].map((id) => bed.core.connect({ protocol }).send('XREAD', 'STREAMS', 'room:b', id)),
  )
  expect(replies).toEqual([`*1\r\n*2\r\n${entries}`, '*-1\r\n', `%1\r\n${entries}`, '_\r\n'])
})

test.each([
  ['STREAMS room:a 0', 'room:a 3 a 4 a'],
  ['streams room:a room:c room:b 0-0 0 0', 'room:a 3 a 4 a room:b 2 b'],
  ['COUNT 1 STREAMS room:a room:b @1 @0', 'room:a 3 a room:b 2 b'],
  ['COUNT 0 BLOCK 0 STREAMS room:a @3', 'room:a 4 a'],
  ['COUNT 5 STREAMS room:a room:c + +', 'room:a 4 a'],
  ['STREAMS room:a room:b @4 $', ''],
  ['BLOCK 0 STREAMS room:b room:a 0 @0', 'GAP room:a 2'],
  ['PAGE 1 STREAMS room:a room:b room:c 0 0 0', 'room:b 2 b room:a'],
  ['PAGE 2 STREAMS room:a room:b 0 0', 'room:a 3 a room:b 2 b room:a'],
  ['PAGE 3 STREAMS room:a room:a 0 0', 'room:a 3 a 4 a room:a 3 a room:a'],
  ['PAGE 9 COUNT 1 STREAMS room:a room:b 0 0', 'room:a 3 a room:b 2 b'],
  ['PAGE 1 STREAMS room:a $', ''],
  ['PAGE 1 STREAMS room:b room:a 0 @0', 'GAP room:a 2'],
  ['STREAMS room:a @2', 'room:a 3 a 4 a'],
  ['STREAMS room:b 5-5', 'GAP room:b 1'],
  ['STREAMS room:b @5', 'GAP room:b 1'],
  ['STREAMS room:c 9999999999999-1', 'GAP room:c 4'],
  ['STREAMS room:\r\n\0 5', 'GAP room:    4'],
])('XREAD %j answers %j', (line, reply) => {
  expect(xread(filled(), line)).toBe(reply)
})

test.each([
  ['STREAMS room:a room:b 0 nope', /^ERR Invalid stream ID .*'room:b' is 'nope'/],
  ['STREAMS room:a >', /^ERR Invalid stream ID/],
  ['STREAMS room:a room:b 0', /^ERR Unbalanced 'xread'/],
  ['COUNT x STREAMS room:a 0', /^ERR value is not an integer/],
  ['BLOCK -1 STREAMS room:a 0', /^ERR timeout is negative/],
  ['BLOCK 1.5 STREAMS room:a 0', /^ERR timeout is not an integer/],
  ['PAGE 0 STREAMS room:a 0', /^ERR PAGE must be an integer from 1 to 5000/],
  ['PAGE 5001 STREAMS room:a 0', /^ERR PAGE must/],
  ['NOACK STREAMS room:a 0', /^ERR syntax error/],
  ['STREAMS room:a news 0 0', /^NOHISTORY .*'news'/],
])('XREAD %s is rejected', (line, error) => {
  expect(xread(filled(), line)).toMatch(error)
})

test('a reply above 32 MB is an error for a browser, and whole for a backend', async () => {
  const bed = new HistoryBed({ history: [['room:*', 'bytes', '16mb']] })
  for (const name of 'abc') bed.publish(`room:${name}`, '.'.repeat(11_200_000))
  const page = bed.follower({ transport: 'websocket' })
  page.client.becomeDefault()
  const line = 'STREAMS room:a room:b room:c 0 0 0'
  expect(xread(bed, line, page)).toMatch(/^ERR the reply would exceed 32 MB/)
  expect((await bed.publisher.sendAndWait('XREAD', ...line.split(' '))).length).toBeGreaterThan(
    33_600_000,
  )
})

test('a message that a WebSocket cannot receive is a gap between the others', () => {
  const bed = new HistoryBed({ 'ws-max-message-out': '3' })
  const client = bed.follower({ transport: 'websocket' })
  client.client.becomeDefault()
  for (const payload of ['a', 'large', 'c']) bed.publish('room:a', payload)
  const replies = ['0', '@1', '@2'].map((id) => xread(bed, `STREAMS room:a ${id}`, client))
  expect(replies).toEqual(['room:a 1 a', 'GAP room:a 2', 'room:a 3 c'])
})

test('the kept messages of an earlier epoch come before its gap', () => {
  const bed = new HistoryBed()
  const { history } = bed.core
  const old = history.head.epoch
  for (const payload of 'ab') bed.publish('room:a', payload)
  Object.assign(history, { head: { ...history.head, epoch: old + 1 } })
  bed.publish('room:a', 'c')
  const replies = ['0', `${old}-1`, `${old}-2`, '@2'].map((id) =>
    xread(bed, `STREAMS room:a ${id}`),
  )
  expect(replies).toEqual([
    `room:a ${old}-1 a ${old}-2 b`,
    `room:a ${old}-2 b`,
    'GAP room:a 2',
    'room:a 3 c',
  ])
})

describe('A blocked read', () => {
  async function blocked(
    line = 'BLOCK 0 STREAMS room:c room:a $ $',
    login?: string[],
    bed = filled(),
  ) {
    const client = bed.follower()
    bed.core.setUser('worker', 'on nopass &room:* +xrange')
    bed.core.setUser('role:r', '&room:* +xrange')
    if (login) await client.client.sendAndWait('AUTH', ...login)
    expect([xread(bed, line, client), bed.core.clients.blocked.size]).toEqual(['', 1])
    return { bed, client, core: bed.core }
  }

  async function replyOf(client: LineClient): Promise<string[]> {
    const lines = client.read()
    await nextTurn()
    return [...lines, ...client.read()].filter((line) => !line.startsWith('token'))
  }

  test('gets the next messages, is no receiver, and leaves nothing behind', async () => {
    const { bed, client, core } = await blocked('BLOCK 5000 STREAMS room:c room:a $ $')
    const timers = core.clock.pendingTimers
    expect(bed.publisher.send('INFO', 'clients')).toContain('blocked_clients:1')
    bed.publish('room:b', 'other')
    bed.publisher.write(
      Buffer.concat(['x', 'y'].map((payload) => command('PUBLISH', 'room:a', payload))),
    )
    expect(bed.publisher.read()).toBe(':0\r\n:0\r\n')
    expect(short(await replyOf(client))).toBe('room:a 6 x 7 y')
    expect([core.clients.blocked.size, core.clock.pendingTimers]).toEqual([0, timers - 1])
  })

  test('gets a gap for a message that is too large to keep', async () => {
    const { bed, client } = await blocked()
    bed.publish('room:a', 'x'.repeat(101))
    expect(await replyOf(client)).toEqual(['GAP room:a 5'])
  })

  test('times out at its first deadline, although a change of its user woke it', async () => {
    const { client, core } = await blocked('BLOCK 100 STREAMS room:a $', ['worker', 'x'])
    core.clock.advance(99)
    core.setUser('worker', '&news')
    expect(await replyOf(client)).toEqual([])
    core.clock.advance(1)
    expect(client.client.read()).toBe('_\r\n')
  })

  test('holds later commands, and keeps its socket readable until they pile up', async () => {
    const { bed, client } = await blocked()
    expect([client.send('ECHO', 'after'), client.client.sink.paused]).toEqual([[], false])
    expect([client.send('ECHO', '.'.repeat(20_000)), client.client.sink.paused]).toEqual([[], true])
    bed.publish('room:c', 'x')
    expect(short(await replyOf(client)).replace(/\.+/, '.')).toBe('room:c 5 x|after|.')
    expect(client.client.sink.paused).toBe(false)
  })

  const TOKEN = ['jwt', tokenFor({ roles: ['r'] })]

  test.each([
    ['ACL SETUSER worker resetchannels &room:c', ['worker', 'x']],
    ['ACL SETUSER worker -xrange', ['worker', 'x']],
    ['ACL SETUSER role:r resetchannels', TOKEN],
    ['ACL SETUSER role:r -xread', TOKEN],
    ['TOKEN REVOKE CHANNEL room:a TTL 60', TOKEN],
    ['TOKEN REVOKE CHANNEL room:* FOR SUB 42 TTL 60', TOKEN],
  ])('is denied by %s', async (line, login) => {
    const { bed, client } = await blocked(undefined, login)
    expect(await bed.publisher.sendAndWait(...line.split(' '))).not.toMatch(/^-/)
    expect(await replyOf(client)).toEqual([expect.stringMatching(/^NOPERM/)])
  })

  test.each<[string, (bed: HistoryBed, client: LineClient) => unknown]>([
    ['a revocation', (bed) => bed.publisher.sendAndWait('TOKEN', 'REVOKE', 'SUB', '42')],
    ['its expiry', ({ core }) => core.clock.advance(7_200_000)],
    ['the end of its input', (_bed, { client }) => client.connection.peerEnded()],
  ])('is closed by %s', async (_cause, end) => {
    const { bed, client, core } = await blocked(undefined, TOKEN)
    await end(bed, client)
    await replyOf(client)
    expect([client.client.client.closed, core.clients.blocked.size]).toEqual([true, 0])
  })

  test('outlasts the publishers in a drain, and does not hold up its end', async () => {
    const { bed, client, core } = await blocked(undefined, TOKEN)
    core.drain.begin()
    core.clock.advance(5_020)
    core.turn.end()
    const closed = [bed.publisher.client.closed, client.client.client.closed]
    expect([closed, core.shutdowns]).toEqual([[true, false], 1])
  })

  test.each([
    ['TIMEOUT', '_\r\n'],
    ['ERROR', '-UNBLOCKED client unblocked via CLIENT UNBLOCK\r\n'],
  ])('ends with CLIENT UNBLOCK %s', async (word, reply) => {
    const { bed, client } = await blocked()
    const unblock = () =>
      bed.publisher.send('CLIENT', 'UNBLOCK', `${client.client.client.id}`, word)
    expect([unblock(), client.client.read(), unblock()]).toEqual([':1\r\n', reply, ':0\r\n'])
  })

  test('is no member of a room', async () => {
    const bed = new HistoryBed({ presence: 'room:*' })
    await blocked(undefined, TOKEN, bed)
    expect(bed.follower().send('PRESENCE', 'COUNT', 'room:a')).toEqual(['0'])
  })
})

test('does not block in a transaction', () => {
  const { publisher } = filled()
  publisher.send('MULTI')
  publisher.send('XREAD', 'BLOCK', '0', 'STREAMS', 'room:a', '$')
  expect(publisher.send('EXEC')).toBe('*1\r\n*-1\r\n')
})
