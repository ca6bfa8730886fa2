import { createServer } from 'node:http'
import { connect, type AddressInfo } from 'node:net'
import { once } from 'node:events'
import { fastify, type FastifyInstance } from 'fastify'
import { describe, expect, onTestFinished, test, vi } from 'vitest'
import { respcast, type EmbedOptions } from '../../../../server/index.ts'
import { DIRECTIVES } from '../../../../server/foundation/config/directives.ts'
import { ask } from '../../../support/wire/ask.ts'
import { folderWith } from '../../../support/folder.ts'
import { freePort } from '../../../support/network/free-port.ts'
import { recordedLog } from '../../../support/core/recorded-log.ts'
import { connectRaw } from '../../../support/wire/resp-client.ts'
import type { Directives } from '../../../support/core/settings.ts'
import { tokenFor } from '../../../support/token/tokens.ts'
import { inherited } from '../../../support/client/inherited.ts'

const SECRET = '0123456789abcdef0123456789abcdef'

/** Registers the plugin in an application that does not listen yet. */
async function embed(
  directives: Directives = {},
  app: FastifyInstance = fastify(),
): Promise<FastifyInstance> {
  const dir = folderWith({ secret: SECRET })
  onTestFinished(() => app.close())
  await app.register(respcast, {
    directives: {
      port: '0',
      dir,
      'jwt-issuer': 'i',
      'jwt-audience': 'a',
      'jwt-secret-file': 'secret',
      ...directives,
    },
  })
  return app
}

async function isListening(port: number): Promise<boolean> {
  const socket = connect(port, '127.0.0.1')
  try {
    await once(socket, 'connect')
    return true
  } catch {
    return false
  } finally {
    socket.destroy()
  }
}

/** Sends a request to the application on loopback. */
async function request(app: FastifyInstance, method: string, path: string): Promise<string> {
  if (!app.server.listening) await app.listen({ port: 0, host: '127.0.0.1' })
  const { port } = app.server.address() as AddressInfo
  const headers = { connection: 'close' }
  const response = await fetch(`http://127.0.0.1:${port}${path}`, { method, headers })
  return `${response.status} ${await response.text()}`
}

const PUBLIC = { 'ws-allowed-origins': 'https://app.example' }

const ANY_ADDRESS = { port: 0, host: '0.0.0.0' }

describe('An embedded server without http-bind', () => {
  test.each([undefined, '127.0.0.1'])(
    'needs no public configuration if the application listens on host %s',
    async (host) => {
      const port = await freePort()
      const app = await embed({ port: String(port) })
      await app.listen({ port: 0, ...(host && { host }) })
      expect(await request(app, 'GET', '/ws')).toMatch(/^426 /)
      expect(await isListening(port)).toBe(true)
    },
  )

  test('treats a Unix socket like loopback', async () => {
    const app = await embed()
    await app.listen({ path: `${folderWith()}/http.sock` })
    expect(app.server.listening).toBe(true)
  })

  test.each([
    ['no allowed origins', {}, /without ws-allowed-origins/],
    ['no allowed origins and http-port 0', { 'http-port': '0' }, /without ws-allowed-origins/],
    ['allchannels', { ...PUBLIC, 'acl-pubsub-default': 'allchannels' }, /allow-public-allchannels/],
    ['an open default user', PUBLIC, /default user has no password/],
  ])('with %s fails listen() on a public interface', async (_name, directives, reason) => {
    const [respPort, port] = [await freePort(), await freePort()]
    const app = await embed({ port: String(respPort), ...directives })
    const events: string[] = []
    app.server.on('listening', () => events.push('listening'))
    app.addHook('onListen', () => void events.push('onListen'))
    const listening = app.listen({ port, host: '0.0.0.0' })
    await expect(listening).rejects.toThrow(reason)
    await expect(listening).rejects.toThrow(`the application listens on 0.0.0.0:${port}`)
    await expect(listening).rejects.toMatchObject({ code: 'ERR_CONFIG' })
    expect(events).toEqual([])
    expect([await isListening(port), await isListening(respPort)]).toEqual([false, false])
  })

  test('reports an unsafe configuration once to the callback of listen()', async () => {
    const app = await embed()
    const errors: (Error | null)[] = []
    await new Promise<void>((resolve) => {
      app.listen(ANY_ADDRESS, (error) => {
        errors.push(error)
        resolve()
      })
    })
    await app.close()
    expect(errors).toMatchObject([{ code: 'ERR_CONFIG' }])
  })

  test('rejects a second listen() on a public interface too', async () => {
    const app = await embed()
    await expect(app.listen(ANY_ADDRESS)).rejects.toThrow(/without ws-allowed-origins/)
    await expect(app.listen(ANY_ADDRESS)).rejects.toThrow(/without ws-allowed-origins/)
  })

  test('fails to register if the application already listens on a public interface', async () => {
    const server = createServer().listen(ANY_ADDRESS)
    onTestFinished(() => void server.close())
    await once(server, 'listening')
    const port = await freePort()
    const app = fastify({ serverFactory: (handler) => server.on('request', handler) })
    await expect(embed({ port: String(port) }, app)).rejects.toThrow(/without ws-allowed-origins/)
    expect(await isListening(port)).toBe(false)
  })

  test('serves a public interface, with the public limits, if the configuration is safe', async () => {
    const port = await freePort()
    const user = [['default', 'on', '>secret', '+@all']]
    const app = await embed({ ...PUBLIC, port: String(port), user })
    await app.listen(ANY_ADDRESS)
    expect(await request(app, 'GET', '/ws')).toMatch(/^426 /)
    const client = await connectRaw(port)
    onTestFinished(() => client.destroy())
    await ask(client, 'AUTH', 'secret')
    expect(await ask(client, 'CONFIG', 'GET', 'ws-publish-rate')).toEqual(['ws-publish-rate', '50'])
  })

  test('fails to register with an error that does not depend on the address', async () => {
    await expect(embed({ 'ws-token-cookie': 'token' })).rejects.toThrow(/ws-token-cookie requires/)
  })
})

