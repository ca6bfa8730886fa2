import { once } from 'node:events'
import { readFileSync } from 'node:fs'
import { createServer, request, type Server } from 'node:http'
import { createSecureServer, createServer as createHttp2Server } from 'node:http2'
import { createServer as createHttpsServer } from 'node:https'
import { connect } from 'node:net'
import { text } from 'node:stream/consumers'
import { promisify } from 'node:util'
import express from 'express'
import { Server as SocketIo } from 'socket.io'
import { io } from 'socket.io-client'
import { describe, expect, onTestFinished, test, vi } from 'vitest'
import { WebSocket, WebSocketServer } from 'ws'
import { attach, type AttachOptions } from '../../../../server/index.ts'
import { backendAt, backendDirectives } from '../../../support/application/backend-library.ts'
import { connectBrowser } from '../../../support/client/browser-client.ts'
import { makeCertificates } from '../../../support/network/certificates.ts'
import { CLIENTS } from '../../../support/client/fallback-client.ts'
import { folderWith } from '../../../support/folder.ts'
import { freePort } from '../../../support/network/free-port.ts'
import {
  BEARER,
  embedIn,
  hostApplication,
  hostDirectives,
  TOKEN,
} from '../../../support/application/host-application.ts'
import { connectRaw } from '../../../support/wire/resp-client.ts'

const H2C = { connection: 'upgrade', upgrade: 'h2c' }
const SAFE = { 'ws-allowed-origins': 'https://app.example', user: 'default off' }

function echo(incoming, response) {
  void text(incoming).then((body) => response.end(`host ${body}`))
}

function host(server: Server = createServer(echo)) {
  onTestFinished(() => server.close().closeAllConnections())
  return server
}

const listen = (server) => once(server.listen(0, '127.0.0.1'), 'listening')
const addressOf = (server) => `127.0.0.1:${server.address().port}`

async function attachTo(server, directives = {}, options: AttachOptions = {}) {
  const respcast = await attach(server, {
    ...options,
    directives: { ...hostDirectives(), ...directives },
  })
  onTestFinished(() => respcast.close())
  return respcast
}

async function start(directives = {}, options: AttachOptions = {}, server = host()) {
  await listen(server)
  return { server, respcast: await attachTo(server, directives, options) }
}

async function ask(server, line: string, headers = {}) {
  const [method, path, body] = line.split(' ')
  const address = server.address()
  const place = address.port ? { host: '127.0.0.1', port: address.port } : { socketPath: address }
  const sent = request({ ...place, method, path, headers: { ...BEARER, ...headers }, agent: false })
  if ('expect' in headers) await once(sent, 'continue')
  const [response] = await once(sent.end(body), 'response')
  return `${response.statusCode} ${await text(response)}`.trim()
}

async function pageOf(server, open = connectBrowser, path = '/respcast/ws') {
  const client = open(`ws://${addressOf(server)}${path}`, { token: TOKEN })
  onTestFinished(() => client.close())
  const seen: string[] = []
  const room = client.subscribe('room:7', (message) => void seen.push(message.text()))
  await expect.poll(() => room.status).toBe('live')
  return { client, seen }
}

function warnings() {
  const spy = vi.spyOn(process, 'emitWarning').mockReturnValue()
  onTestFinished(() => spy.mockRestore())
  return () => spy.mock.calls.map(([warning]) => warning)
}

const stateOf = (server) => [
  server.emit,
  server.close,
  server.keepAliveTimeout,
  server.requestTimeout,
  Object.fromEntries(server.eventNames().map((name) => [name, server.listeners(name)])),
]

