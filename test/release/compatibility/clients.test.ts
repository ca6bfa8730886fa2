/** Pages and servers are upgraded separately, so each client library must work with the other release's server. */
import { randomUUID } from 'node:crypto'
import { appendFileSync } from 'node:fs'
import { join } from 'node:path'
import { afterAll, beforeAll, describe, expect, onTestFinished, test } from 'vitest'
import type * as Events from '../../../web/client/fallback/event-socket.ts'
import type * as Library from '../../../web/client/index.ts'
import { buildServer } from '../../compatibility/support/commits.ts'
import { createDataDirectory } from '../../compatibility/support/data-directory.ts'
import { releases } from '../../compatibility/support/releases.ts'
import { ADMIN, startProcess, type Server } from '../../compatibility/support/server.ts'
import { mint } from '../../compatibility/support/state.ts'
import { ENVIRONMENT } from '../../support/client/browser-client.ts'
import { folderWith } from '../../support/folder.ts'
import { LineConnection } from '../../support/wire/line-connection.ts'
import { ROOT } from '../../support/process.ts'
import { eventually } from '../../support/upstream/real-fleet.ts'
import { TcpProxy } from '../../support/topologies/tcp-proxy.ts'
import type * as Tabs from '../../unit/web/client/support/fake-tabs.ts'

const RULES = ['history room:* count 10000', 'presence room:*', 'presence-grace 1']

const TRANSPORTS = ['a WebSocket', 'SSE', 'a shared WebSocket', 'shared SSE'] as const

/** Loads a client library from its sources, with the parts that only a browser loads by itself. */
async function libraryAt(root: string, transport: (typeof TRANSPORTS)[number]) {
  const load = <Module>(path: string) => import(join(root, path)) as Promise<Module>
  const { connect } = await load<typeof Library>('web/client/index.ts')
  const { opener } = await load<typeof Events>('web/client/fallback/event-socket.ts')
  const { openerOf } = await load<typeof Tabs>('test/unit/web/client/support/fake-tabs.ts')
  const { clock } = ENVIRONMENT
  const own = transport.endsWith('SSE') ? opener(clock) : ENVIRONMENT.openSocket
  const openSocket = transport.includes('shared') ? openerOf(clock, own) : own
  const environment: Library.Environment = { ...ENVIRONMENT, openSocket }
  return { connect, environment }
}

function tokenFor(channels: readonly string[]): Promise<string> {
  return mint({ claims: { sub: 'ann', respcast: { channels, presence: channels } } })
}

/** Collects the payloads of a subscription, with `gap` for each gap. */
function collector() {
  const seen: string[] = []
  const messages: Library.Message[] = []
  const take = (message: Library.Message): void => {
    seen.push(message.text())
    messages.push(message)
  }
  return { seen, messages, take, on: { gap: () => void seen.push('gap') } }
}

async function bed(server: Server, root: string, transport: (typeof TRANSPORTS)[number]) {
  const { connect, environment } = await libraryAt(root, transport)
  const proxy = await TcpProxy.start(server.httpPort)
  onTestFinished(() => proxy.stop())
  const admin = await LineConnection.open(server.port)
  await admin.ask('HELLO', '3', 'AUTH', ...ADMIN)
  const room = `room:${randomUUID()}`
  const errors: unknown[] = []
  onTestFinished(() => expect(errors).toEqual([]))
  return {
    room,
    proxy,
    admin,
    /** Opens a page of one user. */
    page: async (options: { token?: Library.TokenProvider; askWhenDenied?: boolean } = {}) => {
      const client = connect(
        `ws://127.0.0.1:${proxy.port}/ws`,
        { token: () => tokenFor([room]), reconnect: { baseMs: 10, maxMs: 50 }, ...options },
        environment,
      )
      onTestFinished(() => client.close())
      client.on('error', (error) => errors.push(error))
      await client.connect()
      return client
    },
    /** @returns The position after them. */
    publish: async (...payloads: string[]): Promise<string> => {
      admin.raw.command('CLIENT', 'REPLY', 'OFF')
      for (const payload of payloads) admin.raw.command('PUBLISH', room, payload)
      await admin.ask('CLIENT', 'REPLY', 'ON')
      return (await admin.ask('XPOSITION'))[0] ?? ''
    },
    /** The user and its state, if it is a member. */
    members: async (): Promise<string[]> =>
      (await admin.ask('PRESENCE', 'SCAN', room, '0')).slice(1),
  }
}

