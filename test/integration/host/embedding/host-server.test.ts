import { once } from 'node:events'
import type { Socket } from 'node:net'
import fastifyWebsocket from '@fastify/websocket'
import type { FastifyInstance } from 'fastify'
import { describe, expect, test, vi } from 'vitest'
import { WebSocket, WebSocketServer } from 'ws'
import {
  BEARER,
  embedIn,
  hostApplication,
  hostDirectives,
  serve,
} from '../../../support/application/host-application.ts'
import { opener } from '../../../support/wire/opened.ts'
import { run } from '../../../support/programs/packaged.ts'
import { ROOT } from '../../../support/process.ts'
import { connectRaw, encodeCommand, push } from '../../../support/wire/resp-client.ts'

const open = opener()

async function connect(port: number, path: string): Promise<WebSocket> {
  const socket = new WebSocket(`ws://127.0.0.1:${port}${path}`)
  open.onEnd(() => socket.terminate())
  await once(socket, 'open')
  return socket
}

async function echoOf(socket: WebSocket, text: string): Promise<string> {
  socket.send(text)
  return String((await once(socket, 'message'))[0])
}

function echo(socket: WebSocket): void {
  socket.on('message', (data) => socket.send(data))
}

async function addEcho(app: FastifyInstance): Promise<void> {
  await app.register(fastifyWebsocket, { options: { maxPayload: 16 } })
  app.get('/echo', { websocket: true }, echo)
}

describe.each<[string, ((app: FastifyInstance) => PromiseLike<unknown>)[]]>([
  ['before the plugin', [addEcho, embedIn]],
  ['after the plugin', [embedIn, addEcho]],
  ['in a scope of its own', [(app) => app.register(addEcho), embedIn]],
])('With @fastify/websocket registered %s', (_when, steps) => {
  async function application(): Promise<FastifyInstance> {
    const app = hostApplication()
    for (const step of steps) await step(app)
    return app
  }

  test('both serve WebSockets, each with its own options', async () => {
    const app = await application()
    const urls: string[] = []
    app.addHook('onRequest', async ({ url }) => void urls.push(url))
    const { port, subscriber } = await serve(app)
    const own = await connect(port, '/echo')
    expect(await echoOf(own, 'hello')).toBe('hello')
    const long = 'x'.repeat(100)
    const browser = await subscriber('/ws', long)
    await app.respcast.publish(long, 'hello')
    await browser.takeExactly(push(3, 'message', long, 'hello'))
    own.send(long)
    expect((await once(own, 'close'))[0]).toBe(1009)
    expect(urls).toEqual(['/echo', '/ws'])
    await app.close()
    expect((await browser.closed).code).toBe(4503)
  })
})

test.each([
  ['before', [addEcho, embedIn]],
  ['after', [embedIn, addEcho]],
])('injectWS of a @fastify/websocket registered %s reaches both', async (_when, steps) => {
  const app = hostApplication()
  for (const step of steps) await step(app)
  await app.ready()
  const own = await app.injectWS('/echo')
  expect(await echoOf(own, 'hello')).toBe('hello')
  let received = ''
  const onInit = (socket: WebSocket): void => {
    socket.on('message', (data: Buffer) => (received += data.toString()))
  }
  const browser = await app.injectWS('/ws', { headers: BEARER }, { onInit })
  browser.send(encodeCommand('PING'))
  await expect.poll(() => received).toContain('+PONG')
  expect(app.websocketServer.clients.size).toBe(1)
  for (const socket of [own, browser]) socket.terminate()
})

test("The application's own upgrade listener keeps its paths", async () => {
  const app = hostApplication()
  await embedIn(app)
  const server = new WebSocketServer({ noServer: true })
  app.server.on('upgrade', (request, socket, head) => {
    if (request.url === '/echo')
      setImmediate(() => server.handleUpgrade(request, socket, head, echo))
  })
  const { port, subscriber } = await serve(app)
  expect(await echoOf(await connect(port, '/echo'), 'hello')).toBe('hello')
  await (await subscriber('/ws?a=b', 'news')).assertPong()
})

test('A request that offers another protocol reaches its route with its body', async () => {
  const app = hostApplication()
  await embedIn(app)
  app.post('/import', ({ body }) => body)
  const { http } = await serve(app)
  const headers = { connection: 'Upgrade', upgrade: 'h2c', 'content-type': 'text/plain' }
  for (const body of ['hello', 'x'.repeat(300_000)]) {
    expect((await http.post('/import', body, headers)).text).toBe(body)
  }
})

