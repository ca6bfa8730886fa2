import { once } from 'node:events'
import { readdirSync, readFileSync, rmSync } from 'node:fs'
import { createServer, request } from 'node:http'
import { connect as connectHttp2, createSecureServer } from 'node:http2'
import { createServer as createHttpsServer } from 'node:https'
import { connect } from 'node:net'
import { join } from 'node:path'
import { text } from 'node:stream/consumers'
import { setImmediate as turn } from 'node:timers/promises'
import { connect as connectTls } from 'node:tls'
import { promisify } from 'node:util'
import express from 'express'
import { fastify } from 'fastify'
import { createServer as createVite } from 'vite'
import { afterEach, beforeAll, describe, expect, onTestFinished, test, vi } from 'vitest'
import { WebSocket, WebSocketServer } from 'ws'
import { z } from 'zod'
import { attach, embed } from '../../../../../server/index.ts'
import { RespcastServer } from '../../../../../server/host/server.ts'
import { createBackend, defineChannels } from '../../../../../server/backend/index.ts'
import { publishStream } from '../../../../../web/ai/stream/index.ts'
import { workingFolder } from '../../../../support/application/attached.ts'
import { grantsOf, tokenRequest } from '../../../../support/application/declared.ts'
import { connectBrowser } from '../../../../support/client/browser-client.ts'
import { CLIENTS } from '../../../../support/client/fallback-client.ts'
import { folderWith } from '../../../../support/folder.ts'
import { makeCertificates } from '../../../../support/network/certificates.ts'
import { freePort } from '../../../../support/network/free-port.ts'
import { connectRaw } from '../../../../support/wire/resp-client.ts'
import { variants } from '../../../../support/variants.ts'

const yes = () => true
const declare = (subscribe = yes) =>
  defineChannels({ 'room:{id}': { schema: z.string(), history: true, subscribe, publish: yes } })
const channels = declare()

afterEach(() => void vi.unstubAllEnvs())

// The process has had a server, whichever tests run. See ../start/starter.test.ts for one that has not.
beforeAll(async () => {
  const respcast = embed({ channels, testing: true })
  await respcast.tokenRoute({ user: () => null })(tokenRequest([]))
  await respcast.close()
})

/** An application in a working folder of its own. */
function application(options = {}) {
  const { folder, warnings } = workingFolder()
  // Replaces the last test's call without a warning.
  embed({ channels, server: 1, testing: true })
  const respcast = embed({ channels, ...options })
  onTestFinished(respcast.close)
  const route = respcast.tokenRoute({ user: () => 'ann' })
  async function page(server, open = connectBrowser, prefix = '/respcast') {
    const authorize = async (wish) => (await route(tokenRequest(wish.channels))).text()
    const client = open(`ws://${addressOf(server)}${prefix}/ws`, { authorize })
    client.on('error', () => undefined)
    onTestFinished(() => client.close())
    const seen = []
    const room = client.subscribe('room:1', ({ data }) => void seen.push(data), { resume: true })
    await expect.poll(() => room.status).toBe('live')
    return { client, room, seen }
  }
  const kept = async () =>
    (await respcast.history('room:1', { order: 'asc' })).messages.map(({ payload }) => payload)
  return { respcast, page, kept, warnings, hasState: () => readdirSync(folder).length > 1 }
}

const echo = (incoming, response) => void text(incoming).then((body) => response.end(`own ${body}`))
const addressOf = (server) => `127.0.0.1:${server.address().port}`
const close = (server) => promisify((done) => server.close(done))()

async function listen(server = createServer(echo), port = 0) {
  await once(server.listen(port, '127.0.0.1'), 'listening')
  onTestFinished(() => {
    const closed = server.listening && close(server)
    server.closeAllConnections?.()
    return closed
  })
  return server
}

async function tlsOptions() {
  const files = await makeCertificates()
  onTestFinished(() => files.remove())
  return { cert: readFileSync(files.server.cert), key: readFileSync(files.server.key) }
}

