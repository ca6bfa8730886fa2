import { once } from 'node:events'
import { createServer, type IncomingHttpHeaders, type ServerResponse } from 'node:http'
import type { AddressInfo } from 'node:net'
import { setTimeout as sleep } from 'node:timers/promises'
import { Webhook } from 'standardwebhooks'
import { expect, test } from 'vitest'
import { UNPROCESSABLE } from '../../../shared/protocol/hook/health.ts'
import { folderWith } from '../../support/folder.ts'
import { freePort } from '../../support/network/free-port.ts'
import { HttpClient } from '../../support/wire/http-client.ts'
import { eventually, opener } from '../../support/wire/opened.ts'
import { TEST_ISSUER } from '../../support/server.ts'
import type { Directives } from '../../support/core/settings.ts'
import { socketSilence } from '../../support/network/socket-silence.ts'

const open = opener()

const SECRETS = [1, 2].map((byte) => `whsec_${Buffer.alloc(32, byte).toString('base64')}`)
const FAILED = '-TRYAGAIN not published\r\n'

type Respond = (response: ServerResponse, body: string) => unknown

/** A server whose hook for `room:*` is an endpoint of the test's, and a token session. */
async function hooked(respond: Respond, directives: Directives = {}) {
  const requests: { url: string; headers: IncomingHttpHeaders; body: string; port: number }[] = []
  const endpoint = createServer((request, response) => {
    const chunks: Buffer[] = []
    request.on('data', (chunk: Buffer) => chunks.push(chunk))
    request.on('end', () => {
      const { url = '', headers, socket } = request
      const body = Buffer.concat(chunks).toString()
      requests.push({ url, headers, body, port: socket.remotePort! })
      respond(response, body)
    })
  })
  await once(endpoint.listen(0, '127.0.0.1'), 'listening')
  open.onEnd(() => endpoint.close().closeAllConnections())
  const url = `http://127.0.0.1:${(endpoint.address() as AddressInfo).port}/hook?a=1`
  const server = await open.server({
    directives: {
      'publish-hook': [['room:*', url]],
      'publish-hook-timeout': '60000',
      ...directives,
    },
  })
  const session = await open.session(server, '42', { channels: ['*'], info: { name: 'Zoë' } })
  const subscriber = await open.tcp(server, 3)
  await subscriber.subscribe('room:1')
  return { server, session, subscriber, requests }
}

const status =
  (code: number, body: string | Buffer = '', headers = {}): Respond =>
  (response) =>
    response.writeHead(code, headers).end(body)

test('standardwebhooks verifies each request with either secret, and connections are reused', async () => {
  const secretFile = `${folderWith({ secret: SECRETS.join('\n') })}/secret`
  const { session, requests } = await hooked(status(204), {
    'publish-hook-secret-file': secretFile,
  })
  session.command('XPUBLISH', 'k', 'room:2', Buffer.from('é\u2028'))
  await session.takeExactly(':0\r\n')
  for (let i = 0; i < 5; i++) {
    session.command('PUBLISH', Buffer.from('room:\xfe', 'latin1'), Buffer.of(255))
    await session.takeExactly(':0\r\n')
  }
  const sender = { user: 'jwt:42', sub: '42', issuer: TEST_ISSUER, info: { name: 'Zoë' } }
  for (const secret of SECRETS) {
    const verified = requests.map(({ body, headers }) =>
      new Webhook(secret).verify(body, headers as never),
    )
    expect(verified.slice(0, 2)).toEqual([
      { channel: 'room:2', payload: 'é\u2028', id: 'k', ...sender },
      { b64channel: 'cm9vbTr+', b64payload: '/w==', ...sender },
    ])
  }
  const { body, headers, url } = requests[0]!
  expect(() => new Webhook(SECRETS[0]!).verify(body.replace('42', '43'), headers as never)).toThrow(
    /signature/,
  )
  expect([url, headers['content-type']]).toEqual(['/hook?a=1', 'application/json'])
  expect(new Set(requests.map((one) => one.headers['webhook-id'])).size).toBe(6)
  expect(new Set(requests.map(({ port }) => port)).size).toBeLessThanOrEqual(2)
})

test.each<[string, Respond, string, string?]>([
  ['204', status(204), ':1\r\n', 'x'],
  ['{} with a BOM', status(200, '\ufeff{}\r\n'), ':1\r\n', 'x'],
  ['a payload', status(200, '{"payload":"new"}'), ':1\r\n', 'new'],
  ['bytes', status(200, '{"b64payload":"/w=="}'), ':1\r\n', '\xff'],
  ['drop', status(200, '{"drop":true}'), ':0\r\n'],
  ['reject', status(200, '{"reject":"no"}'), '-REJECTED no\r\n'],
  ['an empty 200', status(200), FAILED],
  ['a member twice', status(200, '{"reject":"no","reject":null}'), FAILED],
  [
    'JSON in a payload',
    status(200, JSON.stringify({ payload: '{"a":"\\\\"}' })),
    ':1\r\n',
    '{"a":"\\\\"}',
  ],
  ['HTML', status(200, '<html>'), FAILED],
  ['null', status(200, 'null'), FAILED],
  ['Latin-1', status(200, Buffer.from('{"payload":"\xe9"}', 'latin1')), FAILED],
  ['201', status(201, '{}'), FAILED],
  ['500', status(500, '{}'), FAILED],
  ['403', status(403, 'Forbidden'), `-${UNPROCESSABLE}\r\n`],
  ['422', status(422, '{}'), `-${UNPROCESSABLE}\r\n`],
  ['400 for a refused database', status(400, '{"code":"ECONNREFUSED"}'), FAILED],
  ['a redirect', status(307, '', { location: '/other' }), FAILED],
  ['too much', status(200, JSON.stringify({ payload: 'x'.repeat(1_100_000) })), FAILED],
  ['a reset', (response) => response.destroy(), FAILED],
  [
    'half a body',
    (response) => response.writeHead(200).write('{}', () => response.destroy()),
    FAILED,
  ],
])('the endpoint answers with %s', async (_name, respond, reply, delivered) => {
  const { session, subscriber, requests } = await hooked(respond)
  await session.assertReply(['PUBLISH', 'room:1', 'x'], reply)
  if (delivered) await subscriber.takeUntil(`\r\n${delivered}\r\n`)
  await subscriber.assertPong()
  expect(requests).toHaveLength(1)
})

