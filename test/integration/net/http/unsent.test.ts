import { once } from 'node:events'
import { connect } from 'node:http2'
import { expect, onTestFinished, test } from 'vitest'
import {
  BEARER,
  embedIn,
  hostApplication,
  serve,
  TOKEN,
} from '../../../support/application/host-application.ts'
import { eventually } from '../../../support/wire/opened.ts'
import { connectRaw } from '../../../support/wire/resp-client.ts'
import { watchResponses } from '../../../support/network/unsent-responses.ts'

const MB = 1_048_576

/** An application whose channel has 1 MB of history, which is 6 MB as JSON. */
async function application(directives: Record<string, string> = {}) {
  const app = hostApplication()
  await embedIn(app, { directives: { history: 'room:*', ...directives } })
  const served = await serve(app)
  for (let i = 0; i < 17; i++) await app.respcast.publish('room:1', '\x01'.repeat(61_000))
  return served
}

test('a response above the limit is whole, and the only one that its user leaves unread', async () => {
  const { port, http } = await application({ 'http-max-unsent-per-user': '2mb' })
  const { text, json } = await http.send('/history/room:1')
  expect((json as { messages: unknown[] }).messages).toHaveLength(17)
  const unsent = watchResponses()
  const request = `GET /history/room:1 HTTP/1.1\r\nHost: a\r\nAuthorization: Bearer ${TOKEN}\r\n\r\n`
  const peers = await Promise.all([1, 2, 3, 4].map(() => connectRaw(port)))
  for (const peer of peers) {
    onTestFinished(() => peer.destroy())
    peer.pause()
    peer.send(request.repeat(4))
  }
  await eventually('a full socket', () => unsent() > MB)
  for (let i = 0; i < 50; i++) await http.post('/publish/barrier', '')
  expect(unsent()).toBeLessThan(text.length + MB)
})

test('the plugin bounds the responses that one token does not read, and sends all when it does', async () => {
  const { port, http } = await application({ 'http-max-unsent-per-user': '2mb' })
  const unsent = watchResponses()
  const request = `GET /history/room:1?count=2 HTTP/1.1\r\nHost: a\r\nAuthorization: Bearer ${TOKEN}\r\n\r\n`
  const peers = await Promise.all([1, 2, 3, 4].map(() => connectRaw(port)))
  for (const peer of peers) {
    onTestFinished(() => peer.destroy())
    peer.pause()
    // More than the server's own listener takes.
    peer.send(request.repeat(10))
  }
  await eventually('full sockets', () => unsent() > MB)
  for (let i = 0; i < 50; i++) await http.post('/publish/barrier', '')
  expect(unsent()).toBeLessThan(3 * MB)
  for (const peer of peers) peer.resume()
  for (const peer of peers) {
    let text = ''
    await eventually(
      'all responses',
      () => (text += peer.takeAll()).split('HTTP/1.1 200').length > 10,
    )
  }
})

test.each(['inject', 'HTTP/2'])('a response over %s gives its room back', async (how) => {
  const app = hostApplication(how === 'HTTP/2' ? ({ http2: true } as object) : {})
  await embedIn(app, { directives: { history: 'room:*', 'http-max-unsent-per-user': '1' } })
  const address = await app.listen({ port: 0, host: '127.0.0.1' })
  const status = async (url: string): Promise<unknown> => {
    if (how === 'inject') return (await app.inject({ url, headers: BEARER })).statusCode
    const session = connect(address)
    const [headers] = await once(session.request({ ':path': url, ...BEARER }).resume(), 'response')
    session.close()
    return headers[':status']
  }
  const urls = ['/history/room:1', '/history/other', '/history', '/history/room:1']
  expect(await Promise.all(urls.map(status))).toEqual([200, 404, 200, 200])
})