async function ask(server, line, headers = {}) {
  const [method, path, body] = line.split(' ')
  const { port } = server.address()
  const sent = request({ host: '127.0.0.1', port, method, path, headers, agent: false })
  const [response] = await once(sent.end(body), 'response')
  return `${response.statusCode} ${await text(response)}`.trim()
}

/** Opens a WebSocket at the first attempt, or rejects. */
async function upgrade(url) {
  const socket = new WebSocket(url, { rejectUnauthorized: false })
  onTestFinished(() => socket.terminate())
  await once(socket, 'open')
  return socket
}

describe('a module that calls embed', () => {
  test('has every method of attach and of createBackend', async () => {
    const { respcast } = application()
    const attached = await attach(createServer(), { channels, testing: true })
    onTestFinished(attached.close)
    const namesOf = (methods) => [methods, methods.raw].map((each) => Object.keys(each).toSorted())
    expect(namesOf(respcast)).toEqual(namesOf(attached))
    expect(Object.keys(respcast)).toEqual(
      expect.arrayContaining(Object.keys(createBackend({ channels }))),
    )
  })

  test('starts nothing and needs no variable, also with routes, hooks and a loop', async () => {
    const { respcast, hasState, warnings } = application({ directives: { upstream: undefined } })
    respcast.hook()
    respcast.onPublish('room:*', () => undefined)
    const loop = respcast.consume('room:1')
    const next = loop.next()
    await turn()
    await loop.return()
    expect([await next, hasState(), warnings()]).toEqual([{ done: true }, false, []])
  })

  test('starts nothing for the requests of the application, as when a build prerenders', async () => {
    const { hasState } = application()
    expect(await ask(await listen(), 'GET /')).toBe('200 own')
    expect(hasState()).toBe(false)
  })

  test.each([
    [undefined, 'needs the result of defineChannels'],
    [{ channels: {} }, 'must be the result of defineChannels'],
    [{ channels, chanels: 1 }, 'chanels: unknown option'],
    [{ channels, prefix: '' }, 'prefix: expected a path'],
    [{ channels, prefix: 'live' }, 'prefix: expected a path'],
    [{ channels, routes: ['ws'] }, 'routes: expected'],
    [{ channels, testing: 'yes' }, 'testing: expected'],
    [{ channels, server: '3000' }, 'server: expected'],
    [{ channels, directives: { upstrem: 'redis://a' } }, 'upstrem'],
  ])('throws at once for %j', (options, message) => {
    const error = { code: 'ERR_CONFIG', message: expect.stringContaining(message) }
    expect(() => embed(options)).toThrow(expect.objectContaining(error))
  })

  test('throws at once for a wrong route or hook', () => {
    const { respcast } = application()
    expect(() => respcast.tokenRoute({})).toThrow('user is required')
    expect(() => respcast.hook('room:*')).toThrow('must be a function')
    expect(() => respcast.onPublish('room:*')).toThrow('needs a channel pattern')
    expect(() => respcast.consume([])).toThrow('must be a channel name')
  })

  test.each(['production', 'development'])('throws at once for a dead hook in %s', (mode) => {
    vi.stubEnv('NODE_ENV', mode)
    const { respcast, hasState } = application()
    const adding = (pattern) => () => respcast.onPublish(pattern, () => undefined)
    adding('room:{id}')()
    expect(adding('room:7')).toThrow('never applies')
    expect(adding('rooms:{id}')).toThrow('none of the declared templates')
    expect(hasState()).toBe(false)
  })

  test('outside development, a later hook does not replace the first', async () => {
    const { respcast, page, kept } = application()
    respcast.onPublish('room:{id}', () => ({ payload: '"first"' }))
    const { client } = await page(await listen())
    expect(() => respcast.onPublish('room:{id}', () => undefined)).toThrow('never applies')
    await client.publish('room:1', 'a')
    expect(await kept()).toEqual(['"first"'])
  })
})

