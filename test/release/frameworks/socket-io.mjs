import { once } from 'node:events'
import { createServer } from 'node:http'
import { createAdapter } from '@socket.io/redis-adapter'
import { Emitter } from '@socket.io/redis-emitter'
import { Redis } from 'ioredis'
import { Server } from 'socket.io'
import { io } from 'socket.io-client'

const connection = JSON.parse(process.argv[2])

async function startServer() {
  const subscriber = new Redis(connection)
  const http = createServer().listen(0, '127.0.0.1')
  const server = new Server(http, { adapter: createAdapter(new Redis(connection), subscriber) })
  server.on('connection', (socket) => socket.join('lobby'))
  // The reply to PING follows those to the adapter's subscriptions.
  await Promise.all([once(http, 'listening'), subscriber.ping()])
  return server
}

const [near, far] = [await startServer(), await startServer()]
const client = io(`http://127.0.0.1:${near.httpServer.address().port}`)
await once(client, 'connect')
far.to('lobby').emit('chat', 'adapter')
const [fromAdapter] = await once(client, 'chat')
new Emitter(new Redis(connection)).to('lobby').emit('chat', 'emitter')
const [fromEmitter] = await once(client, 'chat')
const sockets = (await far.in('lobby').fetchSockets()).length
console.log(JSON.stringify({ fromAdapter, fromEmitter, sockets }))
process.exit()
