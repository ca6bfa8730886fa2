// The backend process of the benchmark. It runs the built library, without a loader. Each message from its parent starts a round.
import { randomUUID } from 'node:crypto'
import { createClient } from '@redis/client'

const { kind, library, port, url, token, callers, bytes } = JSON.parse(process.argv[2])
const payload = 'x'.repeat(bytes)

/** A call ends with the echo of its message, which follows Valkey's reply. An acknowledgement would not wait for that. */
async function connectSocketIo() {
  const { io } = await import('socket.io-client')
  const socket = io(url, { transports: ['websocket'], auth: { token } })
  for (let at = 0; at < callers; at++) await socket.emitWithAck('subscribe', `news:${at}`)
  const waiting = []
  socket.on('message', () => waiting.shift()())
  return (channel) =>
    new Promise((resolve) => {
      waiting.push(resolve)
      socket.emit('publish', channel, payload)
    })
}

async function connect() {
  if (kind === 'Socket.IO') return connectSocketIo()
  if (kind === 'library') {
    const { createBackend } = await import(library)
    const { publish } = createBackend({ url, password: 'secret' })
    return (channel) => publish(channel, payload)
  }
  const redis = await createClient({ socket: { host: '127.0.0.1', port } }).connect()
  return kind === 'XPUBLISH'
    ? (channel) => redis.sendCommand(['XPUBLISH', randomUUID(), channel, payload])
    : (channel) => redis.publish(channel, payload)
}

const publish = await connect()
process.on('disconnect', () => process.exit())
process.on('message', (seconds) => {
  const state = { isOver: false, count: 0 }
  setTimeout(() => (state.isOver = true), seconds * 1000)
  const call = async (_, at) => {
    for (; !state.isOver; state.count++) await publish(`news:${at}`)
  }
  void Promise.all(Array.from({ length: callers }, call)).then(() => process.send(state.count))
})
process.send('ready')
