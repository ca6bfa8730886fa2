import { expect, expectTypeOf, test } from 'vitest'
import { createBackend, type Backend, type KeptMessage } from '../../../server/backend/index.ts'
import { connectionOf } from '../../../server/backend/settings.ts'
import type { StreamTarget } from '../../../server/backend/stream/target.ts'

test('the environment is read at first use, and again after a failure', async () => {
  const env: Record<string, string> = {}
  const { position, token, hook } = createBackend({
    env,
    fetch: async () => Response.json({ position: '1-0' }),
  })
  hook(() => {})
  await expect(position('a')).rejects.toThrow('RESPCAST_URL')
  await expect(token('42')).rejects.toThrow('RESPCAST_JWT_SECRET')
  Object.assign(env, { RESPCAST_URL: 'http://127.0.0.1', RESPCAST_PASSWORD: 'p' })
  expect(await position('a')).toBe('1-0')
})

test.each([
  ['http://a/\r', ['http://a']],
  ['wss://a/push/ws\r\n', ['https://a/push']],
  ['http://a/ws, http://b:81/\n', ['http://a/ws', 'http://b:81']],
])('RESPCAST_URL may be %j', (RESPCAST_URL, urls) => {
  expect(connectionOf({ env: { RESPCAST_URL, RESPCAST_PASSWORD: 'p\r' } })).toMatchObject({
    urls,
    authorization: `Basic ${btoa('backend:p')}`,
  })
})

test.each([
  { url: 'redis://:hunter2@a' },
  { url: 'http://backend:hunter2@a' },
  { url: 'a:8080' },
  { url: [] },
  { username: 'a:hunter2' },
  { env: { RESPCAST_PASSWORD: '"hunter2"' } },
  { env: { RESPCAST_PASSWORD: 'hunter2 ' } },
])('%j is rejected without being repeated', (options) => {
  expect(() =>
    connectionOf({ url: 'http://a', env: { RESPCAST_PASSWORD: 'p' }, ...options }),
  ).toThrow(
    expect.objectContaining({ code: 'CONFIG', message: expect.not.stringContaining('hunter2') }),
  )
})

test('wrong options fail to compile, and throw', () => {
  // @ts-expect-error
  expect(() => createBackend({ timeout: 1 })).toThrow('timeout is not an option')
  // @ts-expect-error
  expect(() => createBackend({ jwt: { iss: 'a' } })).toThrow('jwt.iss is not an option')
  // @ts-expect-error
  expect(() => createBackend({ timeoutMs: '1' })).toThrow('timeoutMs must be')
  // @ts-expect-error
  expect(() => createBackend().consume('a', { form: '0' })).toThrow('form is not an option')
  // @ts-expect-error
  expect(() => createBackend().hook(() => {}, { limit: 1 })).toThrow('limit is not an option')
  expectTypeOf<Backend>().toExtend<StreamTarget>()
  expectTypeOf<ReturnType<Backend['consume']>>().toExtend<AsyncIterable<KeptMessage>>()
  expectTypeOf<Parameters<ReturnType<Backend['hook']>>>().toEqualTypeOf<[Request]>()
})
