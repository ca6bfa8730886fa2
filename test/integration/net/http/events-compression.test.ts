import { once } from 'node:events'
import { request } from 'node:http'
import { pipeline } from 'node:stream'
import compression from 'compression'
import express from 'express'
import { expect, test } from 'vitest'
import { connectByEvents } from '../../../support/client/fallback-client.ts'
import { opener } from '../../../support/wire/opened.ts'

const open = opener()

test("the SSE fallback is live behind a proxy with Express's compression", async () => {
  const server = await open.server()
  const app = express().use(compression(), (incoming, response) => {
    const { method, url: path, headers } = incoming
    const target = { host: '127.0.0.1', port: server.httpPort, method, path, headers }
    const forwarded = request(target, (answer) =>
      pipeline(answer, response.writeHead(answer.statusCode, answer.headers), () => {}),
    )
    pipeline(incoming, forwarded, () => {})
  })
  const proxy = app.listen(0, '127.0.0.1')
  await once(proxy, 'listening')
  open.onEnd(() => proxy.close().closeAllConnections())

  const token = await server.mint('42', { channels: ['a'] })
  const client = connectByEvents(`ws://127.0.0.1:${proxy.address().port}/ws`, { token })
  open.onEnd(() => client.close())
  const heard = []
  const subscription = client.subscribe('a', (message) => void heard.push(message.text()))
  await expect.poll(() => subscription.status).toBe('live')
  await client.publish('a', 'hello')
  await expect.poll(() => heard).toEqual(['hello'])
})
