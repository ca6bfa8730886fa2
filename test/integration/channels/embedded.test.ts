import { once } from 'node:events'
import { createServer } from 'node:http'
import express from 'express'
import { fastify } from 'fastify'
import { expect, onTestFinished, test, vi } from 'vitest'
import { WebSocket } from 'ws'
import { z } from 'zod'
import plugin, { attach } from '../../../server/index.ts'
import { defineChannels } from '../../../server/backend/index.ts'
import { publishStream } from '../../../web/ai/stream/index.ts'
import { listening } from '../../support/application/backend-library.ts'
import { grantsOf, startApplication } from '../../support/application/declared.ts'

const yes = () => true
const channels = defineChannels({
  'room:{id}': {
    schema: z.object({ text: z.string().trim() }),
    history: { count: 2 },
    presence: true,
    subscribe: yes,
    publish: yes,
  },
  'any:{id}': { history: true, publish: yes },
  later: { schema: z.number().refine(async (value) => value > 0), history: true },
})
const kept = async (respcast, name) =>
  (await respcast.history(name, { order: 'asc' })).messages.map(({ payload }) => payload)

test('publishes what the schema returns as JSON, in order, under the declared rules', async () => {
  const { respcast, warnings } = await startApplication(channels)
  for (const text of ['a', ' b ', 'c']) void respcast.publish('room:1', { text, secret: 1 })
  await respcast.publishBatch([
    { channel: 'any:1', payload: 'text' },
    { channel: 'later', payload: 1 },
  ])
  await respcast.publish('any:1', null, { id: 'x' })
  await respcast.raw.publish('any:1', 'raw')
  expect(await kept(respcast, 'room:1')).toEqual(['{"text":"b"}', '{"text":"c"}'])
  expect(await kept(respcast, 'any:1')).toEqual(['"text"', 'null', 'raw'])
  expect([await kept(respcast, 'later'), warnings]).toEqual([['1'], []])
})

test('rejects a wrong name or payload, and then publishes nothing of a batch', async () => {
  const { respcast } = await startApplication(channels)
  for (const [channel, payload, text] of [
    ['rom:1', {}, 'matches no declared channel (room:{id}'],
    ['room:1:2', {}, 'matches no declared channel'],
    ['room:1', { text: 1 }, "payload for 'room:{id}' is invalid: text"],
    ['later', 0, 'is invalid'],
    ['any:1', undefined, 'got Undefined'],
    ['any:1', Promise.resolve(1), 'got Promise'],
    ['any:1', 1n, 'must be a JSON value'],
  ]) {
    const error = { code: 'BADREQUEST', message: expect.stringContaining(text) }
    await expect(respcast.publish(channel, payload)).rejects.toMatchObject(error)
    const batch = [
      { channel: 'any:1', payload: 1 },
      { channel, payload },
    ]
    await expect(respcast.publishBatch(batch)).rejects.toMatchObject(error)
  }
  expect(await kept(respcast, 'any:1')).toEqual([])
})

test('the frames of a stream are not encoded again', async () => {
  const { respcast } = await startApplication(channels)
  await (
    await publishStream(respcast, 'any:1', ['chunk'])
  ).done
  expect((await kept(respcast, 'any:1')).map((frame) => typeof JSON.parse(frame))).not.toContain(
    'string',
  )
})

test.each([false, true])(
  "a page's messages are validated (with onPublish: %s)",
  async (hasHook) => {
    const { respcast, page } = await startApplication(channels)
    const seen = []
    if (hasHook) respcast.onPublish('room:*', ({ payload }) => void seen.push(payload))
    const { client } = page()
    await client.connect()
    for (const data of [{ text: 1 }, Uint8Array.of(255)])
      await expect(client.publish('room:1', data)).rejects.toMatchObject({ prefix: 'REJECTED' })
    await client.publish('room:1', { text: ' a', admin: true })
    expect(await kept(respcast, 'room:1')).toEqual(['{"text":"a"}'])
    expect(seen).toEqual(hasHook ? ['{"text":"a"}'] : [])
  },
)

