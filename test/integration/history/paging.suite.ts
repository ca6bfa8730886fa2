import { setTimeout as sleep } from 'node:timers/promises'
import { afterAll, beforeAll, describe, expect, test } from 'vitest'
import { connect, type OpenSocket, type RespcastClient } from '../../../web/client/index.ts'
import { opener as eventsOpener } from '../../../web/client/fallback/event-socket.ts'
import { ENVIRONMENT } from '../../support/client/browser-client.ts'
import { wordsOf } from '../../support/core/history-bed.ts'
import { LineConnection } from '../../support/wire/line-connection.ts'
import { startServer, type TestGateway } from '../../support/server.ts'
import type { Directives } from '../../support/core/settings.ts'
import { notReady } from '../../../server/commands/command/server/readiness.ts'
import { TestServer } from '../../../web/testing/index.ts'
import { openerOf } from '../../unit/web/client/support/fake-tabs.ts'
import { variants } from '../../support/variants.ts'

/** A payload is its index as JSON, and padding. */
const SHAPES = [
  { name: 'many messages', length: 1_300, count: 1_200, padding: () => '' },
  { name: 'large messages', length: 12, count: 5, padding: () => ' '.repeat(220_000) },
  {
    name: 'one huge message',
    length: 5,
    count: 3,
    padding: (at: number) => ' '.repeat(at === 2 ? 1_100_000 : 0),
  },
  { name: 'messages that grow as JSON', length: 9, count: 8, padding: () => '\t'.repeat(80_000) },
]

interface Entry {
  readonly position: string
  readonly index: number
}

/** Reads the page that follows a position or time. A count of `Infinity` asks for all. */
type Read = (channel: string, cursor: string | undefined, count: number) => Promise<Entry[]>

interface Reader {
  readonly name: string
  readonly via: string
  readonly isReversed: boolean
  readonly read: Read
}

function entriesIn(words: readonly string[]): Entry[] {
  if (words.length === 1) throw new Error(words[0])
  return words.flatMap((word, at) =>
    word === 'payload' ? { position: words[at - 1]!, index: Number(words[at + 1]) } : [],
  )
}

const countOf = (count: number): string[] => (count < Infinity ? ['COUNT', `${count}`] : [])

const indexes = (length: number): number[] => Array.from({ length }, (_, at) => at)

/** The loop that every reader must support: it stops at the first short page. */
async function readAll(read: Read, channel: string, count: number): Promise<number[]> {
  const all: Entry[] = []
  for (;;) {
    const page = await read(channel, all.at(-1)?.position, count)
    expect(page.length).toBeLessThanOrEqual(count)
    all.push(...page)
    if (page.length < count) return all.map(({ index }) => index)
  }
}

