import { expect, onTestFinished, test, vi } from 'vitest'
import { channelStore } from '../../../../../web/bindings/store/channel-store.ts'
import { settle } from '../support/fake-server.ts'
import { online } from '../support/scenes.ts'

/** Each way to reload a channel. @returns A function that reads its status. */
const READERS = {
  onStale(client, onStale) {
    const subscription = client.subscribe('a', { onStale })
    return () => subscription.status
  },
  onChange(client, onChange) {
    const subscription = client.subscribe('a', { onChange })
    return () => subscription.status
  },
  onGap(client, onGap, from = '7-9') {
    const store = channelStore(client, 'a', { from, onGap })
    store.subscribe(() => undefined)
    return () => store.snapshot().status
  },
}

async function start(reader, from?) {
  const { server, client } = await online()
  onTestFinished(() => client.close())
  const [reload, gap] = [vi.fn<() => void>(), vi.fn<() => void>()]
  client.on('gap', gap)
  const status = READERS[reader](client, reload, from)
  const confirm = () => {
    server.socket.confirm('xsubscribe', 'a')
    server.socket.push('xposition', '7-9')
  }
  confirm()
  await settle()
  await server.pass(5000)
  reload.mockClear()
  /** Answers the request for a time. @returns The reloads so far. */
  function reloads(waitMs = 0) {
    for (const [, text] of server.socket.commands()) {
      if (text !== 'respcast-reload') continue
      server.socket.push('reload', waitMs)
      server.socket.receive('+respcast-reload\r\n')
    }
    return reload.mock.calls.length
  }
  async function reconnect() {
    await server.socket.end()
    await server.pass(1000)
    await server.online()
    confirm()
  }
  return { server, status, gap, reloads, reconnect }
}

const readers = test.each(Object.keys(READERS))

readers('%s runs once for an outage, after its end and the assigned wait', async (reader) => {
  const { server, status, reloads } = await start(reader)
  server.socket.push('paused', 'history')
  server.socket.push('xgap', 'a', '7-9')
  expect([status(), reloads()]).toEqual(['pending', 0])
  server.socket.push('xgap', 'a', '8-9')
  server.socket.push('outage', '8-9', 1, 0)
  server.socket.push('paused')
  expect([status(), reloads(700)]).toEqual(['pending', 0])
  await server.pass(699)
  expect(reloads()).toBe(0)
  await server.pass(1)
  expect([status(), reloads()]).toEqual(['live', 1])
})

readers('%s runs once for an outage that the page was away for, without a gap', async (reader) => {
  const { server, gap, reloads, reconnect } = await start(reader)
  for (let count = 0; count < 2; count++) {
    await reconnect()
    server.socket.push('outage', '7-9', 1, 0)
    expect(reloads()).toBe(1)
  }
  expect(gap).not.toHaveBeenCalled()
})

readers(
  '%s still runs if the connection ends during the wait, and the pause ends',
  async (reader) => {
    const { server, status, reloads, reconnect } = await start(reader)
    server.socket.push('xgap', 'a', '7-9')
    expect(reloads(700)).toBe(0)
    server.socket.push('paused', 'history')
    await reconnect()
    expect(reloads()).toBe(1)
    await settle()
    expect(status()).toBe('live')
  },
)

test.each([
  ['onStale', undefined, 0],
  ['onGap', '7-9', 0],
  ['onGap', '7-8', 1],
])(
  'for an outage before the page opened, %s from %s runs %i times',
  async (reader, from, count) => {
    const { server, reloads } = await start(reader, from)
    server.socket.push('outage', '7-9', 1, 60_000)
    expect(reloads()).toBe(count)
  },
)

test.each(['onStale', 'onChange'])(
  'with %s, it is not live before its first load or the one after a gap has ended',
  async (option) => {
    const { server, client } = await online()
    onTestFinished(() => client.close())
    const statuses: string[] = []
    let load = Promise.withResolvers<void>()
    const on = { status: (status) => void statuses.push(status) }
    const subscription = client.subscribe('a', { [option]: () => load.promise, on })
    server.socket.confirm('xsubscribe', 'a')
    server.socket.push('xposition', '7-9')
    await subscription.ready
    await server.pass(5000)
    expect(statuses).toEqual([])
    load.resolve()
    await settle()
    expect(statuses).toEqual(['live'])

    load = Promise.withResolvers<void>()
    server.socket.push('xgap', 'a', '8-9')
    expect(statuses).toEqual(['live', 'pending'])
    server.socket.receive('+respcast-reload\r\n')
    await server.pass(5000)
    expect(subscription.status).toBe('pending')
    load.resolve()
    await settle()
    expect(statuses).toEqual(['live', 'pending', 'live'])
  },
)

test('a subscription that is confirmed during a pause is ready but pending, and others are live', async () => {
  const { server, client } = await online()
  server.socket.push('paused', 'history', 'plain:a')
  const both = ['a', 'b'].map((name) => client.subscribe(name))
  await settle()
  server.socket.confirm('subscribe', 'a', 'b')
  await Promise.all(both.flatMap(({ ready, caughtUp }) => [ready, caughtUp!]))
  expect(both.map(({ status }) => status)).toEqual(['pending', 'live'])
})

test('a snapshot after an outage replaces the value, even if it has the rows of the first', async () => {
  const { server, client } = await online({ token: 'a.b.c', codec: 'text' })
  const onGap = () => store.offer({ from: '7-20', initial: [] })
  const store = channelStore(client, 'a', { from: '7-8', initial: [], itemKey: String, onGap })
  store.subscribe(() => undefined)
  server.socket.confirm('xsubscribe', 'a')
  server.socket.push('xmessage', 'a', 'deleted in the outage', '7-9', '')
  server.socket.push('xposition', '7-20')
  expect(store.snapshot().value).toHaveLength(1)
  server.socket.push('outage', '7-20', 1, 0)
  server.socket.receive('+respcast-reload\r\n')
  await settle()
  expect(store.snapshot()).toMatchObject({ value: [], gap: undefined })
})

test.each([
  ['a new object with the same rows', (store) => store.offer({ from: '7-9', initial: [] }), 1],
  ['a promise, and a cache that keeps the old object', () => Promise.resolve(), 3],
  [
    'a repeat, if the first call renders the old rows anew and then fails',
    async (store, call) => {
      store.offer({ from: '7-9', initial: [] })
      if (call === 1) throw new Error('no database')
    },
    2,
  ],
])('an outage without a new position ends with %s', async (_name, answer, calls) => {
  const { server, client } = await online()
  client.on('error', () => undefined)
  const onGap = vi.fn<() => unknown>(() => answer(store, onGap.mock.calls.length))
  const store = channelStore(client, 'a', { from: '7-9', initial: [], onGap })
  store.subscribe(() => undefined)
  server.socket.confirm('xsubscribe', 'a')
  server.socket.push('xposition', '7-9')
  await server.pass(100)
  server.socket.push('outage', '7-9', 1, 0)
  for (let second = 0; second < 120; second++) {
    for (const [, text] of server.socket.commands()) server.socket.receive(`+${text}\r\n`)
    await server.pass(1000)
  }
  expect([store.snapshot().status, onGap.mock.calls.length]).toEqual(['live', calls])
})
