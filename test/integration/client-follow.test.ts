import { describe, expect, test } from 'vitest'
import { CLOSES } from '../../server/access/client/close.ts'
import type { ConnectOptions, Gap } from '../../web/client/index.ts'
import { connectBrowser } from '../support/client/browser-client.ts'
import { historyBed, numbers, watch } from '../support/client/client-bed.ts'
import { connectByEvents } from '../support/client/fallback-client.ts'
import { opener } from '../support/wire/opened.ts'

const open = opener()

describe.each(['a WebSocket', 'server-sent events', 'shared tabs'])('A follower on %s', (way) => {
  async function bed(rule = 'room:* count 10000') {
    const made = await historyBed(open, rule)
    const token = await made.server.mint('42', { channels: ['*'] })
    const client = (options: ConnectOptions = {}) => {
      if (way === 'shared tabs') return made.client({ ...options, share: 'tabs' })
      const connect = way === 'a WebSocket' ? connectBrowser : connectByEvents
      const page = connect(made.server.wsUrl, { token, ...options })
      open.onEnd(() => page.close())
      return page
    }
    return { ...made, client }
  }

  test('loops over a replay that is three times its buffer', async () => {
    const { client, publish } = await bed()
    await publish('room:1', ...numbers(3000))
    const seen: string[] = []
    const on = { gap: () => seen.push('GAP') }
    const subscription = client().subscribe('room:1', { from: 'start', on })
    for await (const message of subscription) {
      if (seen.push(message.text()) === 3000) break
    }
    expect([seen, subscription.dropped]).toEqual([numbers(3000), 0])
  })

  test('gets a gap if the history moves on while its loop is behind', async () => {
    const { client, publish } = await bed('room:* count 5')
    const page = client()
    const gaps: Gap[] = []
    const options = { from: 'now', buffer: { messages: 2 }, on: { gap: (gap) => gaps.push(gap) } }
    const slow = page.subscribe('room:1', options)
    const quick = watch(page, 'room:1', { from: 'now' })
    await Promise.all([slow.caughtUp, quick.subscription.caughtUp])
    await publish('room:1', ...numbers(10))
    await quick.has(...numbers(10))
    const loop = slow[Symbol.asyncIterator]()
    const next = async (): Promise<string> => (await loop.next()).value.text()
    expect([await next(), await next()]).toEqual(['0', '1'])
    await expect.poll(() => gaps).toMatchObject([{ position: await page.position() }])
    await publish('room:1', 'new')
    expect(await next()).toBe('new')
  })

  test('tells replayed messages from live ones, and has their times', async () => {
    const { client, publish } = await bed()
    const beforeMs = Date.now()
    await publish('room:1', ...numbers(3000))
    const page = client()
    for (const count of [3000, 3001]) {
      const seen = []
      const subscription = page.subscribe('room:1', (message) => void seen.push(message), {
        from: 'start',
      })
      await subscription.caughtUp
      expect(seen.map(({ replayed }) => replayed)).toEqual(Array(count).fill(true))
      await publish('room:1', 'live')
      await expect.poll(() => seen.at(-1).replayed).toBe(false)
      const [newest] = await page.history('room:1', { count: 1 })
      expect(seen[0].time).toBeGreaterThanOrEqual(beforeMs)
      expect(seen.at(-1)).toMatchObject({ position: newest.position, time: newest.time })
    }
  })

  test('stores positions that resume without a gap, also for messages of an earlier epoch', async () => {
    const { client, publish, server } = await bed()
    await publish('room:1', 'a', 'b')
    // As behind gateways, where kept messages outlive their epoch.
    for (const one of [...server.core.clients.all()]) one.close(CLOSES.peerClosed)
    const { head } = server.core.history
    Object.assign(server.core.history, { head: { ...head, epoch: head.epoch + 1 } })
    const first = client()
    const stored: string[] = []
    const reading = first.subscribe('room:1', () => void stored.push(reading.position), {
      from: 'start',
    })
    await reading.caughtUp
    expect(stored).toEqual([1, 2].map((number) => `${head.epoch + 1}-${number}`))
    first.close()
    await publish('room:1', 'c')
    const second = client()
    await watch(second, 'room:1', { from: stored[0] }).has('b', 'c')
    await watch(second, 'room:1', { from: stored[1] }).has('c')
  })
})