describe('An embedded server with http-bind', () => {
  test('on loopback needs no public configuration', async () => {
    const app = await embed({ 'http-bind': '127.0.0.1' })
    expect(await request(app, 'GET', '/ws')).toMatch(/^426 /)
  })

  test('on a public interface fails to register with an unsafe configuration', async () => {
    await expect(embed({ 'http-bind': '0.0.0.0' })).rejects.toThrow(/without ws-allowed-origins/)
  })
})

describe('http-tls in an embedded server', () => {
  test('is rejected if the application serves plain HTTP', async () => {
    await expect(embed({ ...PUBLIC, 'http-tls': 'yes' })).rejects.toThrow(
      /^http-tls: the application owns the listener\. Set Fastify's https option/,
    )
  })

  const TLS = { 'http-tls': 'yes', 'tls-cert-file': 'cert.pem', 'tls-key-file': 'key.pem' }
  const httpsApp = (): FastifyInstance => fastify({ https: {} })

  test('is accepted if the application serves HTTPS', async () => {
    const app = await embed(TLS, httpsApp())
    await app.listen({ port: 0, host: '127.0.0.1' })
    expect(await app.respcast.publish('news', 'hello')).toBe(0)
  })

  test('is rejected with client certificates, which only the application can require', async () => {
    await expect(embed({ ...TLS, 'http-tls-auth-clients': 'yes' }, httpsApp())).rejects.toThrow(
      /^http-tls-auth-clients: /,
    )
  })
})

