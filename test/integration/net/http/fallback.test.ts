import { describe, expect, onTestFinished, test, vi } from 'vitest'
import type { OpenSocket } from '../../../../web/client/environment.ts'
import { fallBack } from '../../../../web/client/fallback/fallback.ts'
import { connect, type ConnectOptions } from '../../../../web/client/index.ts'
import { ENVIRONMENT } from '../../../support/client/browser-client.ts'
import { FakeClock } from '../../../support/core/fake-clock.ts'
import { connectByEvents } from '../../../support/client/fallback-client.ts'
import { eventually, opener } from '../../../support/wire/opened.ts'
import type { TestGateway } from '../../../support/server.ts'

const open = opener()

/** A client in a network that lets no WebSocket through, and how many it has tried. */
function clientOf(
  server: TestGateway,
  options: ConnectOptions,
  clock = ENVIRONMENT.clock,
): { client: RespcastClient<Record<string, string>>; tried: () => number } {
  let tried = 0
  const broken: OpenSocket = (_url, _protocols, listener) => {
    tried++
    setTimeout(() => listener.closed(1006, ''), 5)
    return { send: () => {}, close: () => {} }
  }
  const settings = {
    transports: ['websocket', 'sse'],
    codec: 'text',
    reconnect: { baseMs: 10, maxMs: 20 },
    ...options,
  }
  const client = connect<Record<string, string>>(server.wsUrl, settings, {
    ...ENVIRONMENT,
    clock,
    openSocket: broken,
    fallBack: async (url, environment) => fallBack(url, environment),
  })
  open.onEnd(() => client.close())
  return { client, tried: () => tried }
}

function transports(server: TestGateway): string[] {
  return [...server.core.clients.all()].map(({ origin }) => origin.transport)
}

