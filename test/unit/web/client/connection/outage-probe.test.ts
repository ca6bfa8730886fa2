import { randomUUID } from 'node:crypto'
import { expect, onTestFinished, test, vi } from 'vitest'
import { withOutageProbe } from '../../../../../web/client/connection/outage-probe.ts'
import { FakeClock } from '../../../../support/core/fake-clock.ts'
import { FakeSocket, settle } from '../support/fake-server.ts'

/** The result of a probe. `fetch` rejects if it is unreadable. */
type Answer = number | 'unreadable'

/** A server whose probes get one answer while it is up, and another while it is down. */
function setUp(whileUp: Answer, whileDown: Answer) {
  const url = `wss://${randomUUID()}.test/ws`
  const clock = new FakeClock()
  const fetch = vi.fn<() => Promise<Response>>(async () => {
    const status = server.isUp ? whileUp : whileDown
    if (status === 'unreadable') throw new TypeError('fetch failed')
    return new Response('', { status })
  })
  vi.stubGlobal('fetch', fetch)
  onTestFinished(() => void vi.unstubAllGlobals())
  const open = withOutageProbe((...args) => {
    server.handshakes++
    const socket = new FakeSocket(...args)
    queueMicrotask(() => void (server.isUp ? socket.open() : socket.end()))
    return socket
  }, clock)

  /** Connects a second after the previous attempt. @returns The events of the socket. */
  async function attempt({ isCanceled = false } = {}): Promise<string> {
    clock.advance(1000)
    const events: string[] = []
    const socket = open(url, [], {
      opened: () => events.push('opened'),
      received: () => undefined,
      closed: (code) => events.push(`closed ${code}`),
    })
    if (isCanceled) socket.close()
    await settle()
    return events.join()
  }

  /** @returns The number of handshakes during the outage. */
  async function outage(seconds: number): Promise<number> {
    server.isUp = false
    server.handshakes = 0
    for (let second = 0; second < seconds; second++) expect(await attempt()).toBe('closed 1006')
    server.isUp = true
    return server.handshakes
  }

  const server = { isUp: true, handshakes: 0, url, fetch, attempt, outage }
  return server
}

test.each<[Answer, Answer]>([
  [426, 502],
  [426, 503],
  [426, 404],
  [426, 200],
  [426, 'unreadable'],
  [400, 502],
])('each outage costs one handshake if probes change from %s to %s', async (up, down) => {
  const server = setUp(up, down)
  await server.attempt()
  for (const seconds of [100, 3]) {
    expect(await server.outage(seconds)).toBe(1)
    expect(await server.attempt()).toBe('opened')
  }
})

test('a healthy server gets one probe, which bypasses the cache', async () => {
  const server = setUp(426, 502)
  await server.attempt()
  await server.attempt()
  expect(server.fetch.mock.calls).toEqual([
    [server.url.replace('wss:', 'https:'), expect.objectContaining({ cache: 'no-store' })],
  ])
})

test('a WebSocket is tried every two minutes whatever the probes show', async () => {
  const server = setUp(426, 502)
  await server.attempt()
  expect(await server.outage(300)).toBe(3)
})

test.each<Answer>(['unreadable', 200, 502])(
  'probes that are always %s hold no attempt back',
  async (answer) => {
    const server = setUp(answer, answer)
    await server.attempt()
    expect(await server.outage(30)).toBe(30)
    expect(await server.attempt()).toBe('opened')
  },
)

test.each<Answer>(['unreadable', 502])(
  'before the first connection, a WebSocket is tried as the outage doubles (%s)',
  async (down) => {
    const server = setUp(426, down)
    expect(await server.outage(100)).toBe(8)
    expect(await server.attempt()).toBe('opened')
  },
)

test('a probe that times out holds no attempt back', async () => {
  const server = setUp(426, 502)
  await server.attempt()
  await server.outage(1)
  server.fetch.mockRejectedValue(new DOMException('timed out', 'TimeoutError'))
  expect(await server.attempt()).toBe('opened')
})

test('a socket that is closed during its probe never opens', async () => {
  const server = setUp(426, 502)
  await server.attempt()
  await server.outage(1)
  expect([await server.attempt({ isCanceled: true }), server.handshakes]).toEqual(['', 1])
})
