import { expect, test } from 'vitest'
import { openEvents } from '../../support/wire/event-source.ts'
import { LineConnection } from '../../support/wire/line-connection.ts'
import { eventually, tokenOf } from '../../support/upstream/real-fleet.ts'
import type { Directives } from '../../support/core/settings.ts'

interface Server {
  readonly port: number
  readonly httpPort: number
}

/** Servers that share a history, and stop when the test ends. */
export interface Deployment {
  /** The first and the last may be the same. */
  servers(): readonly Server[]
  /** Restarts each server, and keeps the epoch. */
  restart(): Promise<void>
}

/** All channels of an iteration, and the number of those left out. @param visit Runs after each page. */
export async function scanAll(
  client: LineConnection,
  options: readonly string[] = [],
  visit?: (channels: readonly string[]) => Promise<void>,
) {
  const channels = new Set<string>()
  let [cursor, hidden] = ['0', 0]
  do {
    const [next = '', ...page] = await client.ask('XSCAN', cursor, ...options)
    expect(next).toMatch(/^\d+$/)
    hidden += Number(page.pop())
    for (const channel of page) channels.add(channel)
    await visit?.(page)
    cursor = next
  } while (cursor !== '0')
  return { channels: [...channels].toSorted(), hidden }
}

const payloadsOf = (words: readonly string[]): string[] =>
  words.filter((word) => word.startsWith('text-'))

const texts = (count: number): string[] => Array.from({ length: count }, (_, at) => `text-${at}`)

/** Expects every way of reading `room:1` after a position to return these payloads, without a gap. */
async function expectAfter(server: Server, start: string, kept: readonly string[]): Promise<void> {
  const follow = async (...options: string[]) =>
    (await LineConnection.follow(server.port, 'room:1', start, ...options)).events
  // First, because they use the cache without asking the upstream.
  expect(await follow('LATEST')).toEqual(kept.slice(-1))
  expect(await follow()).toEqual(kept)
  const client = await LineConnection.open(server.port)
  for (const line of [`XRANGE room:1 (${start} + STRICT`, `XREAD STREAMS room:1 ${start}`]) {
    const words = await client.ask(...line.split(' '))
    expect(words.join(), line).not.toMatch(/GAP|ERR|TRYAGAIN/)
    expect(payloadsOf(words), line).toEqual(kept)
  }
  const headers = { authorization: `Bearer ${await tokenOf('ann')}`, 'last-event-id': start }
  const stream = await openEvents(server.httpPort, '/events?follow=room:1', headers)
  await eventually(() => stream.text).toContain('event: position')
  stream.destroy()
  expect(stream.text.match(/text-\d+|event: gap/g) ?? []).toEqual(kept)
}

/** The same for the ways that need no position. */
async function expectKept({ port, httpPort }: Server, kept: readonly string[]): Promise<void> {
  const lastTwo = await LineConnection.follow(port, 'room:1', '+', 'COUNT', '2')
  expect(lastTwo.events).toEqual(kept.slice(-2))
  const client = await LineConnection.open(port)
  const read = async (line: string) => payloadsOf(await client.ask(...line.split(' ')))
  expect(await read('XRANGE room:1 - + COUNT 2')).toEqual(kept.slice(0, 2))
  expect(await read('XREVRANGE room:1 + -')).toEqual(kept.toReversed())
  expect(await read('RESPCAST MESSAGES room:1')).toEqual(kept.toReversed())
  const headers = { authorization: `Bearer ${await tokenOf('ann')}` }
  const response = await fetch(`http://127.0.0.1:${httpPort}/history/room:1`, { headers })
  expect(response.status).toBe(200)
  expect(((await response.text()).match(/text-\d+/g) ?? []).toSorted()).toEqual(kept)
}

