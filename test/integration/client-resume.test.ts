import { describe, expect, test } from 'vitest'
import type { ConnectOptions, RespcastClient } from '../../web/client/index.ts'
import { connectBrowser } from '../support/client/browser-client.ts'
import { connectByEvents } from '../support/client/fallback-client.ts'
import { historyBed, numbers, watch } from '../support/client/client-bed.ts'
import { opener } from '../support/wire/opened.ts'

const open = opener()
const bed = (rule?: string) => historyBed(open, rule)

describe('A client with resume', () => {
  test('gets every message of 70 channels once, in order, while its connection keeps dropping', async () => {
    const { client, publish, drop } = await bed()
    const page = client({ resume: true })
    const rooms = numbers(70).map((id) => watch(page, `room:${id}`))
    await expect.poll(() => rooms.every(({ subscription }) => subscription.position)).toBe(true)
    for (const text of numbers(30)) {
      for (const id of numbers(70)) await publish(`room:${id}`, text)
      if (Number(text) % 5 === 0) drop()
      await new Promise((resolve) => setTimeout(resolve, 10))
    }
    for (const room of rooms) await room.has(...numbers(30))
  })

  test('continues from a stored position, and sees the sender', async () => {
    const { client, publish } = await bed()
    const first = client({ resume: true })
    const { subscription, has } = watch(first, 'room:1')
    await subscription.ready
    await first.publish('room:1', 'a')
    await has('a')
    first.close()
    await publish('room:1', 'b', 'c')
    const second = client()
    await watch(second, 'room:1', { from: subscription.position }).has('b', 'c')
    const [c, b, a] = await second.history('room:1')
    expect([c?.sender, a?.sender, a?.position]).toEqual([
      undefined,
      'jwt:42',
      subscription.position,
    ])
    expect(await second.position()).toBe(c?.position)
    expect(await second.history('room:1', { before: c?.position, count: 1 })).toMatchObject([
      { position: b?.position },
    ])
  })

  test('reports a gap, and no partial replay, when the history no longer reaches back', async () => {
    const { client, publish } = await bed('room:* count 2')
    const page = client({ resume: true })
    const room = watch(page, 'room:1')
    await expect.poll(() => room.subscription.position).toBeDefined()
    page.disconnect()
    await publish('room:1', 'a', 'b', 'c')
    await page.connect()
    await room.has('GAP')
    await publish('room:1', 'd')
    await room.has('GAP', 'd')
  })

  test('falls back for a channel without a rule, unless the subscription names a start', async () => {
    const { client, publish, drop } = await bed()
    const page = client({ resume: true })
    const [news, room] = [watch(page, 'news'), watch(page, 'room:1')]
    await expect(page.subscribe('news', { from: 'start' }).ready).rejects.toThrow(
      /NOHISTORY.*history directive/,
    )
    await news.subscription.ready
    drop()
    await news.has('GAP')
    await publish('news', 'a')
    await publish('room:1', 'b')
    await news.has('GAP', 'a')
    await room.has('b')
  })
})

