import { once } from 'node:events'
import { get as httpGet } from 'node:http'
import { afterAll, beforeAll, expect, test } from 'vitest'
import { startServer, type TestGateway } from '../../../support/server.ts'

let server: TestGateway

beforeAll(async () => {
  server = await startServer()
})

afterAll(() => server.stop())

function get(path: string, encoding: string): Promise<Response> {
  return fetch(`http://127.0.0.1:${server.adminPort}/${path}`, {
    headers: { 'accept-encoding': encoding },
  })
}

test.each(['br', 'gzip'])(
  'assets of the console come in %s and are cached for good, the page is not',
  async (encoding) => {
    const page = await get('', encoding)
    expect(page.headers.get('cache-control')).toBe('no-cache')
    const [script = 'none'] = /assets\/[\w-]+-[\w-]{8}\.js/.exec(await page.text()) ?? []
    const [packed, plain] = await Promise.all([get(script, encoding), get(script, 'identity')])
    expect(Object.fromEntries(packed.headers)).toMatchObject({
      'content-encoding': encoding,
      'cache-control': 'public, max-age=31536000, immutable',
      vary: 'accept-encoding',
    })
    expect(plain.headers.get('content-encoding')).toBeNull()
    expect(await packed.text()).toBe(await plain.text())
  },
)

test('a missing asset is not cached', async () => {
  const { status, headers } = await get('assets/gone-12345678.js', 'br')
  expect([status, headers.get('cache-control')]).toEqual([404, null])
})

test.each([
  '/client/../server/main.js',
  '/client/..%2fserver%2fmain.js',
  '/client/%2e%2e/server/main.js',
  '/client/..%5cserver%5cmain.js',
  '/client/client.js%00',
  '/client/client.js/x',
  '/client/client.js.',
  '/client//client.js',
  '/client/types',
  `/client/${'x'.repeat(300)}`,
])('%s is not found', async (path) => {
  const request = httpGet({ host: '127.0.0.1', port: server.httpPort, path })
  const [response] = await once(request, 'response')
  expect(response.resume().statusCode).toBe(404)
})

test('the client library can be revalidated, and has the type of a script', async () => {
  const url = `${server.url}/client/client.js`
  const { headers } = await fetch(url, { method: 'HEAD' })
  expect(headers.get('content-type')).toMatch(/javascript; charset=utf-8$/)
  const again = { 'if-none-match': headers.get('etag'), 'cache-control': 'max-age=0' }
  expect((await fetch(url, { headers: again })).status).toBe(304)
})