/** The tests of XDEL and XSCAN that both stores of history must pass. */
export function testDeletion(launch: (directives: Directives) => Promise<Deployment>): void {
  async function bed(rule = 'room:*') {
    const deployment = await launch({ history: [rule.split(' ')] })
    const admin = await LineConnection.open(deployment.servers()[0]!.port)
    const far = deployment.servers().at(-1)!
    const backend = await LineConnection.open(far.port)
    const [start = ''] = await admin.ask('XPOSITION')
    const [epoch, first] = start.split('-').map(Number) as [number, number]
    /** The position of a message, by the order of publishing. */
    const at = (index: number): string => `${epoch}-${first + 1 + index}`
    let published = 0
    const publish = async (payloads: readonly string[], channelOf = (_at: number) => 'room:1') => {
      payloads.forEach((payload, index) =>
        backend.raw.command('PUBLISH', channelOf(index), payload),
      )
      published += payloads.length
      await eventually(() => admin.ask('XPOSITION')).toEqual([at(published - 1)])
    }
    const remove = async (...indexes: number[]) =>
      (await admin.ask('XDEL', 'room:1', ...indexes.map(at))).join()
    const follow = (id?: string, ...options: string[]) =>
      LineConnection.follow(far.port, 'room:1', id, ...options)
    return { deployment, admin, far, start, at, publish, remove, follow }
  }

  test.each([
    ['the oldest', 4, 0],
    ['a middle', 4, 2],
    ['the newest', 4, 3],
    ['the only', 1, 0],
  ])(
    'no route, command or replay returns %s message after XDEL, also after a restart',
    async (_which, count, index) => {
      const { deployment, start, at, publish, remove, follow } = await bed()
      const live = await follow()
      await publish(texts(count))
      expect(await remove(index)).toBe('1')
      const kept = texts(count).toSpliced(index, 1)
      const expectDeleted = async (): Promise<void> => {
        for (const server of deployment.servers().toReversed()) {
          await expectAfter(server, start, kept)
          await expectAfter(server, at(index), kept.slice(index))
          await expectKept(server, kept)
        }
      }
      await expectDeleted()
      await live.ask('PING')
      expect(live.events).toEqual(texts(count))
      await deployment.restart()
      await expectDeleted()
    },
  )

  test('XDEL counts each kept message once, and ignores unknown positions', async () => {
    const { admin, far, at, publish, remove } = await bed()
    await publish(texts(4), (index) => (index < 3 ? 'room:1' : 'room:2'))
    const unknown = [at(0).replace(/^\d+/, '5'), '7', '18446744073709551615-18446744073709551615']
    expect(await admin.ask('XDEL', 'room:1', ...unknown)).toEqual(['0'])
    expect(await admin.ask('XDEL', 'room:none', at(0))).toEqual(['0'])
    expect(await remove(2, 1, 2, 3, 9)).toBe('2')
    expect(await remove(1)).toBe('0')
    await expectKept(far, ['text-0'])
  })

  test('a deletion frees its memory, and its place within the limits', async () => {
    const { admin, far, start, publish, remove, follow } = await bed('room:* count 3 bytes 18')
    await follow()
    await publish(texts(3))
    await remove(1)
    const bytes = 512 + 'room:1'.length + 2 * (128 + 'text-0'.length)
    const info = await LineConnection.open(far.port)
    await info.ask('HELLO', '2')
    await eventually(async () => (await info.ask('INFO', 'history')).join()).toMatch(
      new RegExp(`history_memory\\w*:${bytes}\r`),
    )
    await publish(['text-3'])
    await expectAfter(far, start, ['text-0', 'text-2', 'text-3'])
    expect(await admin.ask('XTRIM', 'room:1', 'MAXLEN', '0')).toEqual(['3'])
  })

  test('a replay and a page reach past what was cached before a deletion', async () => {
    const { far, start, publish, remove, follow } = await bed()
    await publish(texts(5))
    await follow('+')
    await remove(3, 4)
    await expectAfter(far, start, texts(3))
    await expectKept(far, texts(3))
  })

  test('pages stay whole after many deletions in one call', async () => {
    const { admin, start, publish, remove, follow } = await bed('room:* count 5000')
    await publish(texts(3_000))
    expect(await remove(...Array.from({ length: 1_500 }, (_, at) => 2 * at))).toBe('1500')
    const kept = texts(3_000).filter((_, at) => at % 2)
    const page = await admin.ask('XRANGE', 'room:1', '-', '+', 'COUNT', '1200')
    expect(payloadsOf(page)).toEqual(kept.slice(0, 1_200))
    expect((await follow(start)).events).toEqual(kept)
  })

  test('a blocked XREAD outlasts the deletion of its position', async () => {
    const { far, at, publish, remove } = await bed()
    await publish(['text-0'])
    const reader = await LineConnection.open(far.port)
    const read = reader.ask('XREAD', 'BLOCK', '0', 'STREAMS', 'room:1', at(0))
    await remove(0)
    await publish(['text-1'])
    expect(payloadsOf(await read)).toEqual(['text-1'])
  })

  test.each([
    ['XDEL', ['text-0', 'gap']],
    ['XTRIM', ['text-0', 'gap', 'gap']],
  ])('%s drops the value that conflation holds back', async (name, events) => {
    const { admin, at, publish, follow } = await bed('room:* conflate 60000 bytes 20')
    const latest = await follow('$', 'LATEST')
    await publish(texts(2))
    await admin.ask(name, 'room:1', ...(name === 'XDEL' ? [at(1)] : ['MAXLEN', '0']))
    // The gap of an oversized message would be preceded by the held value.
    await publish(['x'.repeat(21)])
    await eventually(() => latest.events).toEqual(events)
  })

  test('XTRIM leaves nothing, and no gap for a message that was deleted before', async () => {
    const { admin, far, at, publish, remove, follow } = await bed()
    await publish(texts(2))
    await remove(1)
    await admin.ask('XTRIM', 'room:1', 'MAXLEN', '0')
    await expectAfter(far, at(0), [])
    await expectKept(far, [])
    expect((await follow(at(-1))).events).toEqual(['gap'])
  })

  test('XSCAN lists matching channels with messages, and counts those that are denied', async () => {
    const { admin, publish, remove } = await bed()
    const names = ['room:1', 'room:2', 'room:a\xff \r\n', 'room:b', 'room:c']
    await publish(texts(5), (at) => names[at]!)
    await remove(0)
    await admin.ask('XTRIM', 'room:2', 'MAXLEN', '0')
    expect(await scanAll(admin)).toEqual({ channels: names.slice(2), hidden: 0 })
    await admin.ask(...'ACL SETUSER narrow on >secret +@stream &room:b'.split(' '))
    await admin.ask('AUTH', 'narrow', 'secret')
    expect(await scanAll(admin, ['MATCH', 'room:[bc]'])).toEqual({
      channels: ['room:b'],
      hidden: 1,
    })
  })

  test('XSCAN misses no channel while others are trimmed, written and added', async () => {
    const { admin, publish } = await bed()
    const names = texts(700).map((_, at) => `room:old${at}`)
    await publish(names, (at) => names[at]!)
    let pages = 0
    const { channels } = await scanAll(admin, ['MATCH', '*old*', 'COUNT', '100'], async (page) => {
      pages++
      for (const channel of page.slice(0, 5)) await admin.ask('XTRIM', channel, 'MAXLEN', '0')
      await publish(texts(100), (at) => (at % 2 ? `room:${pages}-${at}` : names[at * 7]!))
    })
    expect(channels).toEqual(names.toSorted())
    expect(pages).toBeGreaterThan(5)
  })
}
