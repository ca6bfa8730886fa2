/** The client library's `retry` with a real server. */
import { describe, expect, onTestFinished, test } from 'vitest'
import { UNPROCESSABLE } from '../../../shared/protocol/hook/health.ts'
import type { PublishHook } from '../../../shared/protocol/hook/publish-hook.ts'
import { opener as eventsOpener } from '../../../web/client/fallback/event-socket.ts'
import { connect, type ConnectOptions, type OpenSocket } from '../../../web/client/index.ts'
import { connectBrowser, ENVIRONMENT } from '../../support/client/browser-client.ts'
import { opener } from '../../support/wire/opened.ts'
import { TcpProxy } from '../../support/topologies/tcp-proxy.ts'
import { openerOf } from '../../unit/web/client/support/fake-tabs.ts'

const open = opener()
const { clock } = ENVIRONMENT
const GRANTS = { channels: ['room:*'] }
const SOON = { interval: 5 }

const TRANSPORTS: Readonly<Record<string, () => OpenSocket>> = {
  'a WebSocket': () => ENVIRONMENT.openSocket,
  SSE: () => eventsOpener(clock),
  'a shared WebSocket': () => openerOf(clock, ENVIRONMENT.openSocket),
  'shared SSE': () => openerOf(clock, eventsOpener(clock)),
}

/** The messages that fill a transport's pipeline. A further one has to wait. */
const fullPipelineOf = (transport: string) =>
  Array.from({ length: transport.includes('SSE') ? 1 : 64 }, (_, at) => `b${at}`)

/** A publisher behind a proxy, and a subscriber of `room:1` beside it. */
async function start(openSocket: OpenSocket, hook?: PublishHook, options?: ConnectOptions) {
  const server = await open.server({
    directives: {
      'ws-password-auth': 'yes',
      user: [['ops', 'on', '>secret', '&*', '+@all']],
    },
  })
  if (hook) server.core.hooks.add('room:*', 'test', hook)
  const proxy = await TcpProxy.start(server.httpPort)
  onTestFinished(() => proxy.stop())
  const client = connect(
    `ws://127.0.0.1:${proxy.port}/ws`,
    {
      ...(options ?? { token: await server.mint('ann', GRANTS) }),
      retry: true,
      reconnect: { baseMs: 5, maxMs: 20 },
    },
    { ...ENVIRONMENT, random: () => 0, openSocket },
  )
  const reader = connectBrowser(server.wsUrl, { token: await server.mint('reader', GRANTS) })
  for (const each of [client, reader]) open.onEnd(() => each.close())
  const seen: string[] = []
  await reader.subscribe('room:1', (message) => void seen.push(message.text())).ready
  return { server, proxy, client, seen, publish: (text: string) => client.publish('room:1', text) }
}

async function expectOnceAfterLostReply(
  bed: Awaited<ReturnType<typeof start>>,
  sent: string[],
): Promise<void> {
  const { server, proxy, seen, publish } = bed
  await publish('a')
  proxy.hold('down')
  const replies = Promise.all([...sent, 'c'].map(publish))
  await expect.poll(() => seen, SOON).toEqual(['a', ...sent])
  proxy.cutAll()
  proxy.release()
  expect(await replies).toEqual(Array(sent.length + 1).fill(1))
  await expect.poll(() => seen, SOON).toEqual(['a', ...sent, 'c'])
  expect(server.core.counters.publishRepeats).toBe(sent.length)
}

describe.each(Object.entries(TRANSPORTS))('over %s', (name, transport) => {
  const sent = fullPipelineOf(name)

  test('delivers a message once although its reply is lost', async () => {
    await expectOnceAfterLostReply(await start(transport()), sent)
  })

  test('keeps the order through a failed hook, and rejects only the rejected message', async () => {
    let calls = 0
    const { seen, publish } = await start(transport(), ({ payload }) => {
      if (++calls === 1) throw new Error('down')
      return payload === 'b' ? { reject: 'spam' } : undefined
    })
    expect(await Promise.allSettled(['a', 'b', 'c'].map(publish))).toMatchObject([
      { value: 1 },
      { reason: { message: 'REJECTED spam', prefix: 'REJECTED', mayBePublished: false } },
      { value: 1 },
    ])
    await expect.poll(() => seen, SOON).toEqual(['a', 'c'])
  })

  test('ends a message that the hook fails on, and stores the others once', async () => {
    const stored: string[] = []
    const { seen, publish } = await start(transport(), ({ payload }) => {
      if (payload.includes('\0')) throw new Error('invalid byte sequence')
      return payload === 'spam'
        ? { reject: 'spam' }
        : { payload: `${payload}${stored.push(payload)}` }
    })
    expect(await Promise.allSettled(['pasted\0text', 'spam', 'é', 'b'].map(publish))).toMatchObject(
      [
        { reason: { message: UNPROCESSABLE, mayBePublished: false } },
        { reason: { message: 'REJECTED spam', mayBePublished: false } },
        { value: 1 },
        { value: 1 },
      ],
    )
    await expect.poll(() => seen, SOON).toEqual(['é1', 'b2'])
  })

  test('sends no message as the next user', async () => {
    const calls: string[] = []
    const { server, client, publish } = await start(transport(), ({ user, payload }) => {
      calls.push(`${user} ${payload}`)
    })
    const token = await server.mint('bob', GRANTS)
    await publish('a')
    const replies = Promise.allSettled([...sent, 'c'].map(publish))
    await client.authenticate(token)
    await publish('d')
    expect(await replies).toMatchObject([
      ...sent.map(() => ({ value: 1 })),
      { reason: { code: 'ERR_CLOSED', mayBePublished: false } },
    ])
    expect(calls).toEqual(['jwt:ann a', ...sent.map((text) => `jwt:ann ${text}`), 'jwt:bob d'])
  })
})

test.each([
  ['a WebSocket', ENVIRONMENT.openSocket],
  ['SSE', eventsOpener(clock)],
])('a password login over %s delivers once although a reply is lost', async (name, openSocket) => {
  const login = { user: 'ops', password: 'secret' }
  await expectOnceAfterLostReply(
    await start(openSocket, undefined, { login }),
    fullPipelineOf(name),
  )
})
