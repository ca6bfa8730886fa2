import { subscribe, unsubscribe } from 'node:diagnostics_channel'
import { expect, test } from 'vitest'
import { eventually, nextTurn, opener } from '../../../support/wire/opened.ts'
import { connectRaw, push } from '../../../support/wire/resp-client.ts'
import { socketSilence } from '../../../support/network/socket-silence.ts'

const open = opener()

/** A connection that has logged in by a first message, and a subscriber of `a`. */
async function kept(firstHeaders?: string) {
  const server = await open.server()
  const token = await server.mint('42', { channels: ['a*'] })
  const subscriber = await open.tcp(server, 3)
  await subscriber.subscribe()
  const wire = await connectRaw(server.httpPort)
  open.onEnd(() => wire.destroy())
  const post = (channel: string, body = 'x', more = 'Host: a\r\n'): string =>
    `POST /publish/${channel} HTTP/1.1\r\n${more}Authorization: Bearer ${token}\r\nContent-Length: ${body.length}\r\n\r\n${body}`
  /** Takes one answer: its status and its body. */
  const answer = async (): Promise<string> => {
    const [, status] = (await wire.takeLine()).split(' ')
    let length = 0
    for (let line = await wire.takeLine(); line !== ''; line = await wire.takeLine()) {
      length = Number(/^content-length: (\d+)/i.exec(line)?.[1] ?? length)
    }
    return `${status} ${(await wire.take(length)).toString()}`
  }
  wire.send(post('ab', 'x', firstHeaders))
  expect(await answer()).toBe(NOBODY)
  return { server, subscriber, wire, post, answer }
}

const NOBODY = '200 {"receivers":0}'
const ONE = '200 {"receivers":1}'

test('diagnostics_channel reports every request of a connection', async () => {
  const { wire, post, answer } = await kept()
  let requests = 0
  const count = (): void => {
    requests++
  }
  subscribe('http.server.request.start', count)
  open.onEnd(() => void unsubscribe('http.server.request.start', count))
  for (let sent = 0; sent < 10; sent++) {
    wire.send(post('a'))
    expect(await answer()).toBe(ONE)
  }
  expect(requests).toBe(10)
})

test.each(['text', '', 'a/b/c', 'text/plain; charset', 'application/json'])(
  'Content-Type "%s" is accepted on the first request of a connection and on later ones',
  async (type) => {
    const headers = `Host: a\r\nContent-Type: ${type}\r\n`
    const { subscriber, wire, post, answer } = await kept(headers)
    wire.send(post('a', '{', headers))
    expect(await answer()).toBe(ONE)
    await subscriber.takeExactly(push(3, 'message', 'a', '{'))
  },
)

test('A body may arrive after the keep-alive timeout', async () => {
  const { wire, post, answer } = await kept()
  const silence = socketSilence()
  wire.send(post('a').slice(0, -1))
  await expect.poll(silence.requests).toBe(1)
  // The timeouts are 6 s for an idle socket, and 10 s for a request.
  silence.pass(6_500)
  wire.send('x')
  expect(await answer()).toBe(ONE)
})

test('An upgrade behind an unanswered request is rejected after the response', async () => {
  const { server, wire, answer } = await kept()
  wire.send(
    'GET /client/none.js HTTP/1.1\r\nHost: a\r\n\r\n' +
      'GET /ws HTTP/1.1\r\nHost: a\r\nConnection: Upgrade\r\nUpgrade: websocket\r\n' +
      'Sec-WebSocket-Version: 13\r\nSec-WebSocket-Key: dGhlIHNhbXBsZSBub25jZQ==\r\n\r\n',
  )
  expect(await answer()).toBe('404 {"error":"not found"}')
  await wire.closed
  expect([...server.core.clients.all()].map(({ origin }) => origin.transport)).not.toContain(
    'websocket',
  )
})

test('A request may come byte by byte, and its body may look like another', async () => {
  const { server, subscriber, wire, post, answer } = await kept()
  for (const byte of post('a', post('a'))) {
    wire.send(byte)
    await nextTurn()
  }
  expect(await answer()).toBe(ONE)
  await subscriber.takeExactly(push(3, 'message', 'a', post('a')))
  expect(server.core.counters.messagesPublished).toBe(2)
})

test('Answers keep the order of their requests', async () => {
  const { wire, post, answer } = await kept()
  wire.send(
    [post('a'), post('b'), post('ab'), 'GET /nowhere HTTP/1.1\r\nHost: a\r\n\r\n', post('a')].join(
      '',
    ),
  )
  for (const expected of [ONE, '403 ', NOBODY, '404 ', ONE])
    expect(await answer()).toContain(expected)
})

test('An answer that has to wait is not overtaken', async () => {
  const { server, wire, post, answer } = await kept()
  server.core.pause.begin(60_000, 'write')
  wire.send(`${post('a')}GET /nowhere HTTP/1.1\r\nHost: a\r\n\r\n`)
  await eventually('the message waits', () => server.core.pause.waiting === 1)
  server.core.pause.end()
  expect(await answer()).toBe(ONE)
  expect(await answer()).toMatch(/^404/)
  wire.send(post('ab'))
  expect(await answer()).toBe(NOBODY)
})

test('A token that is revoked between head and body publishes nothing', async () => {
  const { server, wire, post, answer } = await kept()
  wire.send(post('a').slice(0, -1))
  await (await open.tcp(server)).assertReply(['TOKEN', 'REVOKE', 'SUB', '42'], ':1\r\n')
  wire.send('x')
  expect(await answer()).toContain('"error"')
  expect(server.core.counters.messagesPublished).toBe(1)
})

test.each([
  ['no host', '', '400'],
  ['two hosts', 'Host: a\r\nHost: b\r\n', '400'],
  ['two lengths', 'Host: a\r\nContent-Length: 0\r\n', '400'],
  ['a length and chunks', 'Host: a\r\nTransfer-Encoding: chunked\r\n', '400'],
  ['an unknown expectation', 'Host: a\r\nExpect: more\r\n', '417'],
  ['an upgrade', 'Host: a\r\nConnection: upgrade\r\nUpgrade: websocket\r\n', '404'],
])('A request with %s is refused', async (_what, headers, status) => {
  const { server, wire, post, answer } = await kept()
  wire.send(post('a', 'x', headers))
  expect((await answer()).slice(0, 3)).toBe(status)
  expect(server.core.counters.messagesPublished).toBe(1)
})

test.each([
  ['when it asks for that', 'Connection: close\r\n', /connection: close/i],
  ['when it has been idle', '', /keep-alive: timeout=5/i],
])('A connection ends %s', async (_when, header, announced) => {
  const { wire, post } = await kept()
  wire.send(post('a', 'x', `Host: a\r\n${header}`))
  expect(await wire.takeUntil('{"receivers":1}')).toMatch(announced)
  await wire.closed
})
