// The application of docs/start/node.md, with one mistake of docs/guides/troubleshooting.md. It uses the built package.
// Its argument is JSON: `{ port, mistake, directives }`. With RESPCAST_URL, it is the backend of a separate server.

import { createServer } from 'node:http'
import express from 'express'
import { attach } from 'respcast'
import { createBackend, defineChannels } from 'respcast/backend'
import { z } from 'zod'

const { port, mistake, directives = {} } = JSON.parse(process.argv[2])

const members = new Map([['42', { room: 7 }]])

const MISTAKEN_CALLBACKS = {
  'returns a row': (name) => members.get(name),
  'compares a number': (name, { id }) => members.get(name).room === id,
  throws() {
    throw new Error('the database is down')
  },
  hangs: () => new Promise(() => {}),
}
const isMember =
  MISTAKEN_CALLBACKS[mistake] ?? ((name, { id }) => members.get(name)?.room === Number(id))

const schema = z.object({ text: z.string() })
const channels = defineChannels({
  'room:{id}': {
    schema,
    history: mistake === 'expects senders',
    subscribe: isMember,
    publish: isMember,
  },
  ...(mistake === 'declares orders' && { orders: { subscribe: () => true } }),
  ...(mistake === 'declares history' && { 'user:{id}': { history: true, subscribe: () => true } }),
})

const app = express()
const server = createServer(app)
const respcast = process.env.RESPCAST_URL
  ? createBackend({ channels })
  : await attach(server, { channels, directives })

function user() {
  if (mistake === 'session store fails') throw new Error('the session store is down')
  return mistake === 'no session' ? null : '42'
}

if (mistake === 'parses first') app.use(express.json())
if (process.env.RESPCAST_HOOK_SECRET) app.post('/api/publish', respcast.hook())
if (mistake === 'needs CSRF') app.use((_request, response) => response.sendStatus(403))
if (mistake === 'catch-all first') app.use((_request, response) => response.send('<!doctype html>'))
if (mistake !== 'no route') app.post('/api/token', respcast.tokenRoute({ user }))

// The test calls the backend's methods through this route.
app.post('/call/:method', express.json(), async ({ params, body }, response) => {
  try {
    console.log(JSON.stringify(await respcast[params.method](...body)))
  } catch (error) {
    console.error(error)
  }
  response.end()
})
app.delete('/members/:user', ({ params }, response) => {
  members.delete(params.user)
  response.end()
})

const listener = mistake === 'app.listen' ? app : server
listener.listen(port, '127.0.0.1', () => console.log('listening'))
