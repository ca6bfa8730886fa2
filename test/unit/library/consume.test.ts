import { expect, test } from 'vitest'
import { createBackend } from '../../../server/library/index.ts'

test('consume never moves back to a lagging position, and asks a server without pages for less after an oversized reply', async () => {
  const message = { channel: 'a', position: '1-6' }
  const unknown = {
    code: 'BADREQUEST',
    message: 'limit is not an argument',
    retry: false,
    argument: 'limit',
  }
  const replies = [
    Response.json({ error: unknown }, { status: 400 }),
    Response.json({ messages: [], channels: { a: '1-3' } }),
    Response.json({ error: { code: 'ERR', message: 'too large', retry: false } }, { status: 400 }),
    Response.json({ messages: [message], channels: { a: '1-6' } }),
  ]
  const requests: unknown[] = []
  const { consume } = createBackend({
    url: 'http://127.0.0.1',
    password: 'p',
    timeoutMs: 600_000,
    fetch: async (_, { body }) => replies[requests.push(JSON.parse(body as string)) - 1],
  })
  expect((await consume('a', { from: '1-5' }).next()).value).toEqual(message)
  const sizes = [{ count: 1_000, limit: 1_000 }, { count: 100 }, { count: 100 }, { count: 25 }]
  expect(requests).toEqual(
    sizes.map((size) => ({ channels: { a: '1-5' }, waitMs: 20_000, ...size })),
  )
})

test.each([
  [{}, '$'],
  [{ from: null }, '0'],
  [{ from: {} }, '0'],
  [{ from: { a: null } }, '0'],
  [{ from: undefined }, '0'],
])('consume with %o starts at %s', async (options, start) => {
  const fetch = async (_, { body }) =>
    Response.json({
      messages: [{ channel: 'a', position: '1-1', payload: JSON.parse(body).channels.a }],
      channels: {},
    })
  const { consume } = createBackend({ url: 'http://127.0.0.1', password: 'p', fetch })
  expect((await consume('a', options).next()).value.payload).toBe(start)
})