describe.each(['before', 'after'])('with a server that listens %s the call', (order) => {
  async function setUp(server = createServer(echo)) {
    // An earlier call in this process would adopt the server.
    embed({ channels, server: 1, testing: true })
    const early = order === 'before' && (await listen(server))
    return { ...application(), server: early || (await listen(server)) }
  }

  test.each(CLIENTS)('a page receives and publishes over %s', async (_, open) => {
    const { respcast, server, page, warnings } = await setUp()
    const { client, seen } = await page(server, open)
    expect(await respcast.publish('room:1', 'a')).toBe(1)
    await client.publish('room:1', 'b')
    await expect.poll(() => seen).toEqual(['a', 'b'])
    expect(warnings()).toEqual([])
  })

  test.each(['no', 'its own'])(
    'with %s upgrade listener, an upgrade can come first',
    async (own) => {
      const server = createServer(echo)
      const ws = own !== 'no' && new WebSocketServer({ server, path: '/own' })
      await setUp(server)
      for (const path of ['/respcast/ws', ...(ws ? ['/own'] : [])])
        await expect(upgrade(`ws://${addressOf(server)}${path}`)).resolves.toBeDefined()
    },
  )

  test("an upgrade works on an HTTP/2 server that allows HTTP/1, as Vite's does", async () => {
    const server = createSecureServer({ ...(await tlsOptions()), allowHTTP1: true }, echo)
    await setUp(server)
    await expect(upgrade(`wss://${addressOf(server)}/respcast/ws`)).resolves.toBeDefined()
  })

  test("an event stream works on Vite's HTTPS server, which speaks HTTP/2", async () => {
    const { respcast } = application()
    const server = { host: '127.0.0.1', port: await freePort(), https: await tlsOptions() }
    const vite = await createVite({ configFile: false, logLevel: 'error', server })
    onTestFinished(() => vite.close())
    await vite.listen()
    const session = connectHttp2(`https://${addressOf(vite.httpServer)}`, {
      rejectUnauthorized: false,
    })
    onTestFinished(() => session.destroy())
    const token = await respcast.tokenRoute({ user: () => 'ann' })(tokenRequest(['room:1']))
    const authorization = `Bearer ${await token.text()}`
    let body = ''
    session
      .request({ ':path': '/respcast/events?channel=room:1', authorization })
      .on('data', (chunk) => (body += chunk))
    await expect.poll(() => body).toContain('event: subscribed')
    await respcast.publish('room:1', 'hello')
    await expect.poll(() => body).toContain('hello')
  })

  test('the application keeps its other requests, and no backend route is served', async () => {
    const { server } = await setUp()
    for (const path of ['/', '/respcast/token', '/respcast/api/ban', '/respcast/metrics'])
      expect(await ask(server, `POST ${path} body`)).toBe('200 own body')
    const h2c = { connection: 'upgrade', upgrade: 'h2c' }
    expect(await ask(server, 'POST / body', h2c)).toBe('200 own body')
  })
})

test('calls before the start keep their order, and one that is not awaited is reported', async () => {
  const { respcast, kept, warnings } = application()
  for (const each of ['a', 'b', 5, 'c']) void respcast.publish('room:1', each)
  await respcast.raw.publish('room:1', 'raw')
  expect(await kept()).toEqual(['"a"', '"b"', '"c"', 'raw'])
  expect(warnings()).toEqual([expect.stringMatching(/was not published.*is invalid/)])
  await expect(respcast.publish('room:1', 5)).rejects.toMatchObject({ code: 'BADREQUEST' })
  await publishStream(respcast, 'room:1', ['x'])
  expect((await kept()).length).toBeGreaterThan(4)
})

