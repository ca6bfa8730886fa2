import { expect, test } from 'vitest'
import { createBackend } from '../../../server/backend/index.ts'

test('consume never moves back to a lagging position', async () => {
  const message = { channel: 'a', position: '1-6' }
  const replies = [
    Response.json({ messages: [], channels: { a: '1-3' } }),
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
  const request = { channels: { a: '1-5' }, waitMs: 20_000, count: 1_000, limit: 1_000 }
  expect(requests).toEqual([request, request])
})

test('consume throws if the server rejects its page', async () => {
  const error = { code: 'BADREQUEST', message: 'limit is wrong', retry: false, argument: 'limit' }
  let requests = 0
  const fetch = async () => (requests++, Response.json({ error }, { status: 400 }))
  const { consume } = createBackend({ url: 'http://127.0.0.1', password: 'p', fetch })
  await expect(consume('a', { from: '1-5' }).next()).rejects.toMatchObject(error)
  expect(requests).toBe(1)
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
