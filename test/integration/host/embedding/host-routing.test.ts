import { once } from 'node:events'
import { PassThrough } from 'node:stream'
import fastifyWebsocket from '@fastify/websocket'
import { describe, expect, test } from 'vitest'
import type { EmbedOptions } from '../../../../server/index.ts'
import {
  BEARER,
  embedIn,
  hostApplication,
  serve,
} from '../../../support/application/host-application.ts'
import { opener } from '../../../support/wire/opened.ts'
import { push } from '../../../support/wire/resp-client.ts'

const open = opener()

const ONE = { receivers: 1 }

/** Checks all three routes below a base path. */
async function expectServed(app: Parameters<typeof serve>[0], base: string): Promise<void> {
  const { http, subscriber } = await serve(app)
  expect((await http.post(`${base}/publish/news`, 'early')).json).toEqual({ receivers: 0 })
  const browser = await subscriber(`${base}/ws`, 'news')
  expect((await http.post(`${base}/publish/news`, 'hello')).json).toEqual(ONE)
  await browser.takeExactly(push(3, 'message', 'news', 'hello'))
  const list = await http.post(`${base}/publish`, '{"channel":"news","payload":"x"}')
  expect(list.json).toEqual({ results: [ONE] })
  expect((await http.send(`${base}/events`)).json).toMatchObject({ error: { code: 'BADREQUEST' } })
}

describe('The routes of the plugin', () => {
  test.each([
    ['/rt', '/rt'],
    ['/rt/', '/rt'],
    ['/:tenant/live', '/a-long-name/live'],
  ])('are served in a scope with the prefix %s', async (prefix, base) => {
    const app = hostApplication()
    await app.register((scope) => embedIn(scope), { prefix })
    await expectServed(app, base)
  })

  test('follow the prefix option, which leaves app.respcast on the application', async () => {
    const app = hostApplication()
    await embedIn(app, { prefix: '/rt' })
    await expectServed(app, '/rt')
    expect((await app.inject({ method: 'POST', url: '/publish/news' })).statusCode).toBe(404)
    expect(await app.respcast.publish('news', 'hello')).toBe(1)
  })

  test('follow rewriteUrl', async () => {
    const app = hostApplication({ rewriteUrl: ({ url = '' }) => url.replace(/^\/api\/v1/, '') })
    await embedIn(app)
    await expectServed(app, '/api/v1')
  })

  test('take the channels of a stream from the rewritten URL', async () => {
    const app = hostApplication({ rewriteUrl: () => '/events?channel=news' })
    await embedIn(app)
    const { port } = await serve(app)
    const stream = await fetch(`http://127.0.0.1:${port}/news`, { headers: BEARER })
    expect([stream.status, await app.respcast.publish('news', 'x')]).toEqual([200, 1])
    await stream.body?.cancel()
  })

  test('can be mounted twice, as separate servers', async () => {
    const app = hostApplication()
    for (const prefix of ['/a', '/b']) await app.register((scope) => embedIn(scope), { prefix })
    const { http, subscriber } = await serve(app)
    await subscriber('/a/ws', 'news')
    expect((await http.post('/b/publish/news', 'x')).json).toEqual({ receivers: 0 })
    await subscriber('/b/ws', 'news')
    expect((await http.post('/b/publish/news', 'x')).json).toEqual(ONE)
  })

  test.each(['a/b//c/', '100%25', 'a%2Fb%3F', 'x'.repeat(200)])(
    'publish to the channel %s',
    async (encoded) => {
      const app = hostApplication()
      await embedIn(app, { prefix: '/rt' })
      const { http, subscriber } = await serve(app)
      await subscriber('/rt/ws', decodeURIComponent(encoded))
      expect((await http.post(`/rt/publish/${encoded}?a=/b`, 'x')).json).toEqual(ONE)
    },
  )

  test.each<[EmbedOptions['routes'], number[]]>([
    [undefined, [426, 400, 200]],
    [['websocket'], [426, 404, 404]],
    [
      ['events', 'publish'],
      [404, 400, 200],
    ],
    [[], [404, 404, 404]],
  ])('are chosen by routes: %j', async (routes, statuses) => {
    const app = hostApplication()
    await embedIn(app, routes && { routes })
    const { http } = await serve(app)
    const answers = [http.send('/ws'), http.send('/events'), http.post('/publish/a', 'x')]
    expect((await Promise.all(answers)).map(({ status }) => status)).toEqual(statuses)
  })

  test.each(['["ws"]', '"events"'])('cannot be chosen by routes: %s', async (json) => {
    const options = JSON.parse(`{"routes":${json}}`) as EmbedOptions
    await expect(embedIn(hostApplication(), options)).rejects.toThrow(
      `routes: expected an array of "websocket", "events", "publish", "history", "presence", "api", got ${json}`,
    )
  })
})

