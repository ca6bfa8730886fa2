import { expect, test } from 'vitest'
import { SignedOutError, type ConnectOptions } from '../../../../../web/client/index.ts'
import { FakeNetwork } from '../support/fake-network.ts'
import { FakeServer, record, settle } from '../support/fake-server.ts'
import { numbering } from '../support/scenes.ts'

async function denied(options: ConnectOptions, code = 4403, reason = 'forbidden||') {
  const server = new FakeServer()
  const client = server.client(options)
  record(client, 'error')
  await settle()
  await server.socket.end(code, reason)
  expect(client.state.status).toBe('denied')
  return { server, client, states: record(client, 'state'), errors: record(client, 'error') }
}

test.each([
  [4401, 'unauthorized||', 0, 10_000],
  [4403, 'revoked||', 0.5, 15_000],
  [4403, 'forbidden||', 0.75, 17_500],
  [4429, 'rate-limited|5000|', 0, 15_000],
  [1006, '', 0, 10_000],
])(
  'a denied client silently tries a new token after %i %s',
  async (code, reason, random, waitMs) => {
    const { server, client, states, errors } = await denied({ token: numbering().provider })
    server.randomValue = random
    await server.pass(10_000)
    server.socket.open()
    await expect(client.publish('news', 'x', { retry: true })).rejects.toMatchObject({
      code: 'ERR_DENIED',
    })
    await server.socket.end(code, reason)
    await server.pass(waitMs - 1)
    expect(server.sockets).toHaveLength(2)
    await server.pass(1)
    expect(server.socket.protocols).toContain('bearer.token-3')
    await server.online()
    expect([states, errors]).toEqual([[{ status: 'online' }], []])
  },
)

test('a timeout or a failing token function does not end the attempts, and a sign-out does', async () => {
  const failures = [undefined, undefined, new Error('down'), new SignedOutError()]
  const token = (): string => {
    const failure = failures.shift()
    if (failure) throw failure
    return 'a.b.c'
  }
  const { server, states, errors } = await denied({ token })
  for (let step = 0; step < 10; step++) await server.pass(10_000)
  expect(states).toMatchObject([{ status: 'denied', cause: { name: 'signed-out' } }])
  expect([errors.length, server.sockets.length, server.clock.pendingTimers]).toEqual([1, 2, 0])
})

test.each<[string, ConnectOptions, number?, string?]>([
  ['a fixed token', { token: 'a.b.c' }],
  ['a cookie', {}],
  ['no attempts left', { token: () => 'a.b.c', reconnect: { maxAttempts: 0 } }],
  ['a protocol error', { token: () => 'a.b.c' }, 4400, 'protocol-error||'],
])('a client with %s stays out', async (_name, ...args) => {
  const { server } = await denied(...args)
  expect(server.clock.pendingTimers).toBe(0)
})

test.each([
  ['close', 'closed'],
  ['disconnect', 'idle'],
  ['retry', 'connecting'],
] as const)('%s() ends a background attempt', async (method, status) => {
  const { server, client, states } = await denied({ token: () => 'a.b.c' })
  await server.pass(10_000)
  const { socket } = server
  client[method]()
  await settle()
  socket.push('token', 'accepted', 'jwt:42', 60_000)
  expect(states).toMatchObject([{ status }])
})

test.each([
  [401, 'WRONGPASS', false],
  [403, 'FORBIDDEN', false],
  [401, 'NOAUTH', true],
])('after a stream gets %i %s, WebSockets are tried again: %s', async (status, code, isTried) => {
  const network = new FakeNetwork()
  network.socketFault = 'refused'
  network.streamFault = async () => Response.json({ error: { code, message: '' } }, { status })
  const client = network.client({ token: () => 'a.b.c' })
  record(client, 'error')
  await network.pass(120)
  expect(client.state.status).toBe('denied')
  expect(network.attempts.slice(2).includes('websocket')).toBe(isTried)
})
