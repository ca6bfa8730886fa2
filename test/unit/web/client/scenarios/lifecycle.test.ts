import { describe, expect, test } from 'vitest'
import type { TokenProvider } from '../../../../../web/client/connection/token-provider.ts'
import { FakeServer, record, settle } from '../support/fake-server.ts'
import { hearing, JITTER, numbering, online, WAIT_MS } from '../support/scenes.ts'

const HOUR_MS = 3_600_000

describe('a lazy client', () => {
  test('fetches no token and opens nothing until its first subscription', async () => {
    const server = new FakeServer()
    const { provider, reasons } = numbering()
    const client = server.client({ lazy: true, token: provider })
    await expect(client.publish('news', 'x')).rejects.toThrow('The client is idle')
    await server.pass(HOUR_MS)
    expect([client.state.status, reasons, server.sockets]).toEqual(['idle', [], []])
    client.subscribe('news')
    client.subscribe('sport')
    await server.online()
    expect(server.sockets.map((socket) => socket.commands())).toEqual([
      [['SUBSCRIBE', 'news', 'sport']],
    ])
  })

  test('that was disconnected is not started by a subscription or a token', async () => {
    const server = new FakeServer()
    const client = server.client({ lazy: true })
    client.disconnect()
    client.subscribe('news')
    await client.authenticate('new')
    await settle()
    expect(server.sockets).toEqual([])
    void client.connect()
    await settle()
    expect(server.socket.protocols).toEqual([
      'resp3',
      'bearer.new',
      expect.stringMatching(/^try\./),
    ])
  })
})

describe('connect()', () => {
  test('resolves when the client is online, however many attempts that takes', async () => {
    const server = new FakeServer()
    const client = server.client({ lazy: true })
    const calls = [client.connect(), client.connect()].map((call) =>
      call.then(() => client.state.status),
    )
    await settle()
    await server.socket.end()
    await server.pass(0)
    await server.online()
    expect(await Promise.all(calls)).toEqual(['online', 'online'])
    await client.connect()
    expect(server.sockets).toHaveLength(2)
  })

  test('rejects when the client stops first', async () => {
    const server = new FakeServer()
    const client = server.client()
    record(client, 'error')
    const denied = client.connect()
    await settle()
    await server.socket.end(4403, 'forbidden||')
    await expect(denied).rejects.toMatchObject({ code: 'ERR_DENIED' })
    const disconnected = client.connect()
    client.disconnect()
    await expect(disconnected).rejects.toMatchObject({ code: 'ERR_NOT_ONLINE' })
    client.close()
    client.disconnect()
    await expect(client.connect()).rejects.toMatchObject({ code: 'ERR_CLOSED' })
  })
})

describe('disconnect()', () => {
  test('leaves no socket or timer, keeps subscriptions, and reports the pause as a gap', async () => {
    const { server, client } = await online()
    const { seen } = await hearing(server, client)
    const gaps = record(client, 'gap')
    client.disconnect()
    expect([server.socket.closed, server.clock.pendingTimers]).toEqual([[1000, ''], 0])
    await server.pass(5000)
    void client.connect()
    await server.online()
    server.socket.confirm('subscribe', 'news')
    server.socket.push('message', 'news', 'back')
    await settle()
    expect([gaps, seen]).toEqual([[{ spanMs: 5000 }], ['back']])
  })

  test.each([0, 1, 2, 3, 4, 50])(
    'discards the token of the user before, %i microtasks after it was asked for',
    async (ticks) => {
      const server = new FakeServer()
      const signals: AbortSignal[] = []
      const token: TokenProvider = ({ signal }) => `user-${signals.push(signal)}`
      const client = server.client({ token })
      const errors = record(client, 'error')
      for (let tick = 0; tick < ticks; tick++) await Promise.resolve()
      client.disconnect()
      await settle()
      void client.connect()
      client.disconnect()
      void client.connect()
      await server.online()
      expect([server.socket.protocols[1], errors]).toEqual(['bearer.user-3', []])
      expect(signals.slice(1).map(({ aborted }) => aborted)).toEqual([true, false])
    },
  )
})

describe.each([
  ['disconnect', 'idle'],
  ['close', 'closed'],
] as const)('%s() holds', (method, status) => {
  test('when a listener calls it as the connection is lost', async () => {
    const { server, client } = await online()
    const news = client.subscribe('news')
    server.socket.confirm('subscribe', 'news')
    news.addEventListener('status', () => client[method]())
    await server.socket.end()
    await server.pass(HOUR_MS)
    expect([client.state.status, server.sockets.length]).toEqual([status, 1])
  })

  test('when a listener calls it as the token function fails', async () => {
    const server = new FakeServer()
    const client = server.client({ token: () => '' })
    client.on('error', () => client[method]())
    await settle()
    expect([client.state.status, server.clock.pendingTimers]).toEqual([status, 0])
  })
})

describe('reconnect.delayMs', () => {
  test("sets each wait, on top of the server's hint", async () => {
    const { server, client } = await online({
      reconnect: { delayMs: (attempt, { name }) => attempt * (name === 'lost' ? 100 : 7) },
    })
    await server.socket.end()
    expect(client.state).toMatchObject({ retryInMs: 100 })
    await server.pass(100)
    await server.socket.end(4503, 'draining|5000|')
    expect(client.state).toMatchObject({ retryInMs: 5014 })
  })

  test.each([
    [undefined, WAIT_MS],
    [Number.NaN, WAIT_MS],
    [-1, WAIT_MS],
    [0, 0],
    [Infinity, HOUR_MS],
  ])('that returns %s waits %i ms', async (ownMs, retryInMs) => {
    const { server, client } = await online({ reconnect: { delayMs: () => ownMs } })
    server.randomValue = JITTER
    await server.socket.end()
    expect(client.state).toMatchObject({ retryInMs })
  })

  test('that throws is reported, and the client goes on', async () => {
    const error = new Error('mine')
    const { server, client } = await online({
      reconnect: {
        delayMs: () => {
          throw error
        },
      },
    })
    const errors = record(client, 'error')
    await server.socket.end()
    expect([client.state.status, errors]).toEqual(['waiting', [error]])
  })
})

describe('reconnect.maxAttempts', () => {
  test.each([0, 2])('gives up after %i reconnects; connect() starts over', async (maxAttempts) => {
    const { server, client } = await online({ reconnect: { maxAttempts } })
    const news = client.subscribe('news')
    for (const round of [1, 2]) {
      for (let attempt = 0; attempt <= maxAttempts; attempt++) {
        await server.socket.end()
        await server.pass(0)
      }
      expect(client.state).toMatchObject({ status: 'idle', cause: { name: 'lost' } })
      expect([server.sockets.length, news.status]).toEqual([round * (maxAttempts + 1), 'pending'])
      void client.connect()
      await settle()
    }
  })

  test.each([-1, Number.NaN])('cannot be %d', (maxAttempts) => {
    expect(() => new FakeServer().client({ reconnect: { maxAttempts } })).toThrow(TypeError)
  })
})