test.each<[string, Respond]>([
  ['its headers', () => {}],
  ['the end of its body', (response) => response.writeHead(200).write('{')],
])(
  'an endpoint that never sends %s times out, and loses the connection',
  async (_what, respond) => {
    let isClosed = false
    const { session } = await hooked(
      (response, body) =>
        respond(
          response.on('close', () => (isClosed = true)),
          body,
        ),
      { 'publish-hook-timeout': '1000' },
    )
    await session.assertReply(['PUBLISH', 'room:1', 'x'], FAILED)
    await eventually('the connection is closed', () => isClosed)
    expect(isClosed).toBe(true)
  },
)

test('an idle connection is closed before an endpoint with a keep-alive of one second would', async () => {
  // This header replaces Node.js' announcement.
  const { session, requests } = await hooked(status(204, '', { connection: 'keep-alive' }))
  await session.assertReply(['PUBLISH', 'room:1', 'x'], ':1\r\n')
  await sleep(900)
  await session.assertReply(['PUBLISH', 'room:1', 'x'], ':1\r\n')
  expect(requests[1]!.port).not.toBe(requests[0]!.port)
})

test('an endpoint that is down fails closed', async () => {
  const url = `http://127.0.0.1:${await freePort()}/`
  const { server, session } = await hooked(status(204), { 'publish-hook': [['room:*', url]] })
  await session.assertReply(['PUBLISH', 'room:1', 'x'], FAILED)
  expect(server.core.counters.messagesPublished).toBe(0)
})

test('HTTP publishes get statuses, and each message of a batch its own result and id', async () => {
  const { server, requests } = await hooked((response, body) =>
    response.end((JSON.parse(body) as { payload: string }).payload),
  )
  const token = await server.mint('42', { channels: ['*'] })
  const http = new HttpClient(server.httpPort, { authorization: `Bearer ${token}` })
  open.onEnd(() => http.close())
  const payloads = ['{}', '{"reject":"nö"}', 'bad', '{"drop":true}']
  const statuses = []
  for (const payload of payloads)
    statuses.push((await http.post('/publish/room:1', payload)).status)
  expect(statuses).toEqual([200, 422, 503, 200])
  const batch = JSON.stringify(payloads.map((payload) => ({ channel: 'room:1', payload })))
  const results = [
    { receivers: 1 },
    { error: { code: 'REJECTED', message: 'nö' } },
    { error: { code: 'TRYAGAIN', message: 'not published' } },
    { receivers: 0 },
  ]
  for (let i = 0; i < 2; i++) {
    expect((await http.post('/publish', batch, { 'idempotency-key': 'k' })).json).toEqual({
      results,
    })
  }
  const ids = requests.slice(4).map(({ body }) => (JSON.parse(body) as { id: string }).id)
  // The repeat skips the hook for messages that have a first reply.
  expect([ids, server.core.counters.messagesPublished]).toEqual([
    ['k:0', 'k:1', 'k:2', 'k:3', 'k:1', 'k:2'],
    2,
  ])
})

test('a batch completes although its calls outlast the timeout of an inactive connection', async () => {
  const silence = socketSilence()
  let timeouts = 0
  const { server } = await hooked((response) => {
    timeouts += silence.pass(11_000)
    response.end('{}')
  })
  const response = await fetch(`${server.url}/publish`, {
    method: 'POST',
    headers: {
      authorization: `Bearer ${await server.mint('42', { channels: ['*'] })}`,
      'idempotency-key': 'k',
    },
    body: JSON.stringify(Array.from({ length: 100 }, () => ({ channel: 'room:1', payload: 'x' }))),
  })
  expect(await response.json()).toEqual({
    results: Array.from({ length: 100 }, () => ({ receivers: 1 })),
  })
  expect(timeouts).toBeGreaterThan(0)
})

test('a check over HTTP never publishes', async () => {
  const { server } = await hooked(status(204))
  const token = await server.mint('42', { channels: ['*'] })
  const http = new HttpClient(server.httpPort, { authorization: `Bearer ${token}` })
  open.onEnd(() => http.close())
  const body = JSON.stringify({ check: { channel: 'room:1', payload: 'x' } })
  expect((await http.post('/publish', body, { 'idempotency-key': 'k' })).json).toEqual({
    results: [{ receivers: 0 }],
  })
  expect((await http.post('/publish', body)).status).toBe(400)
  expect(server.core.counters.messagesPublished).toBe(0)
})