describe("An application's own routes", () => {
  const ROUTES = [
    ['GET', '/events', '/events'],
    ['POST', '/publish', '/publish'],
    ['POST', '/publish/:topic', '/publish/news'],
    ['POST', '/publish/news', '/publish/news'],
    ['GET', '/publish/status', '/publish/status'],
  ] as const

  test.each(ROUTES)(
    '%s %s is served if it is added after the plugin',
    async (method, url, path) => {
      const app = await embed()
      app.route({ method, url, handler: (incoming) => `own ${incoming.url}` })
      expect(await request(app, method, path)).toBe(`200 own ${path}`)
    },
  )

  test.each(ROUTES)(
    '%s %s is served if it is added before the plugin',
    async (method, url, path) => {
      const app = fastify()
      app.route({ method, url, handler: (incoming) => `own ${incoming.url}` })
      expect(await request(await embed({}, app), method, path)).toBe(`200 own ${path}`)
    },
  )

  test.each([
    ['/history', '/history'],
    ['/history/:id', '/history/7'],
  ])('GET %s is served with and without a history rule', async (url, path) => {
    for (const directives of [{}, { history: 'room:*' }] as Directives[]) {
      const before = fastify().get(url, () => 'own')
      expect(await request(await embed(directives, before), 'GET', path)).toBe('200 own')
      const after = (await embed(directives)).get(url, () => 'own')
      expect(await request(after, 'GET', path)).toBe('200 own')
    }
  })

  test('share /history with the built-in route only if there is a rule', async () => {
    expect(await request(await embed(), 'GET', '/history/room:7')).toMatch(/^404 /)
    const app = await embed({ history: 'room:*' })
    expect(await request(app, 'GET', '/history/room:7')).toMatch(/^401 /)
  })

  test('leave the other built-in routes in place', async () => {
    const app = await embed()
    app.get('/events', () => 'own')
    expect(await request(app, 'POST', '/publish/a/b')).toMatch(/^401 /)
  })

  test('with a wildcard do not hide the built-in routes', async () => {
    const app = await embed()
    app.all('/*', () => 'own')
    expect(await request(app, 'GET', '/events?channel=news')).toMatch(/^401 /)
    expect(await request(app, 'POST', '/publish/a/b')).toMatch(/^401 /)
    expect(await request(app, 'POST', '/publish/news')).toMatch(/^401 /)
  })

  test('conflict with a path that the configuration sets', async () => {
    const app = await embed({ 'http-events-path': '/events' })
    expect(() => app.get('/events', () => 'own')).toThrow(/already declared/)
  })

  test('can decorate requests with a publisher', async () => {
    const app = fastify().decorateRequest('publisher', undefined)
    expect(await request(await embed({}, app), 'POST', '/publish/news')).toMatch(/^401 /)
  })
})

describe("The plugin's options", () => {
  const ISSUER = { 'jwt-issuer': 'i', 'jwt-audience': 'a', 'jwt-secret': SECRET }

  async function register(options: EmbedOptions, app = fastify()): Promise<FastifyInstance> {
    onTestFinished(() => app.close())
    const directives = { port: 0, dir: folderWith(), ...options.directives }
    await app.register(respcast, { ...options, directives })
    await app.ready()
    return app
  }

  test('take every secret, and CONFIG GET does not reveal it', async () => {
    const port = await freePort()
    const secrets = DIRECTIVES.filter(({ secret }) => secret).map(({ name }) => name)
    const directives = {
      ...ISSUER,
      ...Object.fromEntries(secrets.map((name) => [name, `${SECRET}-${name}`])),
      'publish-hook-secret': `whsec_${'A'.repeat(32)}`,
      'jwt-previous-secret-until': 4_000_000_000,
      issuer: ['shop issuer s', 'shop audience a', `shop secret ${SECRET}`],
      upstream: `redis://127.0.0.1:${await freePort()}`,
      'upstream-control': false,
      port,
    }
    await register({ directives })
    const client = await connectRaw(port)
    onTestFinished(() => client.destroy())
    for (const name of secrets) {
      expect(await ask(client, 'CONFIG', 'GET', name)).toEqual([name, '(redacted)'])
    }
  })

  test.each<[EmbedOptions, string]>([
    [{ directives: { timeout: 'soon' } }, "option directives['timeout']: timeout soon: "],
    [
      { directives: { 'jwt-secret': undefined } },
      "option directives['jwt-secret']: the value is undefined",
    ],
    [{ directives: { 'ws-token-cookie': 'token' } }, "option directives['ws-token-cookie']: "],
    [{ file: '/nowhere.conf' }, 'option file: /nowhere.conf: cannot read the file'],
    [
      { directives: { 'ws-path': '/live', 'http-events-path': '/live' } },
      "option directives['ws-path']: ws-path /live: collides with http-events-path /live (option directives['http-events-path'])",
    ],
    [{ directives: { 'http-events-path': '/ws' } }, 'collides with ws-path /ws (default)'],
  ])('%j are rejected by name', async (options, message) => {
    await expect(register(options)).rejects.toThrow(message)
  })

  test('are named if the RESP port is taken', async () => {
    const port = await freePort()
    await register({ directives: { port } })
    await expect(register({ directives: { port } })).rejects.toThrow(
      "Choose another port with the option directives['port']",
    )
  })

  test("may give a route another's default path, which disables that route with one warning", async () => {
    const { log, lines } = recordedLog()
    const app = await register({ log, directives: { ...ISSUER, 'ws-path': '/events' } })
    expect(await request(app, 'GET', '/events')).toMatch(/^426 /)
    expect(lines.filter(({ msg }) => msg.includes('route'))).toMatchObject([
      {
        directive: 'ws-path',
        msg: expect.stringMatching(/collides with http-events-path .* is disabled/),
      },
    ])
  })

  test.each<EmbedOptions>([
    { routes: ['events'], directives: { 'http-events-path': '/ws' } },
    { directives: { 'ws-path': '/metrics', 'http-events-path': '/openapi.json' } },
  ])('%j collide with nothing that the plugin mounts', async (options) => {
    await expect(register(options)).resolves.toBeDefined()
  })

  test("are warned about in the application's log if there is no other", async () => {
    const { log, lines } = recordedLog()
    const app = fastify({ loggerInstance: log }) as unknown as FastifyInstance
    await register({ directives: { presence: 'yes' } }, app)
    expect(lines).toMatchObject([{ level: 'warn', directive: 'presence' }])
  })
})

