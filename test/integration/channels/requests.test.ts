import { once } from 'node:events'
import { request as httpRequest } from 'node:http'
import { text } from 'node:stream/consumers'
import { setTimeout as sleep } from 'node:timers/promises'
import express from 'express'
import { fastify } from 'fastify'
import { describe, expect, onTestFinished, test, vi } from 'vitest'
import { defineChannels } from '../../../server/backend/index.ts'
import { listening } from '../../support/application/backend-library.ts'
import { startApplication } from '../../support/application/declared.ts'

/** Each mounts a route behind a session middleware and a body parser. */
const HOSTS = {
  Express: (route, session) =>
    listening(
      express().post(
        '/',
        async (request, _response, next) => (await session(request), next()),
        express.json(),
        route,
      ),
    ),
  Fastify(route, session) {
    const app = fastify({ forceCloseConnections: true }).addHook('onRequest', async (request) => {
      await session(request)
    })
    onTestFinished(() => app.close())
    return app.post('/', route).listen({ port: 0, host: '127.0.0.1' })
  },
}

const post = (url) =>
  httpRequest(url, {
    method: 'POST',
    agent: false,
    headers: { 'content-type': 'application/json' },
  }).on('error', () => undefined)

describe.each(Object.keys(HOSTS))('in %s', (host) => {
  async function start(subscribe, middleware = () => undefined) {
    const seen = []
    const channels = defineChannels({ 'doc:{id}': { subscribe } })
    const { respcast, route } = await startApplication(channels, {}, { user: ({ user }) => user })
    const url = await HOSTS[host](
      route,
      (request) => (seen.push(Object.assign(request, { user: 'ann' })), middleware()),
    )
    return { respcast, url, seen }
  }

  test.each(['body', 'middleware'])(
    'a request with a slow %s gets no working token after its session has ended',
    async (slow) => {
      const gate = new EventTarget()
      const { respcast, url, seen } = await start(
        () => true,
        () => slow === 'middleware' && once(gate, 'open'),
      )
      const request = post(url)
      request.write('{"channels":["doc:1"]}')
      if (slow !== 'body') request.end()
      await expect.poll(() => seen).toHaveLength(1)
      await sleep(20)
      await respcast.recheck('ann')
      await sleep(20)
      gate.dispatchEvent(new Event('open'))
      const [response] = await once(request.end(), 'response')
      expect(
        await respcast.explain({ token: await text(response), channel: 'doc:1' }),
      ).toMatchObject({ allowed: false, user: 'jwt:ann' })
    },
  )

  test('a request that was held for two minutes is rejected', async () => {
    const { url, seen } = await start(() => true)
    const request = post(url)
    request.flushHeaders()
    await expect.poll(() => seen).toHaveLength(1)
    const now = vi.spyOn(performance, 'now').mockReturnValue(performance.now() + 120_000)
    const [response] = await once(request.end('{"channels":[]}'), 'response').finally(() =>
      now.mockRestore(),
    )
    expect(response.resume().statusCode).toBe(408)
  })

  test('requests that have gone start no more callbacks', async () => {
    const calls = []
    const { url, seen } = await start(
      (_user, { id }, { signal }) =>
        id === 'last' || new Promise((end) => calls.push({ signal, end })),
    )
    const body = JSON.stringify({ channels: Array.from({ length: 256 }, (_, at) => `doc:${at}`) })
    const requests = Array.from({ length: 20 }, () => post(url).end(body))
    await expect.poll(() => [seen.length, calls.length]).toEqual([20, 8])
    for (const request of requests) request.destroy()
    await expect
      .poll(
        () =>
          seen.every(({ socket }) => socket.destroyed) &&
          calls.every(({ signal }) => signal.aborted),
      )
      .toBe(true)
    for (const { end } of calls) end(true)
    const [response] = await once(post(url).end('{"channels":["doc:last"]}'), 'response')
    expect([response.resume().statusCode, calls.length]).toEqual([200, 8])
  })
})
