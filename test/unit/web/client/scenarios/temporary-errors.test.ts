import { describe, expect, test } from 'vitest'
import { channelStore } from '../../../../../web/bindings/store/channel-store.ts'
import { FakeServer, record, settle } from '../support/fake-server.ts'
import { shareTabsOf } from '../support/fake-tabs.ts'
import { hearing, inbox, JITTER, numbering, online } from '../support/scenes.ts'

const TEMPORARY = [
  'TRYAGAIN the upstream does not confirm the subscription',
  'LOADING Redis is loading the dataset in memory',
  'BUSY Redis is busy running a script.',
  'CLUSTERDOWN The cluster is down',
  'MASTERDOWN Link with MASTER is down',
  'ERR too many connections of this user',
]

const TRYAGAIN = '-TRYAGAIN later\r\n'

describe('a subscription that gets a temporary error', () => {
  test.each(
    (['subscribe', 'psubscribe', 'ssubscribe'] as const).flatMap((method) =>
      TEMPORARY.map((error) => [method, error] as const),
    ),
  )('%s, %s: stays pending, is retried, and reports a gap', async (method, error) => {
    const { server, client } = await online()
    server.randomValue = JITTER
    const [denials, gaps, pauses] = [
      record(client, 'denied'),
      record(client, 'gap'),
      record(client, 'paused'),
    ]
    const news = client[method]('news', { codec: 'text' })
    server.socket.commands()
    await server.pass(2000)
    server.socket.receive(`-${error}\r\n`)
    await settle()
    expect([news.status, denials]).toEqual(['pending', []])
    expect(pauses).toMatchObject([{ name: 'news', code: error.split(' ')[0], message: error }])
    await server.pass(250)
    expect(server.socket.commands()).toEqual([[method.toUpperCase(), 'news']])
    server.socket.confirm(method, 'news')
    await news.ready
    await settle()
    expect([news.status, gaps]).toEqual(['live', [{ spanMs: 2250 }]])
  })

  test('waits longer after each failure, up to a limit, and keeps a batch together', async () => {
    const { server, client } = await online()
    await hearing(server, client, 'a')
    await hearing(server, client, 'b')
    await server.socket.end()
    await server.pass(0)
    await server.online()
    server.randomValue = JITTER
    for (const waitMs of [250, 500, 1000, 2000, 2500, 2500]) {
      expect(server.socket.commands()).toEqual([['SUBSCRIBE', 'a', 'b']])
      server.socket.receive(TRYAGAIN)
      await settle()
      await server.pass(waitMs - 1)
      expect(server.socket.commands()).toEqual([])
      await server.pass(1)
    }
  })

  test('does not hold back the other shard channels of its batch', async () => {
    const server = new FakeServer()
    const client = server.client()
    const [down, up] = [client.ssubscribe('down'), client.ssubscribe('up')]
    await server.online()
    server.randomValue = JITTER
    for (const names of [['down', 'up'], ['down']]) {
      expect(server.socket.commands()).toEqual([['SSUBSCRIBE', ...names]])
      server.socket.receive(TRYAGAIN)
      await settle()
    }
    expect(server.socket.commands()).toEqual([['SSUBSCRIBE', 'up']])
    server.socket.confirm('ssubscribe', 'up')
    expect([down.status, up.status]).toEqual(['pending', 'live'])
  })

  test('is denied if the retry is denied', async () => {
    const { server, client } = await online()
    const { ready } = client.subscribe('news')
    server.socket.receive(TRYAGAIN)
    await settle()
    await server.pass(0)
    server.socket.receive('-NOPERM no\r\n')
    await expect(ready).rejects.toMatchObject({ code: 'ERR_DENIED', prefix: 'NOPERM' })
  })

  test.each(['unsubscribe', 'disconnect'])('is not retried after %s', async (end) => {
    const { server, client } = await online()
    const news = client.subscribe('news')
    server.socket.receive(TRYAGAIN)
    await settle()
    server.socket.commands()
    if (end === 'unsubscribe') await news.unsubscribe()
    else client.disconnect()
    await server.pass(10_000)
    expect(server.socket.commands()).toEqual([])
  })

  test('recovers in every tab of a shared connection', async () => {
    const server = new FakeServer()
    shareTabsOf(server)
    const { seen, handler } = inbox()
    const clients = [1, 2].map(() => server.client({ token: 'a.b.c', share: 'tabs' }))
    const gaps = clients.map((client) => record(client, 'gap'))
    for (const client of clients) client.subscribe('news', handler)
    await server.online()
    server.socket.receive(TRYAGAIN + TRYAGAIN)
    await settle()
    await server.pass(100)
    server.socket.confirm('subscribe', 'news', 'news')
    server.socket.push('message', 'news', 'hi')
    await settle()
    expect(seen).toEqual(['news hi', 'news hi'])
    expect(gaps).toEqual([[{ spanMs: 100 }], [{ spanMs: 100 }]])
  })

  test('shows as paused in the state of the bindings, until it is live', async () => {
    const { server, client } = await online()
    const store = channelStore(client, 'news', {})
    store.subscribe(() => undefined)
    server.socket.receive(TRYAGAIN)
    await settle()
    expect(store.snapshot()).toMatchObject({
      status: 'pending',
      denial: undefined,
      paused: { code: 'TRYAGAIN' },
    })
    await server.pass(100)
    server.socket.confirm('subscribe', 'news')
    expect(store.snapshot()).toMatchObject({
      status: 'live',
      paused: undefined,
      gap: { spanMs: 100 },
    })
  })
})

describe.each(TEMPORARY)('%s', (line) => {
  test('in reply to a password makes the client reconnect', async () => {
    const server = new FakeServer()
    const client = server.client({ login: { user: 'ops', password: 'secret' } })
    await settle()
    server.socket.open()
    server.socket.receive(`-${line}\r\n`)
    await settle()
    expect(client.state).toMatchObject({
      status: 'waiting',
      cause: { name: 'unavailable', text: line },
    })
    await server.pass(0)
    server.socket.open()
    server.socket.receive('+OK\r\n')
    await settle()
    expect([client.state.status, server.sockets.length]).toEqual(['online', 2])
  })

  test('in reply to a refreshed token does not count as a rejection of that token', async () => {
    const { reasons, provider } = numbering()
    const { server, client } = await online({ token: provider })
    record(client, 'error')
    server.socket.push('token', 'expiring', 1000)
    await settle()
    server.socket.receive(`-${line}\r\n`)
    await settle()
    await server.pass(0)
    expect(reasons).toEqual(['initial', 'expiring', 'expiring'])
  })

  test('in reply to PUBLISH or authenticate() is marked as temporary', async () => {
    const { server, client } = await online()
    const calls = [client.publish('a', 'x'), client.authenticate('d.e.f'), client.publish('b', 'x')]
    server.socket.receive(`-${line}\r\n-${line}\r\n-NOPERM no\r\n`)
    expect(await Promise.allSettled(calls)).toMatchObject(
      [true, true, false].map((retry) => ({ reason: { code: 'ERR_REPLY', retry } })),
    )
  })
})
