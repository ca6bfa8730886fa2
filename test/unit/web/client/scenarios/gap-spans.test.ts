import { afterEach, describe, expect, test, vi } from 'vitest'
import type { ConnectOptions } from '../../../../../web/client/options.ts'
import { channelStore } from '../../../../../web/bindings/store/channel-store.ts'
import { LINGER_MS } from '../../../../../web/bindings/store/lingering-store.ts'
import { FakeServer, record, settle } from '../support/fake-server.ts'
import { shareTabsOf } from '../support/fake-tabs.ts'
import { hearing, online } from '../support/scenes.ts'

afterEach(() => void vi.useRealTimers())

describe.each<[string, ConnectOptions]>([
  ['on its own connection', {}],
  ['on a shared connection', { share: 'tabs' }],
])('the gap of a client %s', (_name, options) => {
  /** Subscribes, then receives a message each second. The heartbeat is due after 10 s. */
  async function receiving(seconds: number) {
    const server = new FakeServer()
    shareTabsOf(server)
    const client = server.client({ token: 'a.b.c', heartbeatMs: 10_000, ...options })
    const gaps = record(client, 'gap')
    await server.online()
    await hearing(server, client)
    const receive = async (count: number): Promise<void> => {
      for (let second = 0; second < count; second++) {
        await server.pass(1000)
        server.socket.push('message', 'news', 'published long ago')
      }
    }
    const reconnect = async (code?: number, reason?: string): Promise<void> => {
      await server.socket.end(code, reason)
      await server.pass(0)
      await server.online()
      server.socket.confirm('subscribe', 'news')
      await settle()
    }
    await receive(seconds)
    return { server, client, gaps, receive, reconnect }
  }

  test('covers a sleep, in which only the wall clock runs', async () => {
    const { server, gaps, reconnect } = await receiving(0)
    server.clock.stepWall(12_000)
    await reconnect()
    expect(gaps).toEqual([{ spanMs: 12_000 }])
  })

  test('covers the time in which its page is frozen, with the connection closed', async () => {
    const { server, client, gaps } = await receiving(0)
    server.suspend()
    expect(server.socket.closed?.[0]).toBe(1000)
    expect(client.state).toMatchObject({ status: 'waiting', cause: { name: 'suspended' } })
    await server.pass(5000)
    server.wake()
    await server.online()
    server.socket.confirm('subscribe', 'news')
    await settle()
    expect([server.sockets.length, gaps]).toEqual([2, [{ spanMs: 5000 }]])
  })

  test.each([
    [1000, ''],
    [1006, ''],
    [4450, 'slow-consumer||'],
    [4503, 'draining||'],
  ])('covers output that was still queued at close %d', async (code, reason) => {
    const { gaps, reconnect } = await receiving(7)
    await reconnect(code, reason)
    expect(gaps).toEqual([{ spanMs: 7000 }])
  })

  test('starts when the last answered PING was sent, however late the answer was', async () => {
    const { server, client, gaps, receive, reconnect } = await receiving(10)
    expect(server.socket.commands()).toEqual([['PING', 'respcast-lag']])
    await receive(18)
    expect([client.state.status, server.socket.commands()]).toEqual(['online', []])
    server.socket.receive('+PONG\r\n')
    await settle()
    await receive(3)
    expect(server.socket.commands()).toEqual([['PING', 'respcast-lag']])
    await reconnect()
    expect(gaps).toEqual([{ spanMs: 21_000 }])
  })

  test('includes the lag of the gateway behind its upstream', async () => {
    const { server, gaps, reconnect } = await receiving(10)
    server.socket.push('lag', 4000)
    server.socket.receive('+PONG\r\n')
    await settle()
    await reconnect()
    expect(gaps).toEqual([{ spanMs: 4000 }])
  })

  test('includes the time that a gap push of the server may have been queued', async () => {
    const { server, gaps } = await receiving(7)
    server.socket.push('gap', '', 1_764_000_000_000, 1_764_000_002_000)
    await settle()
    expect(gaps).toEqual([{ spanMs: 9000 }])
  })

  test('covers queued output of a subscription that the server ended', async () => {
    const { server, gaps } = await receiving(7)
    server.socket.push('unsubscribe', 'news', 0)
    server.socket.push('token', 'granted')
    server.socket.confirm('subscribe', 'news')
    await settle()
    expect(gaps).toEqual([{ spanMs: 7000 }])
  })
})

test('the gap of a component that was hidden covers output that was queued when it unsubscribed', async () => {
  vi.useFakeTimers({ toFake: ['setTimeout', 'clearTimeout', 'performance'] })
  const { server, client } = await online()
  const store = channelStore(client, 'news', {})
  const hide = store.subscribe(() => undefined)
  server.socket.confirm('subscribe', 'news')
  await server.pass(7000)
  hide()
  vi.advanceTimersByTime(LINGER_MS + 500)
  server.socket.confirm('unsubscribe', 'news')
  store.subscribe(() => undefined)
  server.socket.confirm('subscribe', 'news')
  expect(store.snapshot().gap).toEqual({ spanMs: 7500 })
})
