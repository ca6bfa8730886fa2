/**
 * Socket.IO over WebSocket: `socket-io-server.mjs SECRET PORT [TLS_PORT CERT KEY]`. Clients log in with a token and join one room, or
 * those of their choice in `/rooms`.
 *
 * If `RECOVERY` is set, it has connection state recovery at its defaults, so a recovered connection skips the token check.
 * If `REDIS_PORT` is set, it uses the Redis Streams adapter.
 *
 * This file is JavaScript because a TypeScript loader would add to the memory that the benchmark compares.
 */
import { createSecretKey } from 'node:crypto'
import { jwtVerify } from 'jose'
import { Server } from 'socket.io'
import { listen } from './listen.mjs'

const [secret, ...listeners] = process.argv.slice(2)
const key = createSecretKey(secret, 'utf8')
// The load generators in C do not answer pings.
const io = new Server({
  connectionStateRecovery: process.env.RECOVERY ? {} : undefined,
  transports: ['websocket'],
  pingTimeout: 3_600_000,
})

if (process.env.REDIS_PORT) {
  const { createAdapter } = await import('@socket.io/redis-streams-adapter')
  const { Redis } = await import('ioredis')
  // The adapter reads the reply to XREAD in its RESP2 form.
  io.adapter(createAdapter(new Redis(Number(process.env.REDIS_PORT), '127.0.0.1', { protocol: 2 })))
}

async function authenticate(socket, next) {
  try {
    await jwtVerify(socket.handshake.auth.token, key)
  } catch (error) {
    return next(error)
  }
  next()
}

io.use((socket, next) => void authenticate(socket, next))
io.on('connection', (socket) => {
  if (!socket.recovered) void socket.join('room')
})
io.of('/backend').on('connection', (socket) => {
  socket.on('publish', (payload) => io.to('room').emit('message', payload))
})

const rooms = io.of('/rooms').use((socket, next) => void authenticate(socket, next))
rooms.on('connection', (socket) => {
  socket.on('publish', (room, payload) => rooms.to(room).emit('message', payload))
  socket.on('subscribe', (room, reply) => {
    void socket.join(room)
    reply('subscribed')
  })
  socket.on('enter', (room, reply) => {
    void socket.join(room)
    socket.to(room).emit('entered', socket.id)
    reply([...rooms.adapter.rooms.get(room)])
  })
})
for (const server of listen(listeners)) io.attach(server)