/** Every way to read history, against every shape of it. At a gateway each cell has its own channel, so its first read is cold. */
export function testPaging(upstream?: () => Directives): void {
  const { clock, openSocket } = ENVIRONMENT
  const sockets: Record<string, OpenSocket> = {
    WebSocket: openSocket,
    SSE: eventsOpener(clock),
    'shared tabs': openerOf(clock, openSocket),
  }
  const transports = [...Object.keys(sockets), ...(upstream ? [] : ['TestServer'])]
  const fake = new TestServer({ history: { 'room:*': { count: 5_000 } } })
  const clients = new Map<string, RespcastClient>()
  let server: TestGateway
  let token: string
  let channels = 0

  beforeAll(async () => {
    const history = [['room:*', 'count', '5000', 'bytes', '16mb']]
    server = await startServer({ directives: { history, ...upstream?.() } })
    while (notReady(server.core).length > 0) await sleep(10)
    token = await server.mint('ann', { subscribe: ['room:*'] })
    for (const name of transports) {
      const socket = sockets[name]
      const client = socket
        ? connect(server.wsUrl, { token }, { ...ENVIRONMENT, openSocket: socket })
        : connect('ws://test/ws', { token, WebSocket: fake.WebSocket })
      client.on('error', () => {})
      clients.set(name, client)
      await client.connect()
    }
  })

  afterAll(async () => {
    for (const client of clients.values()) client.close()
    await server.stop()
  })

  async function fill(
    via: string,
    payloads: string[],
    channel = `room:${channels++}`,
  ): Promise<string> {
    if (via === 'TestServer') {
      for (const payload of payloads) fake.publish(channel, payload)
      return channel
    }
    const head = async () => Number((await ask('RESP', ['XPOSITION']))[0]?.split('-')[1])
    const [before, { raw }] = [await head(), await LineConnection.open(server.port)]
    for (const payload of payloads) raw.command('PUBLISH', channel, payload)
    await expect.poll(head, { interval: 5 }).toBe(before + payloads.length)
    return channel
  }

  async function ask(via: string, [name = '', ...args]: string[]): Promise<string[]> {
    if (via !== 'RESP') return wordsOf(await clients.get(via)!.call(name, ...args))
    return (await LineConnection.open(server.port)).ask(name, ...args)
  }

  const range = (via: string, isReversed: boolean, ...options: string[]): Reader => {
    const [name, from, to] = isReversed ? ['XREVRANGE', '+', '-'] : ['XRANGE', '-', '+']
    const read: Read = async (channel, cursor, count) =>
      entriesIn(
        await ask(via, [
          name,
          channel,
          cursor ? `(${cursor}` : from,
          to,
          ...countOf(count),
          ...options,
        ]),
      )
    return { name: [name, ...options].join(' '), via, isReversed, read }
  }

  const xread = (via: string): Reader => ({
    name: 'XREAD',
    via,
    isReversed: false,
    read: async (channel, cursor, count) =>
      entriesIn(await ask(via, ['XREAD', ...countOf(count), 'STREAMS', channel, cursor ?? '0'])),
  })

  const http = (order: string, parameter: string): Reader => ({
    name: `GET ${order}`,
    via: 'HTTP',
    isReversed: order === 'desc',
    read: async (channel, cursor, count) => {
      const query = `order=${order}&count=${Math.min(count, 1e6)}${cursor ? `&${parameter}${cursor}` : ''}`
      const response = await fetch(
        `http://127.0.0.1:${server.httpPort}/history/${channel}?${query}`,
        {
          headers: { authorization: `Bearer ${token}` },
        },
      )
      if (!response.ok) throw new Error(await response.text())
      const { messages } = (await response.json()) as {
        messages: { position: string; payload: string }[]
      }
      return messages.map(({ position, payload }) => ({ position, index: Number(payload) }))
    },
  })

  const history = (via: string, options = {}): Reader => ({
    name: 'history()',
    via,
    isReversed: true,
    read: async (channel, before, count) =>
      (await clients.get(via)!.history(channel, { before, count, ...options })).map((message) => ({
        position: message.position,
        index: Number(message.text()),
      })),
  })

  const readers = [
    ...['RESP', ...transports].flatMap((via) => [range(via, false), range(via, true)]),
    ...['RESP', 'WebSocket'].map(xread),
    http('asc', 'start=('),
    http('desc', 'before='),
    ...transports.map((via) => history(via)),
  ]
  const strict = [range('SSE', false, 'STRICT'), range('SSE', true, 'STRICT', 'WITHTIME')]

  describe.each(variants(SHAPES, ({ name }) => name === 'large messages'))(
    '$name',
    ({ length, count, padding }) => {
      const all = indexes(length)
      const payloads = all.map((at) => `${at}${padding(at)}`)
      let shared: Promise<string> | undefined

      test.each([...readers, ...strict])(
        '$name over $via is short only at the end',
        async ({ via, read, isReversed }) => {
          const isShared = !upstream && via !== 'TestServer'
          const channel = await (isShared ? (shared ??= fill(via, payloads)) : fill(via, payloads))
          for (const size of [count, Infinity]) {
            expect(await readAll(read, channel, size)).toEqual(isReversed ? all.toReversed() : all)
          }
        },
      )

      test('XREAD gives each of several channels its count', async () => {
        const names = [await fill('RESP', payloads), await fill('RESP', payloads)]
        const reply = await ask('RESP', [
          'XREAD',
          ...countOf(count),
          'BLOCK',
          '0',
          'STREAMS',
          ...names,
          '0',
          '0',
        ])
        expect(entriesIn(reply).map(({ index }) => index)).toEqual([
          ...indexes(count),
          ...indexes(count),
        ])
      })

      test.each(transports)(
        'each subscriber over %s has its whole past when it has caught up',
        async (via) => {
          const client = clients.get(via)!
          const position = await client.position()
          const channel = await fill(via, payloads)
          const ended = new AbortController()
          // The first gets the server's replay, and the others read ranges.
          for (const from of [{ last: count }, 'start', position, { last: count }]) {
            const seen: number[] = []
            await new Promise((caughtUp) => {
              client.subscribe(channel, (message) => void seen.push(Number(message.text())), {
                from,
                signal: ended.signal,
                on: { caughtUp },
              })
            })
            expect(seen).toEqual(typeof from === 'string' ? all : all.slice(-count))
          }
          ended.abort()
        },
      )
    },
  )

  test.each(transports)(
    'history() over %s reads past what its codec or schema rejects',
    async (via) => {
      const valid = [0, 1, 2, 150, 151]
      const channel = await fill(
        via,
        indexes(300).map((at) => (at > 200 ? 'no JSON' : `${at}`)),
      )
      const validate = (value: number) =>
        valid.includes(value) ? { value } : { issues: [{ message: 'invalid' }] }
      const { read } = history(via, { schema: { '~standard': { version: 1, validate } } })
      for (const count of [1, 3, 100])
        expect(await readAll(read, channel, count)).toEqual(valid.toReversed())
    },
  )

  test.each(readers)(
    '$name over $via takes a time in milliseconds, and rejects seconds',
    async ({ via, read, isReversed }) => {
      const channel = await fill(via, ['0', '1'])
      const timeMs = Date.now() + 1
      while (Date.now() <= timeMs) await sleep(1)
      await fill(via, ['2', '3'], channel)
      for (const time of [`${timeMs}`, `${timeMs}-0`]) {
        expect((await read(channel, time, 10)).map(({ index }) => index)).toEqual(
          isReversed ? [1, 0] : [2, 3],
        )
      }
      await expect(read(channel, `${Math.floor(timeMs / 1000)}`, 10)).rejects.toThrow(
        '<epoch>-<number>',
      )
    },
  )

  test('a follower that starts at a time is told what a position is', async () => {
    const from = '1500000000000'
    expect(() => clients.get('WebSocket')!.subscribe('room:x', () => {}, { from })).toThrow(
      '<epoch>-<number>',
    )
    const response = await fetch(
      `http://127.0.0.1:${server.httpPort}/events?follow=room:x&after=${from}`,
      {
        headers: { authorization: `Bearer ${token}` },
      },
    )
    expect(response.status).toBe(400)
    expect(await response.text()).toContain('<epoch>-<number>')
  })
}
