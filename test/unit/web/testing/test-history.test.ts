import { expect, onTestFinished, test, vi } from 'vitest'
import type { ConnectOptions } from '../../../../web/client/options.ts'
import { channelStore } from '../../../../web/bindings/store/channel-store.ts'
import { LINGER_MS } from '../../../../web/bindings/store/lingering-store.ts'
import { TestServer } from '../../../../web/testing/index.ts'
import { memoryClient } from '../../../support/client/memory-client.ts'

function bed(options: ConnectOptions = {}) {
  const server = new TestServer({ history: { 'room:*': { count: 3, sender: true } } })
  const client = memoryClient(server.WebSocket, options)
  onTestFinished(() => client.close())
  return { server, client }
}

test('A test server replays what a client missed, and reports a gap after a trim', async () => {
  const { server, client } = bed({ resume: true })
  const seen: string[] = []
  const room = client.subscribe(
    'room:1',
    (message) => void seen.push(`${message.text()} ${message.sender} ${message.subject}`),
    {
      on: { gap: ({ position }) => seen.push(`gap ${position}`) },
    },
  )
  await room.ready
  await client.publish('room:1', 'a')
  client.disconnect()
  server.publish('room:1', 'b', { sender: 'jwt:7' })
  await client.connect()
  await expect.poll(() => seen).toEqual(['a jwt:test test', 'b jwt:7 7'])
  const older = await client.history('room:1', { before: room.position })
  expect(older.map((message) => message.text())).toEqual(['a'])
  client.disconnect()
  server.publish('room:1', 'c')
  server.trim('room:1')
  await client.connect()
  await expect.poll(() => seen.slice(2)).toEqual([`gap ${server.position}`])
})

test('A store starts in the history, and continues without a gap when it is shown again', async () => {
  const { server, client } = bed()
  for (const text of ['a', 'b', 'c']) server.publish('room:1', text)
  const store = channelStore<string, string>(client, 'room:1', {
    codec: 'text',
    from: { last: 2 },
    initial: '',
    reduce: (value, { data }) => value + data,
  })
  const hide = store.subscribe(() => undefined)
  await expect.poll(() => store.snapshot().value).toBe('bc')
  vi.useFakeTimers()
  hide()
  vi.advanceTimersByTime(LINGER_MS)
  vi.useRealTimers()
  await expect.poll(() => server.subscribers('room:1')).toBe(0)
  server.publish('room:1', 'd')
  store.subscribe(() => undefined)
  await expect.poll(() => store.snapshot()).toMatchObject({ value: 'bcd', gap: undefined })
})

test('Denied stores do not make each other ask for tokens', async () => {
  const reasons: string[] = []
  const { server, client } = bed({
    appDefaults: true,
    token: ({ reason }) => `t${reasons.push(reason)}`,
  })
  server.deny('room:*')
  for (const name of ['room:1', 'room:2']) {
    const store = channelStore(client, name, {})
    store.subscribe(() => undefined)
    await expect.poll(() => store.snapshot().status).toBe('denied')
  }
  await new Promise((resolve) => setTimeout(resolve, 100))
  // The first token was already requested for `room:1`.
  expect(reasons).toEqual(['initial', 'denied'])
})