test.each(['before', 'after'])('arguments are read at a call %s the start', async (when) => {
  const declared = defineChannels({ 'room:{id}': { history: true } })
  const { respcast, kept } = application({ channels: declared })
  if (when === 'after') await kept()
  const [value, bytes] = [{ n: 1 }, Buffer.from('1')]
  const batch = [{ channel: 'room:1', payload: bytes }]
  const calls = [
    respcast.publish('room:1', value),
    respcast.raw.publish('room:1', bytes),
    respcast.raw.emit('room:1', 'a', value),
    respcast.raw.publishBatch(batch),
  ]
  value.n = 2
  bytes.write('2')
  batch.length = 0
  await Promise.all(calls)
  expect(await kept()).toEqual(['{"n":1}', '1', expect.stringContaining('{"n":1}'), '1'])
})

test("the token route passes the handler's second argument to user", async () => {
  const { respcast } = application()
  const route = respcast.tokenRoute({
    user: (_request, context) => context.locals.user,
    grants: (user) => ({ info: { user } }),
  })
  const token = await (await route(tokenRequest(['room:1']), { locals: { user: 'bob' } })).text()
  expect(grantsOf(token)).toMatchObject({ info: { user: 'bob' } })

  const app = express().use(express.json(), (_request, response, next) => {
    response.locals.user = null
    next()
  })
  const server = await listen(createServer(app.post('/token', route)))
  expect(await ask(server, 'POST /token')).toBe('401')
})

test('rechecks are merged, and tokens live at most an hour unless a directive says otherwise', async () => {
  const long = { lifetimeSeconds: 3601 }
  const { respcast } = application()
  await expect(respcast.token('ann', long)).rejects.toThrow('3600')
  async function recordsOf(channel) {
    for (let count = 0; count < 20; count++) await respcast.recheckChannel(channel)
    const { revocations } = await respcast.revocations()
    return revocations.filter((each) => JSON.stringify(each).includes(channel)).length
  }
  expect(await recordsOf('room:1')).toBeLessThan(20)
  const directives = { 'jwt-max-lifetime': 7200 }
  embed({ channels, directives })
  expect(await respcast.token('ann', long)).toMatch(/^ey/)
})

