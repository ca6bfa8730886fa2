import { describe, expect, test } from 'vitest'
import { record, settle } from '../support/fake-server.ts'
import { pushPresence } from '../support/presence.ts'
import { hearing, JITTER, online } from '../support/scenes.ts'

const OK = '+OK\r\n'
const WATCH = ['PRESENCE', 'WATCH', 'room']
const setOf = (state: string): string[] => ['PRESENCE', 'SET', 'room', state]

/** A live room with `ann` in it. Later changes are collected as `count +joined -left ~changed`. */
async function watching() {
  const { server, client } = await online()
  const room = client.presence('room')
  server.socket.receive(OK)
  pushPresence(server, 'snapshot', 1, { ann: ['{"name":"Ann"}'] })
  await room.ready
  const changes: string[] = []
  room.addEventListener('change', ({ detail: { joined, left, changed, count } }) => {
    const users = Object.entries({ '+': joined, '-': left, '~': changed }).flatMap(
      ([sign, members]) => members.map(({ user }) => sign + user),
    )
    changes.push([count, ...users].join(' '))
  })
  expect(server.socket.commands()).toEqual([WATCH])
  const reconnect = async (): Promise<void> => {
    await server.socket.end()
    await server.pass(1000)
    await server.online()
  }
  return { server, client, room, changes, reconnect }
}

describe('a room', () => {
  test('is pending until its first snapshot, and ignores pushes of an earlier watch', async () => {
    const { server, client } = await online()
    const counts: number[] = []
    const room = client.presence('room', { on: { change: ({ count }) => counts.push(count) } })
    pushPresence(server, 'snapshot', 1, { old: [] })
    server.socket.receive(OK)
    pushPresence(server, 'change', 2, { early: [] })
    await settle()
    expect([room.status, room.members, counts]).toEqual(['pending', new Map(), []])
    pushPresence(server, 'snapshot', 0)
    expect([room.status, counts]).toEqual(['live', [0]])
  })

  test('applies changes, and leaves the earlier Map as it was', async () => {
    const { server, room, changes } = await watching()
    const before = room.members
    pushPresence(server, 'change', 2, { bob: [undefined, ''], unseen: null })
    pushPresence(server, 'change', 1, { bob: [undefined, 'away'], ann: null })
    expect(changes).toEqual(['2 +bob', '1 -ann ~bob'])
    expect(room.members).toEqual(new Map([['bob', { user: 'bob', subject: 'bob', state: 'away' }]]))
    expect(before).toEqual(
      new Map([['ann', { user: 'ann', subject: 'ann', info: { name: 'Ann' } }]]),
    )
  })

  test('reports only real differences of a repeated snapshot, also after a reconnect', async () => {
    const { server, client, room, changes, reconnect } = await watching()
    const gaps = record(client, 'gap')
    const before = room.members
    pushPresence(server, 'snapshot', 1, { ann: ['{"name":"Ann"}'] })
    server.socket.push('gap', '', 0, 100)
    await reconnect()
    expect([room.status, server.socket.commands()]).toEqual(['pending', [WATCH]])
    expect(room.members).toBe(before)
    server.socket.receive(OK)
    pushPresence(server, 'snapshot', 2, { ann: ['{"name":"Ann"}'], bob: [] })
    await settle()
    expect([room.status, changes, gaps]).toEqual(['live', ['2 +bob'], []])
  })

  test('reports no leaves when it becomes a count, and compares the next list with the last', async () => {
    const { server, room, changes } = await watching()
    pushPresence(server, 'count', 600)
    expect(room.members).toBeUndefined()
    pushPresence(server, 'snapshot', 1, { bob: [] })
    expect(changes).toEqual(['600', '1 +bob -ann'])
  })

  test('shares its watch, which ends with the last room', async () => {
    const { server, client, room } = await watching()
    const second = client.presence('room')
    await second.ready
    expect(second.members).toBe(room.members)
    await room.close()
    expect(server.socket.commands()).toEqual([])
    void second.close()
    expect(server.socket.commands()).toEqual([['PRESENCE', 'UNWATCH', 'room']])
  })

  test('asks for the list only while some room needs it', async () => {
    const { server, client } = await online()
    const [counted, listed] = [
      client.presence('room', { countOnly: true }),
      client.presence('room'),
    ]
    expect(server.socket.commands()).toEqual([[...WATCH, 'COUNT'], WATCH])
    server.socket.receive(OK)
    pushPresence(server, 'count', 1)
    expect(listed.status).toBe('pending')
    server.socket.receive(OK)
    pushPresence(server, 'snapshot', 1, { ann: [] })
    expect([counted.count, counted.members, listed.members?.size]).toEqual([1, undefined, 1])
    await listed.close()
    expect(server.socket.commands()).toEqual([[...WATCH, 'COUNT']])
  })

  test('is denied by unwatch, apart from the subscription, and returns with a grant', async () => {
    const { server, client, room } = await watching()
    const { seen } = await hearing(server, client, 'room')
    const denials = record(client, 'denied')
    server.socket.push('unwatch', 'room', 1)
    server.clock.advance(250)
    server.socket.push('message', 'room', 'hi')
    expect([room.status, seen]).toEqual(['denied', ['hi']])
    expect(denials).toMatchObject([{ name: 'room', code: 'LOST', presence: true }])
    server.socket.push('token', 'granted')
    expect(server.socket.commands()).toEqual([WATCH])
    server.socket.receive(OK)
    pushPresence(server, 'snapshot', 0)
    expect(room.status).toBe('live')
  })

  test('is retried after a temporary error, and ends if it is denied from the start', async () => {
    const { server, client } = await online()
    const pauses = record(client, 'paused')
    const room = client.presence('room')
    server.socket.receive('-TRYAGAIN later\r\n')
    await settle()
    await server.pass(500)
    expect([room.status, server.socket.commands()]).toEqual(['pending', [WATCH, WATCH]])
    expect(pauses).toMatchObject([{ code: 'TRYAGAIN', presence: true }])
    server.socket.receive('-NOPERM no\r\n')
    await expect(room.ready).rejects.toMatchObject({ code: 'ERR_DENIED', prefix: 'NOPERM' })
    await expect(room.setState('away')).rejects.toMatchObject({ code: 'ERR_CLOSED' })
  })

  test('cannot be bypassed with call()', async () => {
    const { client } = await watching()
    await expect(client.call('presence', 'unwatch')).rejects.toMatchObject({ code: 'ERR_COMMAND' })
  })
})

