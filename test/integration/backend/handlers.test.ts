import express from 'express'
import { Webhook } from 'standardwebhooks'
import { describe, expect, onTestFinished, test, vi } from 'vitest'
import { answerRoutes } from '../../../server/backend/answers/index.ts'
import { createBackend, defineChannels } from '../../../server/backend/index.ts'
import { claimsOf } from '../../../shared/token/decode.ts'
import { BACKEND_ENV, listening } from '../../support/application/backend-library.ts'
import { embedIn, hostApplication } from '../../support/application/host-application.ts'

const LIMIT = 1000

/** Each gives a handler, a valid body, and the part of the response that shows that it has read this body. */
const HANDLERS = {
  async tokenRoute() {
    const channels = defineChannels({ 'room:{id}': { subscribe: () => true } })
    // The library's check of the setup stays unanswered.
    const backend = createBackend({
      env: BACKEND_ENV,
      channels,
      fetch: () => new Promise(() => {}),
    })
    return {
      handler: backend.tokenRoute({ user: () => 'ann' }),
      body: { channels: ['room:é'] },
      tooLarge: { channels: Array(20_000).fill('') },
      read: (text) => claimsOf(text).respcast.subscribe[0],
    }
  },
  async hook(onError) {
    const { hook } = createBackend({ env: BACKEND_ENV })
    return {
      handler: hook(({ channel }) => ({ payload: channel }), { maxBodyBytes: LIMIT, onError }),
      body: { channel: 'room:é', payload: '', sub: 'ann' },
      tooLarge: { payload: 'x'.repeat(LIMIT) },
      read: (text) => JSON.parse(text).payload,
    }
  },
  async answerRoutes(onError) {
    const app = hostApplication()
    await embedIn(app, { testing: true, directives: { history: 'answer:* count 100' } })
    await app.ready()
    const { handler, drain } = answerRoutes(app.respcast, {
      user: () => 'ann',
      async *answer() {},
      load: () => [],
      save() {},
      maxBodyValues: LIMIT,
      onError,
    })
    onTestFinished(drain)
    const message = { id: 'room:é', role: 'user', parts: [{ type: 'text', text: 'q' }] }
    return {
      handler,
      body: { id: '7', message },
      tooLarge: { more: Array(LIMIT).fill(0) },
      read: (text) => JSON.parse(text).ids[0],
    }
  },
}

const overHttp = async (url) => fetch.bind(null, await url)
const inExpress = (parsers) => (handler) =>
  overHttp(listening(express().post('/', ...parsers, handler)))
const inFastify = (route) =>
  overHttp(hostApplication().post('/', route).listen({ host: '127.0.0.1', port: 0 }))
const called = (argumentsOf) => (handler) => (init) =>
  handler(...argumentsOf(new Request('http://app.test/', init)))
const keep = (request, _, bytes) => void (request.rawBody = bytes)

/** Each mounts any handler, and gives a function that sends it a request. */
const HOSTS = {
  'node:http': (handler) => overHttp(listening(handler)),
  Express: inExpress([]),
  'Express after express.raw()': inExpress([express.raw({ type: '*/*' })]),
  'Express after a parser that keeps rawBody': inExpress([express.json({ verify: keep })]),
  'Express after express.json()': inExpress([express.json()]),
  Fastify: (handler) => inFastify(handler.fastify),
  'Fastify without .fastify': inFastify,
  'a server that passes a Request': called((request) => [request, {}, { waitUntil() {} }]),
  'a server that passes { request }': called((request) => [{ request }]),
  'a server that passes { req: { raw } }': called((raw) => [{ req: { raw } }, () => {}]),
}
const LOSE_THE_BYTES = ['Express after express.json()', 'Fastify without .fastify']

/** The spaces make the bytes differ from those of the parsed value. */
function signed(json) {
  const [body, now] = [` ${JSON.stringify(json)} `, new Date()]
  const headers = {
    'content-type': 'application/json',
    'webhook-id': 'id',
    'webhook-timestamp': `${Math.floor(now.getTime() / 1000)}`,
    'webhook-signature': new Webhook(BACKEND_ENV.RESPCAST_HOOK_SECRET).sign('id', now, body),
  }
  return { method: 'POST', headers, body }
}

describe.each(Object.keys(HOSTS))('in %s', (host) => {
  const losesBytes = LOSE_THE_BYTES.includes(host)

  test.each(Object.keys(HANDLERS).filter((name) => name !== 'hook' || !losesBytes))(
    '%s reads a body, and rejects one above its limit',
    async (name) => {
      const onError = vi.fn<(error: unknown) => void>()
      const { handler, body, tooLarge, read } = await HANDLERS[name](onError)
      const send = await HOSTS[host](handler)
      const response = await send(signed(body))
      expect([response.status, read(await response.text())]).toEqual([200, 'room:é'])
      expect((await send(signed(tooLarge))).status).toBe(413)
      expect(onError.mock.calls).toEqual([])
    },
  )

  test('hook accepts no body that it has not verified', async () => {
    const onError = vi.fn<(error: unknown) => void>()
    const { handler, body } = await HANDLERS.hook(onError)
    const send = await HOSTS[host](handler)
    const { status } = await send({ ...signed(body), body: JSON.stringify(body) })
    expect([status, onError.mock.calls]).toMatchObject(
      losesBytes ? [503, [[{ code: 'CONFIG' }]]] : [401, []],
    )
  })
})