describe('closing', () => {
  test("the last server stops Respcast after the application's requests, and leaves no trace", async () => {
    const { respcast, page, kept } = application()
    const server = createServer(() => {})
    const stateOf = () => [
      ['emit', 'close'].map((name) => server[name]),
      server.listeners('upgrade'),
    ]
    const before = stateOf()
    const { seen, client } = await page(await listen(server))
    const answer = ask(server, 'GET /')
    const [, response] = await once(server, 'request')
    const closed = close(server)
    await respcast.publish('room:1', 'last')
    response.end()
    await Promise.all([answer, closed])
    client.close()
    expect([seen, stateOf()]).toEqual([['last'], before])
    // The folder is free.
    await (await attach(createServer(), { channels, anyPort: true })).close()
    expect(await kept()).toEqual(['"last"'])
  })

  test.each([false, true])(
    'a server that closes after each request, as with supertest, keeps the state (testing: %s)',
    async (testing) => {
      const { respcast, kept, hasState } = application({ testing })
      const server = createServer((incoming, response) => {
        void respcast.publish('room:1', incoming.url).then(() => response.end())
      })
      for (const path of ['/1', '/2', '/3']) {
        expect(await ask(await listen(server), `GET ${path}`)).toBe('200')
        await close(server)
      }
      expect([await kept(), hasState()]).toEqual([['"/1"', '"/2"', '"/3"'], !testing])
    },
  )

  test.each(['http', 'https'])(
    'a connection to an %s server that sent nothing is ended, and a running request is not',
    async (kind) => {
      application()
      const isTls = kind === 'https'
      const server = await listen(isTls ? createHttpsServer(await tlsOptions(), echo) : undefined)
      const [spare, busy] = [1, 2].map(() => {
        const place = { host: '127.0.0.1', port: server.address().port, rejectUnauthorized: false }
        return (isTls ? connectTls : connect)(place).on('error', () => undefined)
      })
      await once(spare.resume(), isTls ? 'secureConnect' : 'connect')
      busy.write('POST / HTTP/1.1\r\nHost: a\r\nConnection: close\r\nContent-Length: 1\r\n\r\n')
      await once(server, 'request')
      const closed = close(server)
      await new Promise((resolve) => spare.once('close', resolve))
      busy.write('x')
      expect(await text(busy)).toContain('own x')
      await closed
    },
  )

  test('a request that is still unread at the close is answered', async () => {
    application()
    const server = await listen()
    const socket = connect(server.address().port, '127.0.0.1')
    await Promise.all([once(server, 'connection'), once(socket, 'connect')])
    socket.write('POST / HTTP/1.1\r\nHost: a\r\nConnection: close\r\nContent-Length: 1\r\n\r\nx')
    const closed = close(server)
    expect(await text(socket)).toContain('own x')
    await closed
  })

  test('a call after that works, and leaves no port open', async () => {
    const port = await freePort()
    const { respcast } = application({ directives: { port } })
    await close(await listen())
    const listeners = process.listenerCount('exit')
    await respcast.publish('room:1', 'late')
    await expect.poll(() => listen(createServer(), port)).toBeDefined()
    await expect.poll(() => process.listenerCount('exit')).toBe(listeners)
  })

  test.each(variants(['the same', 'another']))(
    'pages connect to %s server that listens before the last has drained',
    async (which) => {
      const { respcast, page } = application()
      const old = await listen(createServer(() => {}))
      await page(old)
      void ask(old, 'GET /stream').catch(() => undefined)
      const [, stream] = await once(old, 'request')
      old.close()
      const { seen } = await page(await listen(which === 'another' ? undefined : old))
      stream.end()
      if (which === 'another') await once(old, 'close')
      await turn()
      expect(await respcast.publish('room:1', 'a')).toBe(1)
      await expect.poll(() => seen).toEqual(['a'])
    },
  )

  test('an upgrade that waits for the start does not hold its server', async () => {
    application({ testing: true })
    const server = await listen()
    const upgrading = upgrade(`ws://${addressOf(server)}/respcast/ws`)
    const emit = server.emit.bind(server)
    server.emit = (event, ...args) => {
      const result = emit(event, ...args)
      if (event === 'upgrade') server.close()
      return result
    }
    await expect(upgrading).rejects.toThrow('503')
  })

  test('a hook can still publish while respcast.close() waits for it, and that starts nothing', async () => {
    const { respcast, page, kept } = application()
    let closed = Promise.resolve()
    respcast.onPublish('room:*', async () => {
      await turn()
      closed = respcast.close()
      await turn()
      await respcast.publish('room:1', 'hook')
    })
    const { client } = await page(await listen())
    await client.publish('room:1', 'page')
    client.close()
    await closed
    await (await attach(createServer(), { channels, anyPort: true })).close()
    expect(await kept()).toEqual(['"hook"', '"page"'])
  })

  test('one of two servers disconnects only if it has pages, and Respcast goes on', async () => {
    const { respcast, page } = application()
    const [first, second, other] = [await listen(), await listen(), await listen()]
    const socket = await upgrade(`ws://${addressOf(first)}/respcast/ws`)
    const { seen } = await page(second)
    await close(other)
    expect(socket.readyState).toBe(WebSocket.OPEN)
    await close(first)
    await respcast.publish('room:1', 'a')
    await expect.poll(() => seen).toEqual(['a'])
  })
})

test.each(['the server', 'its port'])('the option server names %s', async (kind) => {
  const [named, other] = [await listen(), await listen()]
  const { page } = application({
    server: kind === 'the server' ? named : named.address().port,
    prefix: '/live/',
  })
  await page(named, connectBrowser, '/live')
  expect(await ask(other, 'GET /live/ws')).toBe('200 own')
})

