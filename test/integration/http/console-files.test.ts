import { afterAll, beforeAll, expect, test } from 'vitest'
import { startServer, type TestGateway } from '../../support/server.ts'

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
