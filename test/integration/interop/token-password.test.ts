import { createClient } from '@redis/client'
import { Redis } from 'ioredis'
import { Redis as Redis5 } from 'ioredis-5'
import { Redis as Valkey } from 'iovalkey'
import { createClient as createClient5 } from 'node-redis-5'
import { describe, expect, test } from 'vitest'
import { opener } from '../../support/wire/opened.ts'

const open = opener()

const ioredis = (Client) => async (port, password, asUrl) => {
  // The ready check only warns that a token may not run INFO.
  const options = { lazyConnect: true, enableReadyCheck: false }
  const client = asUrl
    ? new Client(`redis://:${password}@127.0.0.1:${port}`, options)
    : new Client({ ...options, host: '127.0.0.1', port, password })
  open.onEnd(() => client.disconnect())
  await client.connect()
  return {
    publish: (channel, message) => client.publish(channel, message),
    subscribe: (channel, listener) =>
      client.on('message', (_channel, message) => listener(message)).subscribe(channel),
  }
}

const nodeRedis = (create, options) => async (port, password, asUrl) => {
  const client = asUrl
    ? create({ ...options, url: `redis://:${password}@127.0.0.1:${port}` })
    : create({ ...options, socket: { host: '127.0.0.1', port }, password })
  open.onEnd(() => client.destroy())
  return client.connect()
}

describe.each([
  ['ioredis 6', ioredis(Redis)],
  ['ioredis 5', ioredis(Redis5)],
  ['iovalkey', ioredis(Valkey)],
  ['node-redis 6', nodeRedis(createClient)],
  ['node-redis 5', nodeRedis(createClient5)],
  ['node-redis 5 in RESP3', nodeRedis(createClient5, { RESP: 3 })],
])('%s with a token as its password', (_name, connect) => {
  test.each([
    ['has a password', { requirepass: 'sesame' }],
    ['has none', {}],
  ])("gets the token's permissions if the default user %s", async (_how, directives) => {
    const server = await open.server({ directives })
    const token = await server.mint('42', { channels: ['news'] })
    const subscriber = await connect(server.port, token, false)
    const publisher = await connect(server.port, token, true)
    const heard = Promise.withResolvers()
    await subscriber.subscribe('news', heard.resolve)
    expect(await publisher.publish('news', 'hello')).toBe(1)
    expect(await heard.promise).toBe('hello')
    await expect(publisher.publish('other', 'hello')).rejects.toThrow(/^NOPERM/)
  })
})