describe("a room's own state", () => {
  test('is sent once the subscription is back, in its latest form, until it is accepted', async () => {
    const { server, client, room } = await watching()
    await hearing(server, client, 'room')
    const lost = room.setState('typing')
    await server.socket.end()
    await Promise.all([lost, room.setState('away')])
    await server.pass(1000)
    await server.online()
    server.randomValue = JITTER
    expect(server.socket.commands()).toEqual([['SUBSCRIBE', 'room'], WATCH])
    server.socket.confirm('subscribe', 'room')
    server.socket.receive(OK)
    for (const waitMs of [250, 500]) {
      expect(server.socket.commands()).toEqual([setOf('away')])
      server.socket.receive('-TRYAGAIN later\r\n')
      await settle()
      await server.pass(waitMs - 1)
      expect(server.socket.commands()).toEqual([])
      await server.pass(1)
    }
    server.socket.receive(OK)
    await server.pass(5000)
    expect(server.socket.commands()).toEqual([setOf('away')])
  })

  /** A member whose state `away` the server has accepted. */
  async function away(options?: { ttlMs: number }) {
    const made = await watching()
    const { server, client, room } = made
    await hearing(server, client, 'room')
    const set = room.setState('away', options)
    server.socket.receive(OK)
    await set
    /** Confirms the subscription of a new connection. @returns The commands that this causes. */
    const confirm = (): string[][] => {
      server.socket.commands()
      server.socket.confirm('subscribe', 'room')
      return server.socket.commands()
    }
    return { ...made, confirm }
  }

  test('is restored without replacing another, also after an error', async () => {
    const { server, reconnect, confirm } = await away()
    await reconnect()
    expect(confirm()).toEqual([[...setOf('away'), 'NX']])
    server.socket.receive(`${OK}-ERR internal error\r\n`)
    await settle()
    expect(server.socket.commands()).toEqual([])
  })

  test.each([
    ['NOTMEMBER', 0, [[...setOf('away'), 'NX']]],
    ['NOPERM', 1, []],
  ])('whose restore gets %s causes %d errors', async (code, errorCount, later) => {
    const { server, client, reconnect, confirm } = await away()
    const errors = record(client, 'error')
    record(client, 'gap')
    await reconnect()
    confirm()
    server.socket.receive(`${OK}-${code} no\r\n`)
    await settle()
    await reconnect()
    expect([errors.length, confirm()]).toEqual([errorCount, later])
  })

  test('is not restored once another page of the user has replaced it', async () => {
    const { server, reconnect, confirm } = await away()
    pushPresence(server, 'change', 2, { 'jwt:42': [undefined, 'active'] })
    await reconnect()
    expect(confirm()).toEqual([])
  })

  test.each([
    [3000, [[...setOf('away'), 'PX', '2000', 'NX']]],
    [1000, []],
  ])('is restored for the rest of its TTL of %d ms', async (ttlMs, commands) => {
    const { reconnect, confirm } = await away({ ttlMs })
    await reconnect()
    expect(confirm()).toEqual(commands)
  })

  test.each([
    ['before the disconnect', false, []],
    ['after the disconnect', true, [setOf('hello')]],
  ])(
    'reaches the next user only if it was set for no other: %s',
    async (_when, isNew, commands) => {
      const { server, client, room, confirm } = await away()
      client.disconnect()
      if (isNew) await room.setState('hello')
      client.retry()
      await server.online('jwt:43')
      expect(confirm()).toEqual(commands)
    },
  )

  test('waits for a subscription that has to fall back to SUBSCRIBE', async () => {
    const { server, client } = await online({ token: 'a.b.c', resume: true })
    client.subscribe('room')
    const set = client.presence('room').setState('viewing')
    server.socket.commands()
    server.socket.receive(`-NOHISTORY no rule\r\n${OK}-NOTMEMBER subscribe first\r\n`)
    await set
    await settle()
    server.socket.confirm('subscribe', 'room')
    expect(server.socket.commands()).toEqual([['SUBSCRIBE', 'room'], setOf('viewing')])
  })

  test.each([0, -1, Number.NaN, '5', 86_400_001])('rejects the TTL %s', async (ttlMs) => {
    const { room } = await watching()
    await expect(room.setState('a', { ttlMs } as never)).rejects.toThrow('ttlMs must be a positive')
  })

  test('is not kept if it is rejected', async () => {
    const { server, client, room, reconnect } = await watching()
    await hearing(server, client, 'room')
    const results = Promise.allSettled(['good', 'bad', 'worse'].map((text) => room.setState(text)))
    server.socket.receive(`${OK}-ERR too large\r\n-ERR too large\r\n`)
    expect((await results).map(({ status }) => status)).toEqual([
      'fulfilled',
      'rejected',
      'rejected',
    ])
    await expect(room.setState({} as string)).rejects.toThrow('state must be a string')
    await reconnect()
    server.socket.confirm('subscribe', 'room')
    expect(server.socket.commands().at(-1)).toEqual([...setOf('good'), 'NX'])
  })
})
