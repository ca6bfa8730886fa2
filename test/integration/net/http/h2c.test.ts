import { expect, test } from 'vitest'
import { openEvents } from '../../../support/wire/event-source.ts'
import {
  BEARER,
  embedIn,
  hostApplication,
  serve,
} from '../../../support/application/host-application.ts'
import { HttpClient } from '../../../support/wire/http-client.ts'
import { opener } from '../../../support/wire/opened.ts'

const open = opener()

const OFFER = {
  connection: 'Upgrade, HTTP2-Settings',
  upgrade: 'h2c',
  'http2-settings': 'AAMAAABkAAQCAAAAAAIAAAAA',
}

function clientOf(port: number): HttpClient {
  const http = new HttpClient(port, { ...OFFER, ...BEARER })
  open.onEnd(() => http.close())
  return http
}

test('Requests that offer h2c keep their bodies and their connection', async () => {
  const server = await open.server({ directives: { history: 'a' } })
  const events = await openEvents(server.httpPort, '/events?channel=a', { ...OFFER, ...BEARER })
  open.onEnd(() => events.destroy())
  const http = clientOf(server.httpPort)
  const long = 'x'.repeat(65_536)
  const answers = [
    await http.post('/publish/a', long),
    await http.send('/publish/a', { method: 'POST', body: 'chunked', chunked: true }),
    await http.post('/publish', '{"channel":"a","payload":"batch"}', { expect: '100-continue' }),
    await http.send('/publish/a', { method: 'OPTIONS' }),
    await http.send('/history/a'),
    await http.send('/openapi.json'),
    await http.send('/nowhere'),
    await http.send('/ws'),
  ]
  expect(answers.map(({ status }) => status)).toEqual([200, 200, 200, 204, 200, 200, 404, 426])
  expect(new Set(answers.map(({ localPort }) => localPort)).size).toBe(1)
  expect((await events.take(5)).slice(2)).toMatchObject(
    [long, 'chunked', 'batch'].map((payload) => ({ data: { payload } })),
  )
})

test('The admin listener serves requests that offer h2c on one connection', async () => {
  const http = clientOf((await open.server()).adminPort)
  const { localPort } = await http.send('/livez')
  for (const path of ['/livez', '/readyz', '/metrics']) {
    expect(await http.send(path)).toMatchObject({ status: 200, localPort })
  }
})

test("The plugin's routes serve requests that offer h2c", async () => {
  const app = hostApplication()
  await embedIn(app)
  const { port, http } = await serve(app)
  const events = await openEvents(port, '/events?channel=a', { ...OFFER, ...BEARER })
  open.onEnd(() => events.destroy())
  expect((await http.post('/publish/a', 'hello', OFFER)).json).toEqual({ receivers: 1 })
  expect((await events.take(3)).at(-1)?.data).toEqual({ channel: 'a', payload: 'hello' })
  const long = 'x'.repeat(65_536)
  await http.post('/publish/a', long, { ...OFFER, expect: '100-continue' })
  await http.send('/publish/a', { method: 'POST', headers: OFFER, body: 'chunks', chunked: true })
  expect(await events.take(2)).toMatchObject(
    [long, 'chunks'].map((payload) => ({ data: { payload } })),
  )
})