describe.each(['before', 'after'])('with the application set up %s attach', (order) => {
  async function setUp(add: (server: Server) => unknown) {
    const server = host(createServer())
    const early = order === 'after' && (await attachTo(server))
    add(server)
    await listen(server)
    return { server, respcast: early || (await attachTo(server)) }
  }

  test.each(CLIENTS)('a page uses %s, and bypasses the middleware of Express', async (_, open) => {
    const paths: string[] = []
    const app = express().use(
      express.json(),
      ({ url }, _response, next) => (paths.push(url), next()),
    )
    const { server, respcast } = await setUp((each) => each.on('request', app))
    app.post('/publish', ({ body }, response) =>
      respcast.publish('room:7', body[0]).then((count) => response.json(count)),
    )
    const { client, seen } = await pageOf(server, open)
    const json = { 'content-type': 'application/json' }
    expect(await ask(server, 'POST /publish ["a"]', json)).toBe('200 1')
    await ask(server, 'POST /respcast/publish/room:7 {b', json)
    await client.publish('room:7', 'c')
    await expect.poll(() => seen).toEqual(['a', '{b', 'c'])
    expect(await ask(server, 'GET /none')).toMatch(/^404 .*Cannot GET/s)
    expect(paths).toEqual(['/publish', '/none'])
  })

  test.each([
    ['takes every path', (server) => new WebSocketServer({ server })],
    ['rejects other paths', (server) => new WebSocketServer({ server, path: '/ws' })],
    [
      'destroys other upgrades',
      (server) => {
        const ws = new WebSocketServer({ noServer: true })
        server.prependListener('upgrade', (incoming, socket, head) =>
          incoming.url === '/ws'
            ? ws.handleUpgrade(incoming, socket, head, () => {})
            : socket.destroy(),
        )
      },
    ],
  ])('works beside a ws server that %s', async (_, add) => {
    const { server } = await setUp(add)
    await pageOf(server)
    const socket = new WebSocket(`ws://${addressOf(server)}/ws`)
    await once(socket, 'open')
    socket.terminate()
    expect(await ask(server, 'POST /respcast/publish/room:7 a', H2C)).toBe('200 {"receivers":1}')
  })

  test.each(['polling', 'websocket'])('works beside Socket.IO over %s', async (transport) => {
    const { server } = await setUp((each) => new SocketIo(each))
    const socket = io(`http://${addressOf(server)}`, { transports: [transport] })
    onTestFinished(() => void socket.close())
    for (const [, open] of CLIENTS) await pageOf(server, open)
    await expect.poll(() => socket.connected).toBe(true)
  })

  test('only a hook that pages could have bypassed is late', async () => {
    const warned = warnings()
    const { server, respcast } = await setUp(() => {})
    respcast.onPublish('room:*', () => ({ reject: 'no' }))
    const { client } = await pageOf(server)
    await expect(client.publish('room:7', 'a')).rejects.toMatchObject({ prefix: 'REJECTED' })
    expect(warned()).toEqual([])
    respcast.onPublish('news:*', () => {})
    expect(warned()).toEqual([expect.stringContaining('publish hook added late')])
  })
})

test('messages on the RESP port wait for hooks until the server listens', async () => {
  const [server, port] = [host(), await freePort()]
  const respcast = await attachTo(server, { port })
  const client = await connectRaw(port)
  onTestFinished(() => client.destroy())
  await client.assertReply(['AUTH', 'jwt', TOKEN], '+OK\r\n')
  client.command('PUBLISH', 'room:7', 'a')
  const other = await connectRaw(port)
  await other.assertPong()
  other.destroy()
  respcast.onPublish('room:*', () => ({ reject: 'no' }))
  await listen(server)
  expect(await client.takeLine()).toMatch(/^-REJECTED/)
})

test.each([
  ...[
    '/events',
    '/history/room:7',
    '/ws',
    '/%FF',
    '//',
    '/respcast',
    '/respcast/%',
    '/respcast/ws/x',
    '/respcast/publish',
  ].map((path) => [`GET ${path}`, {}]),
  ...['/publish', '/api/publish', '/respcast/api/mine', '/respcast/publisher'].map((path) => [
    `POST ${path} a`,
    {},
  ]),
  ['OPTIONS *', {}],
  ['POST /mine a', H2C],
  ['POST /mine a', { expect: '100-continue' }],
  ['GET /mine', { connection: 'upgrade', upgrade: 'websocket' }],
])('%s with %j stays with the application', async (line: string, headers) => {
  const { server } = await start({ 'http-api': true, history: 'room:*' })
  expect(await ask(server, line, headers)).toBe(`200 host ${line.split(' ')[2] ?? ''}`.trim())
})

