import { once } from 'node:events'
import { connect, constants } from 'node:http2'
import { text } from 'node:stream/consumers'
import { describe, expect, onTestFinished, test } from 'vitest'
import { BEARER, embedIn, hostApplication } from '../../../support/application/host-application.ts'

test.each([
  ['/history/other', 404],
  ['/events', 400],
  ['/ws', 426],
])('over HTTP/2, %s is rejected with %i and no HTTP/1 header', async (path, status) => {
  const app = hostApplication({ http2: true } as object)
  // Node.js drops `connection` and warns only once per process, so look at the reply itself.
  const names: string[] = []
  app.addHook('onSend', async (_request, reply) => {
    names.push(...Object.keys(reply.getHeaders()))
  })
  await embedIn(app, { directives: { history: 'room:*' } })
  const session = connect(await app.listen({ port: 0, host: '127.0.0.1' }))
  onTestFinished(() => session.destroy())
  const [headers] = await once(session.request({ ':path': path, ...BEARER }).resume(), 'response')
  expect(headers[':status']).toBe(status)
  expect(names).toContain('content-type')
  expect(names.filter((name) => ['connection', 'upgrade'].includes(name))).toEqual([])
})

describe('event streams over HTTP/2', () => {
  async function start(directives = {}) {
    const app = hostApplication({ http2: true } as object)
    app.get('/own', async () => 'own')
    await embedIn(app, { directives })
    const session = connect(await app.listen({ port: 0, host: '127.0.0.1' }))
    onTestFinished(() => session.destroy())
    const get = (path) => session.request({ ':path': path, ...BEARER })
    const events = async (channel) => {
      const stream = get(`/events?channel=${channel}`).on('error', () => {})
      const [headers] = await once(stream, 'response')
      expect(headers).toMatchObject({ ':status': 200, 'cache-control': 'no-store, no-transform' })
      return stream
    }
    const publish = (channel, payload) => app.respcast.publish(channel, payload)
    return { app, get, events, publish }
  }

  test('share a connection, and each ends without the others', async () => {
    const { app, get, events, publish } = await start()
    const [left, kept] = [await events('a'), await events('b')]
    left.close(constants.NGHTTP2_CANCEL)
    await expect.poll(() => publish('a', 'x')).toBe(0)
    // More than the flow-control window, and than a shared buffer.
    const payloads = Array.from({ length: 200 }, (_, at) => String(at).repeat(1000))
    for (const payload of payloads) expect(await publish('b', payload)).toBe(1)
    let body = ''
    kept.on('data', (chunk) => (body += chunk))
    await expect.poll(() => body.includes(`${payloads.at(-1)}"`)).toBe(true)
    await Promise.all([once(kept, 'close'), app.respcast.signOut('42')])
    expect(body).toMatch(/^retry: 3000\n\n.*event: close\ndata: {"code":4403,/s)
    const got = body.matchAll(/"payload":"(\d+)"/g).map(([, payload]) => payload)
    expect([...got]).toEqual(payloads)
    expect(await text(get('/own'))).toBe('own')
  })

  test('one that is not read ends at its output limit', async () => {
    const limit = 'pubsub 256kb 0 0'
    const { get, events, publish } = await start({ 'client-output-buffer-limit': limit })
    const stream = await events('a')
    await expect.poll(() => publish('a', 'x'.repeat(50_000)), { interval: 1 }).toBe(0)
    stream.resume()
    await expect.poll(() => stream.destroyed).toBe(true)
    expect(await text(get('/own'))).toBe('own')
  })

  test('end when the application closes', async () => {
    const { app, events } = await start()
    const stream = await events('a')
    const [body] = await Promise.all([text(stream), app.close()])
    expect(body).toContain('event: close')
  })
})
