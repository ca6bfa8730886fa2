import { once } from 'node:events'
import { createServer } from 'node:http'
import type { AddressInfo } from 'node:net'
import express from 'express'
import { attach } from 'respcast'
import { defineChannels } from 'respcast/backend'
import { expect, onTestFinished, test } from 'vitest'
import { connectBrowser } from '../support/client/browser-client.ts'
import { run } from '../support/manual/answers-guide.ts'
import { blockUnder } from '../support/manual/doc-block.ts'
import { namedBlock } from '../support/manual/named-blocks.ts'

const PAGE = 'docs/guides/client.md'

test('the live list of docs/guides/client.md follows the database, also after a failed load', async () => {
  const rows = ['first']
  let failures = 0
  const app = express()
  app.get('/rooms/7/posts', (_request, response) => {
    if (failures-- > 0) response.sendStatus(500)
    else response.json(rows)
  })

  const server = createServer(app)
  const backend = `${namedBlock(PAGE, 'server.mjs')}; return { respcast, addPost }`
  const { respcast, addPost } = await run(backend, {
    app,
    attach: (host: typeof server, options: object) => attach(host, { ...options, testing: true }),
    db: { isMember: () => true, addPost: (_room: string, post: string) => rows.push(post) },
    defineChannels,
    server,
    userIdOf: () => 'ann',
  })
  onTestFinished(() => respcast.close().then(() => server.close().closeAllConnections()))
  await once(server.listen(0, '127.0.0.1'), 'listening')
  const origin = `http://127.0.0.1:${(server.address() as AddressInfo).port}`

  let drawn: unknown
  const statuses: string[] = []
  const client = await run(`${blockUnder(PAGE, 'A live list', 'js')}; return client`, {
    connect: (path: string, { authorize }: { authorize: string }) =>
      connectBrowser(origin + path, { authorize: origin + authorize }),
    draw: (posts: unknown) => (drawn = posts),
    fetch: (path: string) => fetch(origin + path),
    show: (status: string) => statuses.push(status),
  })
  onTestFinished(() => client.close())
  client.on('error', () => {})
  await expect.poll(() => drawn).toEqual(['first'])

  failures = 1
  await addPost('7', 'second')
  await expect.poll(() => drawn, { timeout: 10_000 }).toEqual(['first', 'second'])
  await expect.poll(() => statuses).toEqual(['live', 'pending', 'live'])
})