test('Node.js still answers a malformed request', async () => {
  const { server } = await start()
  const socket = connect(server.address().port, '127.0.0.1').end('nonsense\r\n\r\n')
  expect(await text(socket)).toBe('HTTP/1.1 400 Bad Request\r\nConnection: close\r\n\r\n')
})

test.each([false, true])('answers 100-continue, with a checkContinue listener: %s', async (has) => {
  const { server } = await start()
  if (has) server.on('checkContinue', (_, response) => response.destroy())
  expect(await ask(server, 'POST /respcast/publish/a b', { expect: '100-continue' })).toBe(
    '200 {"receivers":0}',
  )
})

test.each([
  [{ prefix: 'rt/' }, '/rt/ws'],
  [{ prefix: '/:tenant/rt' }, '/acme/rt/ws'],
  [{ prefix: '', routes: ['websocket'] }, '/ws'],
])('with %j, pages connect to %s', async (options, path) => {
  const { server } = await start({}, options)
  await pageOf(server, connectBrowser, path)
  expect(await ask(server, 'GET /events')).toBe('200 host')
})

test('has the methods of app.respcast, and serves the backend library', async () => {
  const app = hostApplication()
  await embedIn(app)
  const { server, respcast } = await start({
    ...backendDirectives(),
    'publish-hook-secret-file': '',
  })
  expect(Object.keys(respcast)).toEqual([...Object.keys(app.respcast), 'close'])
  await backendAt(`http://${addressOf(server)}/respcast`).publish('room:7', 'a')
  expect(await respcast.history('room:7')).toMatchObject({ messages: [{ payload: 'a' }] })
})

test('serves WebSockets over TLS', async () => {
  const files = await makeCertificates()
  onTestFinished(() => files.remove())
  const [ca, cert, key] = [files.ca, files.server.cert, files.server.key].map((path) =>
    readFileSync(path),
  )
  const { server } = await start({}, {}, host(createHttpsServer({ cert, key })))
  const socket = new WebSocket(`wss://${addressOf(server)}/respcast/ws`, 'resp3', {
    ca,
    headers: BEARER,
  })
  expect(String(await once(socket, 'message'))).toContain('jwt:42')
})

test.each([
  ['TCP', [], false, 1],
  ['TCP', '10.0.0.1', false, 1],
  ['TCP', '127.0.0.1', true, 0],
  ['a Unix socket', '127.0.0.1', true, 0],
  ['a Unix socket', '10.0.0.1', false, 1],
])(
  'over %s with trusted-proxies %j, X-Forwarded-For counts: %s',
  async (kind, proxies, counts, warns) => {
    const [server, warned] = [host(), warnings()]
    await (kind === 'TCP' ? listen(server) : once(server.listen(`${folderWith()}/s`), 'listening'))
    const port = await freePort()
    const respcast = await attachTo(server, { 'trusted-proxies': proxies, port })
    let clients = ''
    respcast.onPublish('a', async () => {
      admin.command('CLIENT', 'LIST')
      clients = await admin.takeUntil('\n\r\n')
    })
    const admin = await connectRaw(port)
    onTestFinished(() => admin.destroy())
    for (const body of ['b', 'c'])
      expect(
        await ask(server, `POST /respcast/publish/a ${body}`, { 'x-forwarded-for': '192.0.2.7' }),
      ).toMatch(/^200/)
    expect([clients.includes('192.0.2.7'), warned().length]).toEqual([counts, warns])
  },
)

test('shows a warning about the configuration without a logger', async () => {
  const warned = warnings()
  await start({ 'http-history-path': '/events', history: 'room:*' })
  expect(warned()).toEqual([expect.stringContaining('collides')])
})

describe('a public interface', () => {
  test.each([[[0]], [[0, '0.0.0.0']]])(
    'after listen(%j) needs a safe configuration',
    async (args) => {
      const server = host().listen(...args)
      await expect(attachTo(server)).rejects.toThrow('only safe on loopback')
      expect(await ask(server, 'GET /respcast/events')).toBe('200 host')
      await attachTo(server, SAFE)
      await pageOf(server)
    },
  )

  test('fails a later listen(), and closes the RESP port', async () => {
    const [server, port] = [host(), await freePort()]
    await attachTo(server, { port })
    await expect(once(server.listen(0), 'listening')).rejects.toThrow('only safe on loopback')
    expect(server.listening).toBe(false)
    await expect(connectRaw(port)).rejects.toThrow('ECONNREFUSED')
  })
})

