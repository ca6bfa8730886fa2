import { describe, expect, onTestFinished, test, vi } from 'vitest'
import { CLOSES } from '../../../../server/access/client/close.ts'
import { createPublicApp } from '../../../../server/net/http/public.ts'
import { WaitingSockets } from '../../../../server/net/transport/waiting-sockets.ts'
import { openEvents, type EventSource } from '../../../support/wire/event-source.ts'
import { connectByEvents } from '../../../support/client/fallback-client.ts'
import { freePort } from '../../../support/network/free-port.ts'
import { eventually, opener } from '../../../support/wire/opened.ts'
import type { TestGateway } from '../../../support/server.ts'

const open = opener()
const ACCEPT = { accept: 'text/event-stream' }

async function request(
  server: TestGateway,
  headers: Readonly<Record<string, string>>,
  port = server.httpPort,
): Promise<EventSource> {
  const authorization = `Bearer ${await server.mint('42', { channels: ['a'] })}`
  const source = await openEvents(port, '/events?channel=a', { authorization, ...headers })
  open.onEnd(() => source.destroy())
  return source
}

/** A server whose limit is reached by one open stream. */
async function limited(directive: string): Promise<TestGateway> {
  const server = await open.server({ directives: { [directive]: '1' } })
  await (await request(server, {})).take(2)
  return server
}

async function draining(): Promise<TestGateway> {
  const server = await open.server()
  server.core.admission.drain()
  return server
}

async function withoutUpstream(): Promise<TestGateway> {
  return open.server({ directives: { upstream: `redis://127.0.0.1:${await freePort()}` } })
}

/** A server that closes each client while its token is being verified, as a shutdown or an eviction does. */
async function closingDuringLogin(): Promise<TestGateway> {
  const server = await open.server()
  const { login } = server.core
  const verify = login.verify.bind(login)
  login.verify = async (client, token) => {
    const verdict = await verify(client, token)
    client.close(CLOSES.draining)
    return verdict
  }
  return server
}

describe('A temporary rejection of a stream', () => {
  test.each([
    ['draining', draining, 503, 4503],
    ['no upstream yet', withoutUpstream, 503, 4503],
    ['closed during the login', closingDuringLogin, 503, 4503],
    ['maxclients', () => limited('maxclients'), 503, 4503],
    ['the limit of the address', () => limited('ws-max-connections-per-ip'), 429, 4429],
    ['the limit of the user', () => limited('ws-max-connections-per-user'), 429, 4429],
  ])('%s: is a close event for an EventSource, else a status', async (_, start, status, code) => {
    const server = await start()
    const source = await request(server, ACCEPT)
    expect(source.status).toBe(200)
    expect(source.headers['content-type']).toMatch(/^text\/event-stream/)
    const events = await source.ended()
    const retryMs = Number(/^retry: (\d+)\n/.exec(source.text)?.[1])
    expect(retryMs).toBeGreaterThanOrEqual(1000)
    expect(events).toEqual([
      { event: 'close', data: { code, reason: expect.stringContaining(`|${retryMs}|`) as string } },
    ])
    expect((await request(server, { accept: '*/*' })).status).toBe(status)
  })

  test('can be read by a page of an allowed origin', async () => {
    const origin = 'https://app.example'
    const server = await open.server({ directives: { 'ws-allowed-origins': origin } })
    server.core.admission.drain()
    const { status, headers } = await request(server, { ...ACCEPT, origin })
    expect([status, headers['access-control-allow-origin']]).toEqual([200, origin])
  })

  test('is also a close event while the listener closes', async () => {
    const server = await draining()
    const waiting = new WaitingSockets(() => 10, server.core.counters.http.public)
    const app = await createPublicApp(server.core, server.gateway.keepAlive, waiting, undefined)
    const port = await freePort()
    let source: EventSource | undefined
    app.addHook('preClose', async () => {
      source = await request(server, ACCEPT, port)
      await source.ended()
    })
    await app.listen({ host: '127.0.0.1', port })
    await app.close()
    expect([source?.status, source?.events]).toMatchObject([200, [{ event: 'close' }]])
  })

  test('in this form confirms no subscription of the client library', async () => {
    const server = await open.server()
    const { fetch } = globalThis
    // As a proxy that adds the header would.
    const spy = vi.spyOn(globalThis, 'fetch').mockImplementation((url, init) => {
      const headers = new Headers(init?.headers)
      headers.set('accept', ACCEPT.accept)
      return fetch(url, { ...init, headers })
    })
    onTestFinished(() => spy.mockRestore())
    const token = await server.mint('42', { channels: ['a'] })
    const client = connectByEvents(server.wsUrl, { token })
    open.onEnd(() => client.close())
    await client.connect()
    server.core.admission.drain()
    const subscription = client.subscribe('a')
    const statuses: string[] = []
    subscription.addEventListener('status', ({ detail }) => statuses.push(detail))
    await eventually('the client waits', () => client.state.status === 'waiting')
    expect(client.state).toMatchObject({ cause: { code: 4503, name: 'unavailable' } })
    expect([subscription.status, statuses]).toEqual(['pending', []])
  })
})

test.each([
  ['a wrong token', { authorization: 'Bearer a.b.c' }, 401],
  ['a foreign origin', { origin: 'https://elsewhere.example' }, 403],
])('a permanent rejection keeps its status: %s', async (_, headers, status) => {
  const source = await request(await open.server(), { ...ACCEPT, ...headers })
  expect(source.status).toBe(status)
})
