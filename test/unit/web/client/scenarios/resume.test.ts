import { describe, expect, test } from 'vitest'
import type { Gap } from '../../../../../web/client/types.ts'
import { settle, type FakeServer } from '../support/fake-server.ts'
import { inbox, online } from '../support/scenes.ts'

const RESUME = { token: 'a.b.c', resume: true }

async function reconnect(server: FakeServer, client: { disconnect(): void; retry(): void }) {
  client.disconnect()
  client.retry()
  await server.online()
}

describe('a subscription that resumes', () => {
  test('keeps its newest position, and is restored in one command with the others', async () => {
    const { server, client } = await online(RESUME)
    const { seen, handler } = inbox()
    client.subscribe('a', handler)
    client.subscribe('b', handler)
    server.socket.confirm('xsubscribe', 'a', 'b')
    server.socket.push('xmessage', 'a', 'one', '7-9', 'jwt:1')
    server.socket.push('xposition', '7-8')
    await reconnect(server, client)
    expect(server.socket.commands()).toEqual([
      ['XSUBSCRIBE', 'WITHTIME', 'REPLACE', 'STREAMS', 'a', 'b', '7-9', '7-8'],
    ])
    expect(seen).toEqual(['a one'])
  })

  test('reports a gap if its connection ended before it had a position', async () => {
    const { server, client } = await online(RESUME)
    const gaps: Gap[] = []
    client.subscribe('a', { on: { gap: (gap) => gaps.push(gap) } })
    server.socket.confirm('xsubscribe', 'a')
    await reconnect(server, client)
    server.socket.confirm('xsubscribe', 'a')
    expect(gaps).toEqual([{ spanMs: expect.any(Number) }])
  })

  test('ignores a plain gap, and continues from the position of xgap even if that is lower', async () => {
    const { server, client } = await online()
    const gaps: Gap[] = []
    const room = client.subscribe('a', { from: '7-99', on: { gap: (gap) => gaps.push(gap) } })
    server.socket.confirm('xsubscribe', 'a')
    server.socket.push('gap', '', 0, 100)
    server.socket.push('xgap', 'a', '7-5')
    expect([gaps, room.position]).toMatchObject([[{ position: '7-5' }], '7-5'])
  })

  test.each(['ERR', 'NOPERM', 'NOHISTORY'])(
    'falls back after %s whatever its text, but not with from',
    async (code) => {
      const { server, client } = await online(RESUME)
      client.subscribe('a')
      const { ready } = client.subscribe('b', { from: 'now' })
      const others: string[][] = []
      for (let round = 0; round < 3; round++) {
        for (const command of server.socket.commands()) {
          if (command[0] === 'XSUBSCRIBE') server.socket.receive(`-${code} reworded\r\n`)
          else others.push(command)
        }
        await settle()
      }
      await expect(ready).rejects.toThrow(`${code} reworded`)
      expect(others).toEqual([['SUBSCRIBE', 'a']])
    },
  )

  test('rejects a malformed start, and history for a pattern', async () => {
    const { client } = await online()
    for (const from of ['soon', '', { last: -1 }, { last: 1.5 }])
      expect(() => client.subscribe('a', { from })).toThrow(/from must be/)
    expect(() => client.psubscribe('a*', { latest: true })).toThrow(/only channels/)
  })
})

