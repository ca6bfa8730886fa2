// A Hono application for Bun, with a page that follows room:7. Its argument is JSON: `{ port, directives }`.

import { readFileSync } from 'node:fs'
import { createServer } from 'node:http'
import { getRequestListener } from '@hono/node-server'
import { Hono } from 'hono'
import { attach } from 'respcast'
import { defineChannels } from 'respcast/backend'

const { port, directives } = JSON.parse(process.argv[2])

const PAGE = `<!doctype html><script type="module">
  import { connect } from '/client/client.js'
  const transports = [location.search.slice(1)]
  window.client = connect('/respcast', { authorize: '/api/token', transports })
  window.seen = []
  window.room = client.subscribe('room:7', ({ data, subject }) => seen.push([data, subject ?? null]))
  room.on('gap', () => seen.push('gap'))
</script>`

const members = new Set(['ann'])
const isMember = (user) => members.has(user)
const channels = defineChannels({
  'room:{id}': { history: true, subscribe: isMember, publish: isMember },
})

const app = new Hono()
const server = createServer(getRequestListener(app.fetch))
const respcast = await attach(server, { channels, directives })
const tokenRoute = respcast.tokenRoute({ user: () => 'ann' })

app.get('/', (c) => c.html(PAGE))
app.get('/client/:name', (c) => {
  const url = new URL(c.req.param('name'), import.meta.resolve('respcast/client'))
  return c.body(readFileSync(url), 200, { 'content-type': 'text/javascript' })
})
app.post('/api/token', (c) => tokenRoute(c.req.raw))
app.post('/remove', async (c) => {
  members.delete('ann')
  return c.json(await respcast.recheck('ann'))
})

// It runs with the start, before any page is admitted, so only history delivers it.
if (process.env.MISSED) void respcast.publish('room:7', process.env.MISSED)
server.listen(port, '127.0.0.1')
process.once('SIGTERM', () => {
  server.close(() => process.exit())
  setTimeout(() => server.closeAllConnections(), 5000)
})