test('An upgrade behind an unanswered request is rejected after the response', async () => {
  const app = hostApplication()
  await embedIn(app)
  app.get('/slow', () => new Promise((resolve) => setImmediate(resolve, 'done')))
  const wire = await connectRaw((await serve(app)).port)
  open.onEnd(() => wire.destroy())
  wire.send(
    'GET /slow HTTP/1.1\r\nHost: a\r\n\r\nGET /ws HTTP/1.1\r\nHost: a\r\nConnection: Upgrade\r\nUpgrade: websocket\r\n' +
      'Sec-WebSocket-Version: 13\r\nSec-WebSocket-Key: dGhlIHNhbXBsZSBub25jZQ==\r\n\r\n',
  )
  expect(await wire.takeUntil('done')).toMatch(/^HTTP\/1.1 200/)
  await wire.closed
})

describe('The plugin does not change', () => {
  /** The listeners and the own properties of an emitter, except for counters and containers. */
  function stateOf(emitter: NodeJS.EventEmitter): Record<string, unknown> {
    const names = emitter
      .eventNames()
      .map((name) => [`on ${String(name)}`, emitter.listeners(name)])
    const settings = Object.entries(emitter).filter(
      ([name, value]) => !name.startsWith('_') && typeof value !== 'object',
    )
    return Object.fromEntries([...names, ...settings]) as Record<string, unknown>
  }

  test('the server, apart from one upgrade listener and its filter, which it removes at the end', async () => {
    const app = hostApplication()
    const before = stateOf(app.server)
    await embedIn(app)
    await app.ready()
    const filter = before['shouldUpgradeCallback']
      ? { shouldUpgradeCallback: expect.any(Function) }
      : { 'on connection': [...before['on connection'], expect.any(Function)] }
    expect(stateOf(app.server)).toEqual({
      ...before,
      ...filter,
      'on upgrade': [expect.any(Function)],
    })
    await app.close()
    expect(stateOf(app.server)).toEqual(before)
  })

  test('the server at all without the WebSocket route', async () => {
    const app = hostApplication()
    const before = stateOf(app.server)
    await embedIn(app, { routes: ['events', 'publish'] })
    await app.ready()
    expect(stateOf(app.server)).toEqual(before)
  })

  test('the decorators, apart from app.respcast', async () => {
    const app = hostApplication()
    const before = Object.keys(app)
    await embedIn(app)
    expect(Object.keys(app)).toEqual([...before, 'respcast'])
    for (const name of ['ws', 'unusedResponse', 'respcastPublisher']) {
      expect(app.hasRequestDecorator(name)).toBe(false)
    }
  })

  // In a new process, because this one has the listeners that other test files left.
  test('the process, without history-save', async () => {
    const program = `
      import { deepStrictEqual } from 'node:assert'
      import { once } from 'node:events'
      import { fastify } from 'fastify'
      import { WebSocket } from 'ws'
      import { respcast } from './dist/server/embed.js'
      ${stateOf.toString()}
      const state = () => [stateOf(process), { ...process.env }, Error.stackTraceLimit]
      const before = state()
      const app = fastify()
      await app.register(respcast, { directives: ${JSON.stringify({ ...hostDirectives(), 'history-save': 'no' })} })
      const url = await app.listen({ port: 0, host: '127.0.0.1' })
      const headers = ${JSON.stringify(BEARER)}
      const socket = new WebSocket(url + '/ws', 'resp3', { headers })
      await once(socket, 'open')
      socket.send('SUBSCRIBE a\\r\\n')
      while (!String(await once(socket, 'message')).includes('subscribe'));
      const response = await fetch(url + '/publish/a', { method: 'POST', headers, body: 'x' })
      deepStrictEqual(state(), before)
      console.log(await response.text())
      await app.close()`
    const { stdout } = await run(ROOT, process.execPath, ['--input-type=module', '-e', program], {})
    expect(stdout).toBe('{"receivers":1}\n')
  })

  test('how sockets are read and written: all traffic passes their streams', async () => {
    const app = hostApplication()
    await embedIn(app)
    const sockets: Socket[] = []
    app.server.on('connection', (socket: Socket) => sockets.push(socket))
    const { port, subscriber } = await serve(app)
    const browser = await subscriber('/ws', 'a')
    const stream = await fetch(`http://127.0.0.1:${port}/events?channel=a`, { headers: BEARER })
    let reads = 0
    sockets[0]?.on('data', () => reads++)
    const writes = sockets.map((socket) => vi.spyOn(socket, 'write'))
    await app.respcast.publish('a', 'hello')
    await browser.takeExactly(push(3, 'message', 'a', 'hello'))
    await expect
      .poll(() => writes.map(({ mock }) => String(mock.calls).includes('hello')))
      .toEqual([true, true])
    await browser.assertPong()
    expect(reads).toBe(1)
    await stream.body?.cancel()
  })
})