describe('a token function with appDefaults', () => {
  const NOPERM = '-NOPERM No permissions to access a channel\r\n'

  async function asking(answer = (): string => 'new', first = 'old') {
    const requests: (readonly string[])[] = []
    const made = await online({
      appDefaults: true,
      resume: false,
      token: ({ reason, channels }) => {
        if (reason === 'initial') return first
        requests.push(channels)
        return answer()
      },
    })
    made.server.socket.commands()
    made.server.socket.receive('+PONG\r\n')
    return { ...made, requests }
  }

  const whyOf = (name: string): string[] => ['TOKEN', 'WHY', 'SUBSCRIBE', name]

  test('asks once for new names before it subscribes, and again only after retry()', async () => {
    const { server, client, requests } = await asking()
    const [a, b] = [client.subscribe('a'), client.subscribe('b')]
    expect(server.socket.commands()).toEqual([whyOf('a'), whyOf('b')])
    server.socket.receive('+channel\r\n+channel\r\n')
    await settle()
    await server.pass(20)
    expect([requests, a.status, b.status]).toEqual([[['a', 'b']], 'pending', 'pending'])
    server.socket.receive('+OK\r\n')
    await settle()
    expect(server.socket.commands()).toEqual([
      ['AUTH', 'jwt', 'new'],
      ['SUBSCRIBE', 'a'],
      ['SUBSCRIBE', 'b'],
    ])
    server.socket.confirm('subscribe', 'a')
    server.socket.receive(NOPERM)
    await expect(b.ready).rejects.toMatchObject({ prefix: 'NOPERM' })
    await server.pass(100)
    expect([requests.length, a.status]).toEqual([1, 'live'])
    void b.retry()
    server.socket.receive(NOPERM)
    await settle()
    await server.pass(20)
    expect(requests).toHaveLength(2)
  })

  test('checks only some of many new names, and none after a reconnect', async () => {
    const { server, client, requests } = await asking()
    const names = Array.from({ length: 100 }, (_, at) => `room:${at}`)
    for (const name of names) client.subscribe(name)
    expect(server.socket.commands()).toEqual(names.slice(0, 32).map(whyOf))
    server.socket.receive('+channel\r\n'.repeat(32))
    await settle()
    await server.pass(20)
    server.socket.receive('+OK\r\n')
    await settle()
    const [, ...commands] = server.socket.commands()
    server.socket.confirm('subscribe', ...commands.map(([, name]) => name))
    client.subscribe('granted')
    server.socket.receive('+ok\r\n')
    await settle()
    server.socket.confirm('subscribe', 'granted')
    await server.socket.end()
    await server.pass(1000)
    await server.online()
    expect(server.socket.commands().map(([name]) => name)).toEqual([
      'PING',
      'SUBSCRIBE',
      'SUBSCRIBE',
    ])
    expect(requests).toEqual([names])
  })

  test('lets a name that the token grants pass one that waits for a token', async () => {
    const { server, client, requests } = await asking()
    for (const name of ['a', 'b']) client.subscribe(name)
    server.socket.commands()
    server.socket.receive('+channel\r\n+ok\r\n')
    await settle()
    expect([server.socket.commands(), requests]).toEqual([[['SUBSCRIBE', 'b']], []])
  })

  test('keeps the name pending if the request fails, and repeats it with backoff', async () => {
    const failure = new Error('backend down')
    let failures = 2
    const { server, client, requests } = await asking(() => {
      if (failures-- > 0) throw failure
      return 'new'
    })
    server.randomValue = 0.5
    const errors: unknown[] = []
    client.on('error', (error) => errors.push(error))
    const room = client.subscribe('a')
    server.socket.receive('+channel\r\n')
    await settle()
    for (const [count, waitMs] of [0, 250, 500].entries()) {
      await server.pass(waitMs)
      expect([requests.length, room.status]).toEqual([count, 'pending'])
      await server.pass(20)
    }
    server.socket.receive('+OK\r\n')
    await settle()
    expect(server.socket.commands().at(-1)).toEqual(['SUBSCRIBE', 'a'])
    server.socket.confirm('subscribe', 'a')
    await room.ready
    expect([errors, client.state.status]).toEqual([[failure, failure], 'online'])
  })

  test('backs off while tokens say that the check of a name has failed', async () => {
    const claims = Buffer.from('{"respcast_status":{"retry":"a"}}').toString('base64url')
    const { server, client, requests } = await asking(() => `x.${claims}.x`, 'x.e30.x')
    server.randomValue = 0.99
    const room = client.subscribe('a')
    for (let ms = 0; ms < 8000; ms += 20) {
      for (const [name] of server.socket.commands())
        server.socket.receive(
          name === 'AUTH' ? '+OK\r\n' : name === 'TOKEN' ? '+channel\r\n' : NOPERM,
        )
      await settle()
      await server.pass(20)
    }
    expect([requests.length, room.status]).toEqual([5, 'pending'])
  })

  test('keeps the new name pending and reports the cause if the server rejects its token', async () => {
    const { server, client } = await asking()
    const errors: unknown[] = []
    client.on('error', (error) => errors.push(error))
    const room = client.subscribe('a')
    server.socket.receive('+channel\r\n')
    await settle()
    await server.pass(20)
    server.socket.receive('-WRONGPASS the token is too large\r\n')
    await settle()
    expect(String(errors)).toContain('the token is too large')
    expect([room.status, client.state.status]).toEqual(['pending', 'online'])
  })

  test('reconnects with the old token if the server rejects that of refreshToken()', async () => {
    const { server, client } = await asking()
    const refreshed = client.refreshToken()
    await settle()
    server.socket.receive('-WRONGPASS invalid token\r\n')
    await expect(refreshed).rejects.toMatchObject({ prefix: 'WRONGPASS' })
    await server.socket.end(1006, '')
    client.retry()
    await server.online()
    expect([server.sockets.length, server.socket.protocols[1]]).toEqual([2, 'bearer.old'])
  })
})