describe('A client whose WebSockets fail twice without ever having been open', () => {
  test('subscribes by server-sent events, publishes by requests, and hears itself', async () => {
    const server = await open.server()
    const token = await server.mint('42', { channels: ['a*'] })
    const { client, tried } = clientOf(server, { token })
    const heard: string[] = []
    await client.subscribe('a', (message) => heard.push(`${message.channel} ${message.text()}`))
      .ready
    await client.psubscribe('a*', (message) =>
      heard.push(`a* ${message.channel} ${message.text()}`),
    ).ready
    expect(tried()).toBe(2)
    expect(client.identity?.user).toBe('jwt:42')
    expect(transports(server)).toEqual(['sse'])
    expect(await client.publish('a', 'grüße\n')).toBe(2)
    expect(await client.publish('ab', '\u0000')).toBe(1)
    await eventually('three messages', () => heard.length === 3)
    expect(heard).toEqual(['a grüße\n', 'a* a grüße\n', 'a* ab \u0000'])
  })

  test('is denied a subscription that its token does not allow, and keeps the others', async () => {
    const server = await open.server()
    const token = await server.mint('42', { channels: ['a'] })
    const { client } = clientOf(server, { token })
    const heard: string[] = []
    const good = client.subscribe('a', (message) => heard.push(message.text()))
    const bad = client.subscribe('b', () => {})
    await good.ready
    await expect(bad.ready).rejects.toMatchObject({ prefix: 'NOPERM' })
    await expect(client.publish('b', 'x')).rejects.toMatchObject({ prefix: 'NOPERM' })
    expect(await client.publish('a', 'x')).toBe(1)
    await eventually('it is heard', () => heard.length === 1)
  })

  test('hears nothing of what it has given up', async () => {
    const server = await open.server()
    const { client } = clientOf(server, { token: await server.mint('42', { channels: ['*'] }) })
    const heard: string[] = []
    const first = client.subscribe('a', (message) => heard.push(`a ${message.text()}`))
    await first.ready
    await client.subscribe('b', (message) => heard.push(`b ${message.text()}`)).ready
    void first.unsubscribe()
    await client.call('PING')
    await client.publish('a', '1')
    await client.publish('b', '2')
    await eventually('it is heard', () => heard.length > 0)
    expect(heard).toEqual(['b 2'])
  })

  test('reports a gap where a further subscription needed another stream', async () => {
    const server = await open.server()
    const { client } = clientOf(server, { token: await server.mint('42', { channels: ['*'] }) })
    let gaps = 0
    client.on('gap', () => gaps++)
    await client.subscribe('a', () => {}).ready
    expect(gaps).toBe(0)
    await client.subscribe('b', () => {}).ready
    await eventually('a gap', () => gaps === 1)
  })

  test('gets another token once its own is revoked', async () => {
    // The retry hint includes the leeway, and the client waits for up to twice the hint.
    const server = await open.server({ directives: { 'jwt-leeway': '0' } })
    const reasons: string[] = []
    const { client } = clientOf(server, {
      token: async ({ reason }) => {
        reasons.push(reason)
        return server.mint('42', { channels: ['a'] })
      },
    })
    await client.subscribe('a', () => {}).ready
    const admin = await open.tcp(server)
    const accepted = new Promise((resolve) => client.on('accepted', resolve))
    admin.command('TOKEN', 'REVOKE', 'SUB', '42')
    await accepted
    expect([...new Set(reasons)]).toEqual(['initial', 'revoked'])
  })

  test('swaps its token before that expires, on a stream of its own', async () => {
    const clock = new FakeClock()
    const server = await open.server({ clock })
    let count = 0
    const { client } = clientOf(
      server,
      {
        token: () =>
          server.mint('42', { channels: ['a'] }, { lifetimeSeconds: ++count === 1 ? 3 : 600 }),
      },
      clock,
    )
    const heard: string[] = []
    let gaps = 0
    client.on('gap', () => gaps++)
    const subscription = client.subscribe('a', (message) => heard.push(message.text()))
    await eventually('it is subscribed', () => {
      if (client.state.status === 'waiting') clock.advance(20)
      return subscription.status === 'live'
    })
    clock.advance(2_999 - clock.monotonicMs())
    // A message that is published while the token is still being signed may fall between the two streams.
    await eventually('another token, on another stream', () => count === 2 && gaps > 0)
    await client.call('PING')
    expect(await client.publish('a', 'x')).toBe(1)
    await eventually('it is heard', () => heard.length === 1)
  })

  test('is denied where its token is bad and there is no other', async () => {
    const server = await open.server()
    const { client } = clientOf(server, { token: 'bad' })
    await eventually('it is denied', () => client.state.status === 'denied')
    expect(client.state).toMatchObject({ cause: { code: 4401, name: 'unauthorized' } })
  })
})

describe('Many subscriptions over server-sent events', () => {
  /** Subscribes to all names at once. @returns The results, and the number of streams that were requested for them. */
  async function subscribeAll(names: readonly string[], channels = ['*']) {
    const server = await open.server()
    const client = connectByEvents(server.wsUrl, { token: await server.mint('42', { channels }) })
    open.onEnd(() => client.close())
    await client.connect()
    const requests = vi.spyOn(globalThis, 'fetch')
    onTestFinished(() => requests.mockRestore())
    const results = await Promise.allSettled(names.map((name) => client.subscribe(name).ready))
    const errors = results.flatMap((result) =>
      result.status === 'rejected' ? String(result.reason) : [],
    )
    return { client, errors, streams: requests.mock.calls.length }
  }

  const rooms = (length: number): string[] => Array.from({ length }, (_, at) => `room:${at}`)

  test('share one stream, up to ws-max-subscriptions', async () => {
    const { client, errors, streams } = await subscribeAll(rooms(256))
    expect({ errors, streams }).toEqual({ errors: [], streams: 1 })
    expect(await client.publish('room:255', 'x')).toBe(1)
  })

  test('find a denied one without a stream for each', async () => {
    const { client, errors, streams } = await subscribeAll(rooms(63).toSpliced(20, 0, 'secret'), [
      'room:*',
    ])
    expect(errors).toEqual([expect.stringContaining('secret')])
    expect(streams).toBeLessThanOrEqual(13)
    expect(await client.publish('room:62', 'x')).toBe(1)
  })
})