test.each([
  ['no', 'the database is down'],
  ['yes', '(hidden)'],
])(
  "a hook's error goes to the application's logger, with hide-user-data-from-log %s",
  async (hides, cause) => {
    const { log, lines } = recordedLog()
    const port = await freePort()
    const app = await embed(
      { port: `${port}`, 'hide-user-data-from-log': hides },
      fastify({ loggerInstance: log }),
    )
    const client = await connectRaw(port)
    onTestFinished(() => client.destroy())
    const nowSeconds = Math.floor(Date.now() / 1000)
    const token = tokenFor(
      { channels: ['*'] },
      { iss: 'i', aud: 'a', iat: nowSeconds, exp: nowSeconds + 600 },
    )
    await client.assertReply(['AUTH', 'jwt', token], '+OK\r\n')
    // It waits until the application is ready, and so has its hooks.
    client.command('PUBLISH', 'a', 'x')
    app.respcast.onPublish('*', () => {
      throw new Error('the database is down')
    })
    await app.ready()
    expect(await client.takeLine()).toBe('-TRYAGAIN not published')
    expect(lines.at(-1)).toMatchObject({
      hook: '*',
      cause,
      at: expect.stringContaining('fastify-plugin.test.ts') as unknown,
    })
  },
)

test('app.respcast rejects a lone surrogate, and warns in case the promise is ignored', async () => {
  const warn = vi.spyOn(process, 'emitWarning').mockReturnValue()
  onTestFinished(() => warn.mockRestore())
  const app = await embed({ history: '*' })
  await app.listen({ port: 0, host: '127.0.0.1' })
  const handle = app.respcast
  for (const send of ['publish', 'spublish'] as const) {
    // An unhandled rejection would fail the run.
    void handle[send]('a', '\ud83d')
    await expect(handle[send]('\ud83d', 'a')).rejects.toThrow('channel contains a lone surrogate')
    await expect(handle[send]('a', '\ude00')).rejects.toThrow('payload contains a lone surrogate')
    expect(await handle[send]('😀', '😀')).toBe(0)
  }
  await expect(handle.position('\ud83d')).rejects.toThrow('channel contains a lone surrogate')
  const warning = { type: 'RespcastWarning', detail: expect.stringContaining('lone surrogate') }
  expect(warn.mock.calls.map(([, options]) => options)).toEqual(
    Array.from({ length: 6 }, () => warning),
  )
})

test('options and directives may be inherited', async () => {
  const app = fastify()
  onTestFinished(() => app.close())
  const port = await freePort()
  const directives = inherited({ port, requirepass: 'secret', unrelated: 1 })
  await app.register(
    respcast,
    inherited({ directives: Object.assign(directives, { dir: folderWith() }) }),
  )
  const client = await connectRaw(port)
  onTestFinished(() => client.destroy())
  client.command('PING')
  expect(await client.takeLine()).toMatch(/^-NOAUTH/)
})

test('a mistaken pattern of publish-hook or onPublish is reported', async () => {
  const { log, lines } = recordedLog()
  const app = await embed(
    { 'publish-hook': 'chat: http://127.0.0.1:1/' },
    fastify({ loggerInstance: log }),
  )
  for (const pattern of ['room:', 'room:*']) app.respcast.onPublish(pattern, () => undefined)
  expect(() => app.respcast.onPublish('room:7', () => undefined)).toThrow('never applies')
  expect(lines.map(({ msg }) => msg)).toEqual([
    expect.stringMatching(/^'publish-hook chat: .* does not look like a glob/),
    expect.stringContaining("onPublish('room:') does not look like a glob"),
  ])
})