for (const { name, commit, hasPublishIds } of releases().filter(({ hasHistory }) => hasHistory)) {
  // Message times and state TTLs came in the same release as publish ids.
  const expectedTime: unknown = hasPublishIds ? expect.any(Number) : undefined
  const oldRoot = folderWith({}, afterAll)
  beforeAll(() => buildServer(commit, oldRoot))

  describe.each([
    [`the client of ${name} with this server`, oldRoot, ROOT],
    [`this client with the server of ${name}`, ROOT, oldRoot],
  ])('%s', (_pair, clientRoot, serverRoot) => {
    const isNewClient = clientRoot === ROOT
    const dir = folderWith({}, afterAll)
    let server: Server
    beforeAll(async () => {
      createDataDirectory(dir)
      appendFileSync(join(dir, 'respcast.conf'), `${RULES.join('\n')}\n`)
      server = await startProcess(serverRoot, { dir })
      return () => server.stop()
    })

    describe.each(TRANSPORTS)('over %s', (transport) => {
      const start = () => bed(server, clientRoot, transport)

      test('follows, and resumes after an outage and from a stored position', async () => {
        const { room, page, publish, proxy } = await start()
        await publish('a', 'b')
        const client = await page()
        const { seen, messages, take, on } = collector()
        const subscription = client.subscribe(room, take, { from: { last: 1 }, on })
        await subscription.ready
        await client.publish(room, 'c')
        await eventually(() => seen).toEqual(['b', 'c'])
        await proxy.stop()
        await publish('d', 'e')
        await proxy.accept()
        await eventually(() => seen).toEqual(['b', 'c', 'd', 'e'])
        expect(messages.map(({ time }) => time)).toEqual(seen.map(() => expectedTime))
        const from = subscription.position ?? ''
        client.close()
        await publish('f')
        ;(await page()).subscribe(room, take, { from, on })
        await eventually(() => seen.slice(4)).toEqual(['f'])
      })

      test('replays to a later subscriber, of the same page or another', async () => {
        const { room, page, publish } = await start()
        const from = await publish('a')
        await publish('b')
        const [client, other] = [await page(), await page()]
        const all = [collector(), collector(), collector()] as const
        const [first, second, third] = all
        await client.subscribe(room, first.take, { from: 'now', on: first.on }).ready
        await publish('c')
        await eventually(() => first.seen).toEqual(['c'])
        await client.subscribe(room, second.take, { from: 'start', on: second.on }).ready
        await other.subscribe(room, third.take, { from, on: third.on }).ready
        await publish('d')
        await eventually(() => all.map(({ seen }) => seen.join(''))).toEqual(['cd', 'abcd', 'bcd'])
      })

      test('replays 3,000 messages to a loop', async () => {
        const { room, page, publish } = await start()
        const payloads = Array.from({ length: 3_000 }, (_, at) => `${at}`)
        await publish(...payloads)
        const { seen, take, on } = collector()
        // The client of 0.1.0 drops what does not fit in its buffer, with any server.
        const buffer = isNewClient || hasPublishIds ? {} : { buffer: { messages: payloads.length } }
        for await (const message of (await page()).subscribe(room, {
          from: 'start',
          on,
          ...buffer,
        })) {
          take(message)
          if (message.text() === payloads.at(-1)) break
        }
        expect(seen).toEqual(payloads)
      })

      test.each(['the same page', 'another page'])(
        'serves every message to %s after a subscriber with latest, and keeps the member',
        async (where) => {
          const { room, page, publish, members } = await start()
          await publish('a', 'b')
          const client = await page()
          const [latest, every] = [collector(), collector()]
          await client.subscribe(room, latest.take, {
            latest: true,
            from: { last: 1 },
            on: latest.on,
          }).ready
          await eventually(() => latest.seen).toEqual(['b'])
          const later = where === 'the same page' ? client : await page()
          await later.subscribe(room, every.take, { from: 'start', on: every.on }).ready
          await publish('c')
          await eventually(() => [latest.seen.join(''), every.seen.join('')]).toEqual(['bc', 'abc'])
          expect(await members()).toEqual(['jwt:ann'])
        },
      )

      test('pages through history()', async () => {
        const { room, page, publish } = await start()
        await publish('a', 'b', 'c')
        const client = await page()
        const newest = await client.history(room, { count: 2 })
        const older = await client.history(room, { before: newest.at(-1)?.position })
        expect([...newest, ...older].map((message) => [message.text(), message.time])).toEqual([
          ['c', expectedTime],
          ['b', expectedTime],
          ['a', expectedTime],
        ])
      })

      test('restores a presence state that the server has forgotten', async () => {
        const { room, page, proxy, members } = await start()
        const client = await page()
        const presence = client.presence(room)
        await Promise.all([client.subscribe(room, () => undefined).ready, presence.ready])
        await presence.setState('away')
        await proxy.stop()
        await eventually(members).toEqual([])
        await proxy.accept()
        await eventually(members).toEqual(['jwt:ann', 'away'])
        await eventually(() => presence.members?.get('jwt:ann')?.state).toBe('away')
      })

      test('gets a token for a new channel with askWhenDenied', async () => {
        const { room, page, publish } = await start()
        const asked: (readonly string[])[] = []
        const client = await page({
          askWhenDenied: true,
          token: ({ channels }) => {
            asked.push(channels)
            return tokenFor(['news', ...channels])
          },
        })
        const { seen, take, on } = collector()
        const subscription = client.subscribe(room, take, { from: 'start', on })
        await publish('a')
        await eventually(() => [subscription.status, seen]).toEqual(['live', ['a']])
        expect(asked).toEqual([[], [room]])
      })

      if (!isNewClient && !hasPublishIds) return

      test('with retry, queues while offline but never sends a message twice', async () => {
        const { room, page, proxy, admin } = await start()
        const client = await page()
        const publish = (text: string) => client.publish(room, text, { retry: true })
        const kept = async (): Promise<string[]> =>
          (await admin.ask('XRANGE', room, '-', '+')).filter((word) => word.length === 1)
        await publish('a')
        proxy.hold('down')
        const results = Promise.allSettled([publish('b'), publish('c')])
        await eventually(kept).toContain('b')
        if (!hasPublishIds) expect(await kept()).toEqual(['a', 'b'])
        proxy.cutAll()
        proxy.release()
        expect(await results).toMatchObject([
          hasPublishIds ? { value: 0 } : { reason: { code: 'ERR_LOST', mayBePublished: true } },
          { value: 0 },
        ])
        expect(await kept()).toEqual(['a', 'b', 'c'])
      })

      const earlierStates = [[[]], [['away']]]

      test.each(hasPublishIds ? earlierStates : [])(
        'clears a state after its ttlMs, in place of %j',
        async (before) => {
          const { room, page, members } = await start()
          const client = await page()
          const presence = client.presence(room)
          await Promise.all([client.subscribe(room, () => undefined).ready, presence.ready])
          for (const state of before) await presence.setState(state)
          await presence.setState('busy', { ttlMs: 60_000 })
          expect(await members()).toEqual(['jwt:ann', 'busy'])
          await presence.setState('typing', { ttlMs: 100 })
          await eventually(async () => (await members()).filter(Boolean)).toEqual(['jwt:ann'])
        },
      )

      test.each(hasPublishIds ? [] : earlierStates)(
        'rejects ttlMs, and leaves the state %j',
        async (before) => {
          const { room, page, members } = await start()
          const client = await page()
          const presence = client.presence(room)
          await Promise.all([client.subscribe(room, () => undefined).ready, presence.ready])
          for (const state of before) await presence.setState(state)
          const failure = await presence.setState('typing', { ttlMs: 60_000 }).catch(String)
          expect(await members()).toEqual(['jwt:ann', ...before])
          expect(failure).toContain('does not support a TTL')
        },
      )
    })
  })
}