describe('a failure', () => {
  test.each([[express()], [3000], [undefined]])(
    'names the right first argument (%#)',
    async (value) => {
      await expect(attach(value)).rejects.toThrow('pass the result of app.listen()')
    },
  )

  test.each([[createHttp2Server()], [createSecureServer({ allowHTTP1: true })]])(
    'names HTTP/2 as the cause (%#)',
    async (server) => {
      await expect(attach(server)).rejects.toThrow('does not support HTTP/2')
    },
  )

  test.each([
    ['path: unknown option', () => [{}, { path: '/rt' }]],
    ['would take over', () => [{}, { prefix: '' }]],
    ['would take over', () => [{}, { prefix: '/' }]],
    ['routes: expected', () => [{}, { routes: ['none'] }]],
    ['Wildcard', () => [{}, { prefix: '/*/a' }]],
    ['nonsense', () => [{ nonsense: 1 }]],
    ['in use', (port) => [{ port, history: 'a', 'history-save': true }]],
  ])('with "%s" leaves the server as it was', async (message, argsOf) => {
    const server = host()
    await listen(server)
    const before = [stateOf(server), process.listeners('SIGTERM')]
    await expect(attachTo(server, ...argsOf(server.address().port))).rejects.toThrow(message)
    expect([stateOf(server), process.listeners('SIGTERM')]).toEqual(before)
    await attachTo(server)
    await pageOf(server)
  })

  test('of a second attach spares the first', async () => {
    const server = host()
    const first = attachTo(server)
    await expect(attachTo(server)).rejects.toThrow('already attached')
    await Promise.all([first, listen(server)])
    await pageOf(server)
  })
})

describe('closing', () => {
  test('server.close() ends the pages, lets a request publish, and saves before its callback', async () => {
    const directives = {
      ...hostDirectives(),
      port: await freePort(),
      history: 'room:*',
      'history-save': true,
    }
    const { server, respcast } = await start(directives, {}, host(createServer()))
    const pages = await Promise.all(CLIENTS.map(([, open]) => pageOf(server, open)))
    const slow = ask(server, 'GET /slow')
    const [, response] = await once(server, 'request')
    const closed = promisify(server.close.bind(server))()
    for (const { client } of pages) await expect.poll(() => client.state.status).not.toBe('online')
    await respcast.publish('room:7', 'last')
    response.end()
    await Promise.all([slow, closed])
    const next = await attachTo(server, directives)
    expect(await next.history('room:7')).toMatchObject({ messages: [{ payload: 'last' }] })
  })

  test('server.close() during attach stops Respcast', async () => {
    const [server, port] = [host(), await freePort()]
    await listen(server)
    await Promise.all([attachTo(server, { port }), promisify(server.close.bind(server))()])
    await expect(connectRaw(port)).rejects.toThrow('ECONNREFUSED')
  })

  test('survives a retry of a port that is in use', async () => {
    const [server, other] = [host(), host()]
    await Promise.all([attachTo(server), listen(other)])
    await once(server.listen(other.address().port, '127.0.0.1'), 'error')
    await listen(server.close())
    expect(await ask(server, 'POST /respcast/publish/a b')).toBe('200 {"receivers":0}')
  })

  test('respcast.close() restores the server', async () => {
    const server = host()
    await listen(server)
    const before = stateOf(server)
    const respcast = await attachTo(server)
    await pageOf(server)
    await respcast.close()
    expect(stateOf(server)).toEqual(before)
    await expect(respcast.history('room:7')).rejects.toMatchObject({ code: 'STOPPED' })
  })

  test("respcast.close() keeps another library's wrapper", async () => {
    const { server, respcast } = await start()
    const emit = vi.spyOn(server, 'emit')
    await respcast.close()
    expect(await ask(server, 'GET /respcast/events')).toBe('200 host')
    expect(emit).toHaveBeenCalled()
  })
})