describe.each(['one client', 'shared tabs'])('A later subscriber in %s', (where) => {
  async function pair(rule?: string) {
    const made = await bed(rule)
    const options: ConnectOptions = where === 'shared tabs' ? { share: 'tabs' } : {}
    const first = made.client(options)
    return { ...made, first, later: options.share ? made.client(options) : first }
  }

  test('joins its past to the live messages without loss or duplicate', async () => {
    const { first, later, publish, drop } = await pair()
    const all = numbers(300)
    await first.connect()
    await publish('room:1', ...all.slice(0, 20))
    const position = await first.position()
    await publish('room:1', ...all.slice(20, 250))
    const live = watch(first, 'room:1', { from: 'now' })
    await live.subscription.ready
    const start = watch(later, 'room:1', { from: 'start' })
    const after = watch(later, 'room:1', { from: position })
    for (const text of all.slice(250)) {
      await publish('room:1', text)
      await new Promise((resolve) => setImmediate(resolve))
    }
    await start.has(...all)
    await watch(later, 'room:1', { from: { last: 2 } }).has('298', '299')
    drop()
    await publish('room:1', 'end')
    await start.has(...all, 'end')
    await after.has(...all.slice(20), 'end')
    await live.has(...all.slice(250), 'end')
    expect(after.subscription.position).toBe(await first.position())
  })

  test('gets every kept message after a position, although the connection has resumed since', async () => {
    const { first, later, publish, drop } = await pair()
    await first.connect()
    const from = await first.position()
    const early = watch(first, 'room:1', { from })
    await publish('room:1', ...numbers(5))
    await early.has(...numbers(5))
    drop()
    await publish('room:1', '5', '6', '7')
    await early.has(...numbers(8))
    const late = watch(later, 'room:1', { from })
    await late.subscription.caughtUp
    expect(late.seen).toEqual(numbers(8))
  })

  test('keeps the user in its room while it ends the conflation', async () => {
    const { first, later, server } = await pair('room:* conflate 10000')
    await watch(first, 'room:1', { latest: true }).subscription.caughtUp
    const member = server.core.presence.members.room('room:1')?.get('jwt:42')
    await watch(later, 'room:1', { from: 'now' }).subscription.caughtUp
    expect(member).toBeDefined()
    expect(server.core.presence.members.room('room:1')?.get('jwt:42')).toBe(member)
  })

  test('gets a gap of its own for a past that is gone', async () => {
    const { first, later, publish } = await pair('room:* count 2')
    await first.connect()
    const position = await first.position()
    const live = watch(first, 'room:1', { from: 'now' })
    await live.subscription.ready
    await publish('room:1', 'a', 'b', 'c')
    await live.has('a', 'b', 'c')
    const late = watch(later, 'room:1', { from: position })
    await late.has('GAP')
    expect(late.subscription.position).toBe(await first.position())
    await publish('room:1', 'd')
    await late.has('GAP', 'd')
    await live.has('a', 'b', 'c', 'd')
  })

  test('gets every message although the first subscriber is conflated', async () => {
    const { first, later, publish } = await pair('room:* conflate 10000')
    await publish('room:1', 'a', 'b')
    const latest = watch(first, 'room:1', { from: { last: 1 }, latest: true })
    await latest.has('b')
    const every = watch(later, 'room:1', { from: 'start' })
    await every.has('a', 'b')
    await publish('room:1', 'c', 'd', 'e')
    await every.has('a', 'b', 'c', 'd', 'e')
    await expect.poll(() => latest.seen.at(-1)).toBe('e')
    expect(latest.seen).toEqual([...new Set(latest.seen)].filter((text) => text !== 'GAP'))
  })
})

describe('A client whose tokens follow its channels', () => {
  async function member(options: ConnectOptions = {}) {
    const made = await bed()
    const requests: string[] = []
    const page = (): RespcastClient =>
      made.client({
        ...options,
        appDefaults: true,
        codec: 'bytes',
        token: ({ reason, channels }) => {
          requests.push(`${reason} ${channels.length}`)
          return made.server.mint('42', {
            channels: channels.filter((name) => name !== 'room:secret'),
          })
        },
      })
    return { ...made, requests, page }
  }

  test('needs one token for forty rooms, and none for a reconnect', async () => {
    const { page, requests, publish, drop } = await member()
    const client = page()
    const rooms = numbers(40).map((id) => watch(client, `room:${id}`))
    await expect.poll(() => rooms.every(({ subscription }) => subscription.position)).toBe(true)
    drop()
    await publish('room:39', 'a')
    await rooms[39]?.has('a')
    expect(requests).toEqual(['initial 40'])
  })

  test('follows a room although its first token granted nothing', async () => {
    const { page, requests } = await member()
    const client = page()
    await client.connect()
    const { subscription } = watch(client, 'room:1')
    await expect.poll(() => subscription.position).toBeDefined()
    expect(requests).toEqual(['initial 0', 'denied 1'])
  })

  test.each([
    ['a WebSocket', connectBrowser],
    ['server-sent events', connectByEvents],
  ])('gets one token for twenty new rooms on %s, and causes no denial', async (_name, connect) => {
    const { server } = await bed()
    const requests: number[] = []
    const client = connect(server.wsUrl, {
      appDefaults: true,
      token: ({ channels }) => {
        requests.push(channels.length)
        return server.mint('42', { channels: [...channels], presence: [...channels] })
      },
    })
    open.onEnd(() => client.close())
    await client.connect()
    const names = numbers(20).map((id) => `room:${id}`)
    const handles = [
      ...names.map((name) => client.subscribe(name, { from: 'now' })),
      ...names.map((name) => client.presence(name)),
    ]
    await Promise.all(handles.map(({ ready }) => ready))
    const admin = await open.tcp(server)
    admin.command('ACL', 'LOG')
    expect([requests, await admin.takeLine()]).toEqual([[0, 20], '*0'])
  })

  test('asks for the channels of all tabs that share its token', async () => {
    const { page, requests, publish } = await member({ share: 'tabs' })
    const first = watch(page(), 'room:1')
    await first.subscription.ready
    const second = watch(page(), 'room:2')
    await second.subscription.ready
    await publish('room:1', 'a')
    await first.has('a')
    expect(requests).toEqual(['initial 1', 'initial 1', 'denied 2'])
  })
})