describe("The application's hooks", () => {
  test('see the real URL, over a socket as under inject', async () => {
    const app = hostApplication()
    app.addHook('onRequest', async (request, reply) => {
      if (request.url === '/publish/admin') await reply.code(403).send()
    })
    await embedIn(app)
    const { http } = await serve(app)
    const injected = await app.inject({ method: 'POST', url: '/publish/admin', headers: BEARER })
    expect([injected.statusCode, (await http.post('/publish/admin', 'x')).status]).toEqual([
      403, 403,
    ])
    expect((await http.post('/publish/news', 'x')).status).toBe(200)
  })

  test.each([false, true])(
    'can reject an upgrade from a hook that onRoute appends (@fastify/websocket: %s)',
    async (hasPlugin) => {
      const app = hostApplication()
      if (hasPlugin) await app.register(fastifyWebsocket)
      app.addHook('onRoute', (route) => {
        route.preHandler = [route.preHandler ?? [], () => Promise.reject(new Error('no'))].flat()
      })
      app.setErrorHandler((_error, _request, reply) => reply.code(418).send())
      await embedIn(app)
      const { port, http } = await serve(app)
      expect((await open.upgrade(port, { path: '/ws' })).status).toBe(418)
      expect((await http.post('/publish/a', 'x', { 'content-type': 'text' })).status).toBe(418)
    },
  )

  test.each([
    ['GET', '/events?channel=a'],
    ['POST', '/publish/a'],
  ])('can outlast the connection of %s %s without leaking a client', async (method, path) => {
    const app = hostApplication()
    let left = 0
    app.addHook('onRequest', async ({ headers, socket }) => {
      if (headers['x-leave'] === undefined) return
      await once(socket.destroy(), 'close')
      left++
    })
    await embedIn(app, { directives: { maxclients: '1' } })
    const { http, subscriber } = await serve(app)
    await expect(http.send(path, { method, headers: { 'x-leave': '1' } })).rejects.toThrow(
      'hang up',
    )
    await expect.poll(() => left).toBe(1)
    await (await subscriber('/ws', 'b')).assertPong()
  })

  test('can replace the body stream, and see the real content type', async () => {
    const app = hostApplication()
    const types: unknown[] = []
    app.addHook('preParsing', async (_request, _reply, body) => body.pipe(new PassThrough()))
    app.addHook('preHandler', async ({ headers }) => void types.push(headers['content-type']))
    await embedIn(app)
    const { http, subscriber } = await serve(app)
    const browser = await subscriber('/ws', 'a')
    expect((await http.post('/publish/a', 'hello', { 'content-type': 'text' })).json).toEqual(ONE)
    await browser.takeExactly(push(3, 'message', 'a', 'hello'))
    expect(types).toEqual([undefined, 'text'])
  })
})

describe('The application keeps', () => {
  test.each(['/publish/drafts', '/publish/:id', '/events'])('its own GET %s', async (url) => {
    const app = hostApplication()
    await embedIn(app)
    app.get(url, (request) => `own ${request.url}`)
    const { http } = await serve(app)
    const path = url.replace(':id', '7')
    expect((await http.send(path)).text).toBe(`own ${path}`)
    expect((await http.post('/publish/drafts', 'x')).json).toEqual({ receivers: 0 })
  })

  test('its own routes below the prefix of the plugin', async () => {
    const app = hostApplication()
    await embedIn(app, { prefix: '/rt' })
    app.get('/rt/events', () => 'own')
    app.post('/rt/publish/*', () => 'own')
    const { http } = await serve(app)
    expect((await http.send('/rt/events')).text).toBe('own')
    expect((await http.send('/rt/publish/a', { method: 'POST' })).text).toBe('own')
  })

  test('its content type parsers, which do not apply to payloads', async () => {
    const app = hostApplication()
    app.addContentTypeParser('text/csv', (_request, _body, done) => done(null, ['parsed']))
    await embedIn(app)
    app.post('/import', ({ body }) => body)
    const { http, subscriber } = await serve(app)
    const browser = await subscriber('/ws', 'a')
    const csv = { 'content-type': 'text/csv' }
    expect((await http.post('/import', 'a,b', csv)).json).toEqual(['parsed'])
    expect((await http.post('/import', '', { 'content-type': 'a/b' })).status).toBe(415)
    await http.post('/publish/a', 'a,b', csv)
    await browser.takeExactly(push(3, 'message', 'a', 'a,b'))
  })
})

describe('Under inject', () => {
  test('a request that publishes leaves no client behind', async () => {
    const app = hostApplication()
    await embedIn(app, { directives: { maxclients: '4' } })
    for (let sent = 0; sent < 10; sent++) {
      const answer = await app.inject({ method: 'POST', url: '/publish/a', headers: BEARER })
      expect(answer.json()).toEqual({ receivers: 0 })
    }
  })

  test('an event stream is rejected with the reason', async () => {
    const app = hostApplication()
    await embedIn(app)
    const answer = await app.inject({ url: '/events?channel=a', headers: BEARER })
    expect(answer.json()).toEqual({
      error: { code: 'BADREQUEST', message: 'an event stream requires a real connection' },
    })
  })
})