test('a port for Redis clients opens with the server, before any use', async () => {
  const port = await freePort()
  const { kept } = application({ directives: { port } })
  await listen()
  const redis = await vi.waitFor(() => connectRaw(port), 15_000)
  await redis.assertReply(['PUBLISH', 'room:1', '"job"'], ':0\r\n')
  expect(await kept()).toEqual(['"job"'])
})

describe('a hook that a publish-hook line shadows', () => {
  const directives = { 'publish-hook': 'room:* http://127.0.0.1:1/' }

  test('fails the start, which releases the folder', async () => {
    const { respcast, warnings } = application({ directives })
    respcast.onPublish('room:{id}', () => undefined)
    await expect(respcast.publish('room:1', 'a')).rejects.toThrow('never applies')
    await expect.poll(warnings).toEqual([expect.stringContaining('Respcast cannot start')])
    await (await attach(createServer(), { channels, anyPort: true })).close()
  })

  test('throws after the start, and is not kept for the next one', async () => {
    const { respcast } = application({ directives })
    await respcast.publish('room:1', 'a')
    expect(() => respcast.onPublish('room:{id}', () => undefined)).toThrow('never applies')
    await respcast.close()
    await expect(respcast.publish('room:1', 'b')).resolves.toBe(0)
  })
})

describe('after an edit', () => {
  test('the latest callbacks and hooks apply, pages resume, and old loops end', async () => {
    vi.stubEnv('NODE_ENV', 'development')
    const { respcast: old, page, warnings } = application()
    old.onPublish('room:*', () => ({ payload: '"old"' }))
    const read = async (source) => {
      const payloads = []
      for await (const { payload } of source.consume('room:1', { from: '0' }))
        payloads.push(payload)
      return payloads
    }
    const oldLoop = read(old)
    const { client, seen, room } = await page(await listen())
    const gaps = []
    client.on('gap', (gap) => gaps.push(gap))
    await client.publish('room:1', 'a')

    let isMember = true
    const edited = embed({ channels: declare(() => isMember) })
    edited.onPublish('room:*', () => ({ payload: '"new"' }))
    await old.publish('room:1', 'between')
    await client.publish('room:1', 'b', { retry: true })
    edited.onPublish('room:*', () => ({ payload: '"newer"' }))
    await client.publish('room:1', 'c')
    await expect.poll(() => seen).toEqual(['old', 'between', 'new', 'newer'])
    expect(await oldLoop).not.toContain('"between"')

    isMember = false
    await edited.recheck('ann')
    await expect.poll(() => room.status).toBe('denied')
    expect([gaps, warnings()]).toEqual([[], []])
  })

  test.each(['channels', 'hooks'])('outside development, a loss of %s is reported', (lost) => {
    const { respcast, warnings } = application()
    embed({ channels })
    if (lost === 'hooks') respcast.onPublish('room:*', () => undefined)
    embed({ channels: lost === 'hooks' ? channels : defineChannels({ other: {} }) })
    expect(warnings()).toEqual([expect.stringContaining('Call it in one module')])
  })
})

test('a loop at the top of the module begins with the server, and ends with it', async () => {
  const { respcast } = application()
  const loop = respcast.consume('room:1', { from: '0' })
  const first = loop.next()
  const server = await listen()
  await respcast.publish('room:1', 'a')
  expect((await first).value.payload).toBe('"a"')
  const next = loop.next()
  await close(server)
  expect(await next).toEqual({ done: true })
})

test('a loop gets the message of the call that starts Respcast, and no older one', async () => {
  const { respcast } = application()
  await respcast.publish('room:1', 'old')
  await respcast.close()
  const loop = respcast.consume('room:1')
  const first = loop.next()
  await respcast.publish('room:1', 'new')
  expect((await first).value.payload).toBe('"new"')
})

