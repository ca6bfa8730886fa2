import { expect, test } from 'vitest'
import { LineClient } from '../../support/core/history-bed.ts'
import { TestCore } from '../../support/core/test-core.ts'
import { tokenFor } from '../../support/token/tokens.ts'

function room() {
  const core = new TestCore({ presence: [['room:*']], 'ws-revocation': 'unsubscribe' })
  const session = async (sub: string, grants: object = {}) => {
    const token = tokenFor({ channels: ['*'], presence: ['*'], ...grants }, { sub })
    const client = core.connect({ transport: 'websocket', token })
    await client.settled()
    client.read()
    return new LineClient(client, 0)
  }
  const join = async (sub: string, grants?: object) => {
    const member = await session(sub, grants)
    member.send('SUBSCRIBE', 'room:7')
    return member
  }
  return { core, session, join }
}

test('the snapshot follows the reply, and changes are merged for 100 ms', async () => {
  const { core, join } = room()
  const ann = await join('42', { info: { name: 'Ann' } })
  const watcher = core.connect({ protocol: 3 })
  const head = '>5\r\n$8\r\npresence\r\n$6\r\nroom:7\r\n'
  const profile = '$6\r\njwt:42\r\n*2\r\n$14\r\n{"name":"Ann"}\r\n'
  expect(watcher.send('PRESENCE', 'WATCH', 'room:7')).toBe(
    `+OK\r\n${head}$8\r\nsnapshot\r\n:1\r\n%1\r\n${profile}_\r\n`,
  )
  for (const state of ['away', 'typing']) ann.send('PRESENCE', 'SET', 'room:7', state)
  ;(await join('7')).send('UNSUBSCRIBE')
  core.clock.advance(99)
  expect(watcher.read()).toBe('')
  core.clock.advance(1)
  expect(watcher.read()).toBe(
    `${head}$6\r\nchange\r\n:1\r\n%2\r\n${profile}$6\r\ntyping\r\n$5\r\njwt:7\r\n_\r\n`,
  )
})

test('a count comes at most once a second, and idle members cause nothing', async () => {
  const { core, session, join } = room()
  const watcher = await session('w')
  expect(watcher.send('PRESENCE', 'WATCH', 'room:7', 'COUNT')).toEqual([
    'OK',
    'presence room:7 count 0',
  ])
  const timers = core.clock.pendingTimers
  for (const sub of 'abc') {
    await join(sub)
    core.clock.advance(100)
  }
  expect(watcher.read()).toEqual(['presence room:7 count 1'])
  core.clock.advance(60_000)
  expect(watcher.read()).toEqual(['presence room:7 count 3'])
  expect(core.clock.pendingTimers).toBe(timers)
})

test('a revocation ends a watch and drops what waits for it', async () => {
  const { core, session, join } = room()
  const watcher = await session('w')
  watcher.client.sink.blocks = true
  watcher.send('PRESENCE', 'WATCH', 'room:7')
  await join('a')
  core.clock.advance(100)
  const order = ['TOKEN', 'REVOKE', 'CHANNEL', 'room:7', 'FOR', 'SUB', 'w', 'PERSIST']
  expect(await core.connect().sendAndWait(...order)).toBe(':1\r\n')
  watcher.client.sink.blocks = false
  watcher.client.sink.writer?.onWritable()
  expect(watcher.read()).toEqual(['unwatch room:7 0', expect.stringMatching(/^token revoked/)])
  expect(core.presence.watchers.size).toBe(0)
})

test.each([
  ['room:7', 'token revoked room:7 bye'],
  ['room:8', 'token revoked  bye'],
])('a member of room:7 that watches %s and loses both gets "%s"', async (watched, push) => {
  const { core, join } = room()
  const ann = await join('ann')
  ann.send('PRESENCE', 'WATCH', watched)
  await core
    .connect()
    .sendAndWait('TOKEN', 'REVOKE', 'CHANNEL', 'room:*', 'PERSIST', 'MESSAGE', 'bye')
  expect(ann.read().at(-1)).toBe(push)
})

test('patterns, watches and password users make no member', async () => {
  const { core, session } = room()
  const page = await session('a')
  page.send('PSUBSCRIBE', '*')
  page.send('PRESENCE', 'WATCH', 'room:7')
  core.connect().send('SUBSCRIBE', 'room:7')
  expect(page.send('PRESENCE', 'COUNT', 'room:7')).toEqual(['0'])
})

test('a watch needs RESP3, and counts as a subscription', async () => {
  const { core, session } = room()
  expect(core.connect().send('PRESENCE', 'WATCH', 'room:7')).toBe(
    '-ERR PRESENCE WATCH needs RESP3\r\n',
  )
  core.set('ws-max-subscriptions', '1')
  const page = await session('a')
  page.send('PRESENCE', 'WATCH', 'room:7')
  expect(page.send('SUBSCRIBE', 'room:7')).toEqual([
    'ERR at most 1 subscriptions are allowed on this connection',
  ])
})
