import { afterEach, beforeEach, describe, expect, test, vi } from 'vitest'
import type { RespcastClient } from '../../../../../web/client/client.ts'
import { channelStore } from '../../../../../web/bindings/store/channel-store.ts'
import { PresenceStore } from '../../../../../web/bindings/store/presence-store.ts'
import { bulk, FakeServer, record, settle } from '../support/fake-server.ts'

const NOPERM = 'NOPERM No permissions to access a channel'
const DENIED = `DeniedError: news: ${NOPERM}`
const ignore = (): void => undefined

let server: FakeServer
let client: RespcastClient
let printed: string[]

beforeEach(async () => {
  printed = []
  vi.spyOn(console, 'error').mockImplementation((error) => void printed.push(String(error)))
  server = new FakeServer()
  client = server.client()
  await server.online()
})

afterEach(() => {
  client.close()
  vi.restoreAllMocks()
})

async function deny(): Promise<void> {
  server.socket.receive(`-${NOPERM}\r\n`)
  await settle()
}

async function reconnect(): Promise<void> {
  client.disconnect()
  client.retry()
  await server.online()
}

/** Reads a field of a store, as a component does when it renders. */
function render<State>(
  store: { subscribe(listener: () => void): unknown; snapshot(): State },
  field: keyof State,
): unknown {
  store.subscribe(ignore)
  return store.snapshot()[field]
}

describe('a denial', () => {
  test.each<[string, () => unknown]>([
    ['a subscription with only a handler', () => client.subscribe('news', ignore)],
    ['two of them', () => [client.subscribe('news', ignore), client.subscribe('news', ignore)]],
    ['a pattern', () => client.psubscribe('news', ignore)],
    ['a room', () => client.presence('news')],
    [
      'a client whose listeners do not receive it',
      () => [client.on('state', ignore), client.on('error', ignore), client.subscribe('news')],
    ],
    ['a component that reads the value', () => render(channelStore(client, 'news', {}), 'value')],
    [
      'a component that reads the count',
      () => render(new PresenceStore(client, 'news', {}), 'count'),
    ],
  ])('is printed for %s', async (_name, subscribe) => {
    subscribe()
    await deny()
    expect(printed).toEqual([DENIED])
  })

  test.each<[string, () => unknown]>([
    ['ready', () => client.subscribe('news').ready.catch(ignore)],
    ['an iterator', () => client.subscribe('news')[Symbol.asyncIterator]().next().catch(ignore)],
    ['on.denied', () => client.subscribe('news', { on: { denied: ignore } })],
    ['on.status', () => client.subscribe('news', { on: { status: ignore } })],
    ['an event listener', () => client.subscribe('news').addEventListener('denied', ignore)],
    ['a listener of the client', () => [client.on('denied', ignore), client.subscribe('news')]],
    ['the status of a store', () => render(channelStore(client, 'news', {}), 'status')],
    ['the error of a store', () => render(channelStore(client, 'news', {}), 'error')],
    ['the denial of a store', () => render(new PresenceStore(client, 'news', {}), 'denial')],
  ])('is not printed when it is handled by %s', async (_name, subscribe) => {
    subscribe()
    await deny()
    expect(printed).toEqual([])
  })

  test.each([
    ['news', true, []],
    ['news', false, [DENIED]],
    ['other', true, [DENIED]],
  ])(
    'of a room beside a binding that shows the error of %s (denied: %s) prints %j',
    async (name, isDenied, expected) => {
      render(new PresenceStore(client, 'news', {}), 'count')
      await settle()
      render(channelStore(client, name, {}), 'error')
      await deny()
      if (isDenied) await deny()
      else server.socket.confirm('subscribe', name)
      await settle()
      expect(printed).toEqual(expected)
    },
  )

  test('after ready is printed once, and again only if the subscription was live in between', async () => {
    const subscription = client.subscribe('news', ignore, { on: { gap: ignore } })
    server.socket.confirm('subscribe', 'news')
    await subscription.ready
    for (let count = 0; count < 3; count++) {
      await reconnect()
      await deny()
    }
    expect(printed).toEqual([DENIED])
    await reconnect()
    server.socket.confirm('subscribe', 'news')
    await reconnect()
    await deny()
    expect(printed).toEqual([DENIED, DENIED])
  })
})

describe('a payload that the codec cannot read', () => {
  const UNREADABLE = [expect.stringMatching(/^DecodeError: Cannot decode message on news: Syntax/)]

  function publishBoth(): void {
    server.socket.confirm('subscribe', 'news')
    server.socket.push('message', 'news', '{')
    server.socket.push('message', 'news', '1')
  }

  test('is printed, and a component gets the next message', async () => {
    const store = channelStore<number, number[]>(client, 'news', {
      codec: 'json',
      initial: [],
      reduce: (all, { data }) => [...all, data],
    })
    store.subscribe(ignore)
    publishBoth()
    await settle()
    expect([store.snapshot().value, printed]).toEqual([[1], UNREADABLE])
  })

  test('goes to an error listener instead', () => {
    const errors = record(client, 'error')
    client.subscribe('news', ignore, { codec: 'json' })
    publishBoth()
    expect([errors.map(String), printed]).toEqual([UNREADABLE, []])
  })

  test('advances the position, so that a resume does not meet it again', async () => {
    const subscription = client.subscribe('news', ignore, { codec: 'json', from: '5-1' })
    server.socket.confirm('xsubscribe', 'news')
    server.socket.push('xmessage', 'news', '{', '5-2', '')
    await settle()
    expect([subscription.position, printed]).toEqual(['5-2', UNREADABLE])
  })

  test('is left out of history()', async () => {
    const json = server.client({ token: 'a.b.c', codec: 'json' })
    await server.online()
    const page = json.history('news')
    const entry = (position: string, payload: string): string =>
      `*2\r\n${bulk(position)}*2\r\n${bulk('payload')}${bulk(payload)}`
    server.socket.receive(`*2\r\n${entry('5-2', '{')}${entry('5-1', '1')}`)
    expect([(await page).map(({ data }) => data), printed]).toEqual([[1], UNREADABLE])
    json.close()
  })
})

describe.each([
  ['UNSUBSCRIBE', () => client.subscribe('news').unsubscribe()],
  ['XUNSUBSCRIBE', () => client.subscribe('news', { from: 'now' }).unsubscribe()],
  ['PRESENCE UNWATCH', () => client.presence('news').close()],
])('an error reply to %s', (command, leave) => {
  test.each([true, false])('is reported (listener: %s)', async (hasListener) => {
    const errors = hasListener ? record(client, 'error') : printed
    const left = leave()
    if (command === 'PRESENCE UNWATCH') server.socket.receive('+OK\r\n')
    else server.socket.confirm(command.replace('UN', '').toLowerCase(), 'news')
    server.socket.receive('-NOPERM not allowed\r\n')
    await left
    expect(errors.map(String)).toEqual(['ReplyError: NOPERM not allowed'])
  })
})