test.each([true, { count: 0 }])(
  'with history %j, receivers get the verified sender',
  async (history) => {
    const { page } = await startApplication(
      defineChannels({ a: { history, subscribe: yes, publish: yes } }),
    )
    const [{ client: ann }, { client: bob }] = [page(), page('bob')]
    const seen = []
    await ann.subscribe('a', ({ subject, data }) => seen.push([subject, data])).ready
    await bob.publish('a', 1, { retry: true })
    await expect.poll(() => seen).toEqual([['bob', 1]])
  },
)

test('directives override the declaration', async () => {
  const directives = { history: 'room:* count 1 sender yes', 'jwt-issuer': 'mine' }
  const { respcast, warnings } = await startApplication(channels, { directives })
  for (const text of ['a', 'b']) await respcast.publish('room:1', { text })
  expect([await kept(respcast, 'room:1'), warnings]).toEqual([['{"text":"b"}'], []])
  expect(atob((await respcast.token('ann')).split('.')[1])).toContain('"iss":"mine"')
})

test('admits only pages of its own origin, and opens no port', async () => {
  const servers = () => process.getActiveResourcesInfo().filter((name) => name === 'TCPServerWrap')
  const before = servers().length
  const { origin } = await startApplication(channels, { directives: { 'http-bind': '*' } })
  expect(servers().length).toBeLessThanOrEqual(before + 1)
  const open = (from) =>
    once(new WebSocket(`${origin}/respcast/ws`, ['resp3'], { origin: from }), 'open')
  await open(origin)
  for (const other of ['https://other.example', 'self', 'null'])
    await expect(open(other)).rejects.toThrow('403')
  expect((await fetch(`${origin}/respcast/publish/any:1`, { method: 'POST' })).status).toBe(401)
})

test('each server has its own secret, unless RESPCAST_JWT_SECRET is set', async () => {
  const accepts = async () => {
    const [one, other] = [await startApplication(channels), await startApplication(channels)]
    const token = await one.respcast.token('ann', { subscribe: ['later'] })
    return (await other.respcast.explain({ token, channel: 'later' })).allowed
  }
  expect(await accepts()).toBe(false)
  vi.stubEnv('RESPCAST_JWT_SECRET', 'x'.repeat(32))
  onTestFinished(() => void vi.unstubAllEnvs())
  expect(await accepts()).toBe(true)
})

test.each([
  [{ channels, directives: { upstream: 'redis://127.0.0.1:1' } }, 'RESPCAST_JWT_SECRET is not set'],
  [{ channels: { news: {} } }, 'defineChannels()'],
])('does not start with a mistake (%#)', async (options, text) => {
  await expect(attach(createServer(), options)).rejects.toMatchObject({
    code: 'ERR_CONFIG',
    message: expect.stringContaining(text),
  })
})

const user = ({ headers }) => {
  if (headers.user === 'fails') throw new Error('no session store')
  return headers.user
}

async function inFastify(mount) {
  const app = fastify()
  onTestFinished(() => app.close())
  await app.register(plugin, { channels, testing: true })
  app.post('/', mount(app.respcast.tokenRoute({ user })))
  return app.listen({ host: '127.0.0.1', port: 0 })
}

test.each([
  ['node:http', (route) => listening(route)],
  ['Express', (route) => listening(express().set('env', 'test').post('/', route))],
  [
    'Express with a parser',
    (route) => listening(express().set('env', 'test').use(express.json()).post('/', route)),
  ],
  ['Fastify', () => inFastify((route) => route)],
  ['Fastify, as route options', () => inFastify((route) => route.fastify)],
])('the token route mounts in %s', async (_name, serve) => {
  const { respcast } = await startApplication(channels)
  const url = await serve(respcast.tokenRoute({ user }))
  const post = (name) =>
    fetch(url, {
      method: 'POST',
      headers: { user: name, 'content-type': 'application/json' },
      body: '{"channels":["any:1"]}',
    })
  const response = await post('ann')
  expect(response.headers.get('cache-control')).toBe('no-store')
  expect(grantsOf(await response.text()).publish).toEqual(['any:1'])
  expect([(await post('')).status, (await post('fails')).status]).toEqual([401, 500])
})