test.each(['before', 'after'])(
  'a Redis port without a password is rejected on a public interface, %s a first call',
  async (when) => {
    const { respcast, warnings } = application({ directives: { port: await freePort() } })
    if (when === 'after') await respcast.publish('room:1', 'a')
    const server = createServer(echo)
    const address = server.address.bind(server)
    server.address = () => ({ ...address(), address: '0.0.0.0' })
    await listen(server)
    await expect.poll(warnings).toEqual([expect.stringContaining('only safe on loopback')])
    await expect(upgrade(`ws://${addressOf(server)}/respcast/ws`)).rejects.toThrow('503')
  },
)

test.each([
  ['development', 0],
  ['production', 1],
])('in %s, an untrusted proxy causes %i warnings', async (mode, count) => {
  vi.stubEnv('NODE_ENV', mode)
  const { warnings } = application()
  await ask(await listen(), 'GET /respcast/ws', { 'x-forwarded-for': '192.0.2.1' })
  expect(warnings().filter((each) => each.includes('X-Forwarded-For'))).toHaveLength(count)
})

test.each([
  [{}, { upstream: undefined }, 'If it is in .env'],
  [{}, { upstream: 'redis://127.0.0.1:1' }, 'RESPCAST_JWT_SECRET is not set'],
  [{ VERCEL: '1' }, {}, 'Run it as a separate server'],
  [{ AWS_LAMBDA_FUNCTION_NAME: 'a' }, {}, 'Run it as a separate server'],
])('with %j and %j, calls and pages fail, and the log says why', async (env, directives, cause) => {
  for (const [name, value] of Object.entries(env)) vi.stubEnv(name, value)
  const { respcast, warnings, hasState } = application({ directives })
  const server = await listen()
  await expect(respcast.publish('room:1', 'a')).rejects.toThrow(cause)
  await expect(upgrade(`ws://${addressOf(server)}/respcast/ws`)).rejects.toThrow('503')
  expect(await ask(server, 'GET /respcast/events')).toBe('503')
  expect(await ask(server, 'GET /')).toBe('200 own')
  expect([warnings(), hasState()]).toEqual([[expect.stringContaining(cause)], false])
})

test('a failed start is not repeated for each request, and a later one succeeds', async () => {
  const blocker = join(folderWith({ file: '' }), 'file')
  const { respcast, page } = application({ directives: { dir: join(blocker, 'state') } })
  const server = await listen()
  const loop = respcast.consume('room:1', { from: '0' }).next()
  const error = { code: 'ERR_DATA_DIR', retry: true }
  await expect(respcast.recheck('ann')).rejects.toMatchObject(error)
  const starts = vi.spyOn(RespcastServer.prototype, 'start')
  onTestFinished(() => starts.mockRestore())
  for (let count = 0; count < 100; count++)
    await expect(upgrade(`ws://${addressOf(server)}/respcast/ws`)).rejects.toThrow('503')
  const route = respcast.tokenRoute({ user: () => 'ann' })
  expect((await route(tokenRequest(['room:1']))).status).toBe(503)
  await expect(respcast.recheck('ann')).rejects.toMatchObject(error)
  expect(starts.mock.calls.length).toBeLessThan(20)

  rmSync(blocker)
  await expect.poll(() => respcast.publish('room:1', 'a')).toBe(0)
  await page(server)
  expect((await loop).value.payload).toBe('"a"')
})

test("the token route answers through Fastify's reply if its result is ignored, as in NestJS", async () => {
  const route = application().respcast.tokenRoute({ user: () => 'ann' })
  const app = fastify().post('/token', (incoming, reply) => void route(incoming, reply))
  const { body } = await app.inject({
    method: 'POST',
    url: '/token',
    body: { channels: ['room:1'] },
  })
  expect(grantsOf(body)).toMatchObject({ channels: ['room:1'] })
})
