// The Pub/Sub server that a team would write on `ws`, without authentication or limits.
// A message is `S <channel> ` to subscribe, or `P <channel> <payload>` to publish.
import { WebSocketServer } from 'ws'
import { listen } from './listen.mjs'

const channels = new Map()

function serve(socket) {
  socket.on('error', () => socket.terminate())
  socket.on('message', (/** @type {Buffer} */ message) => {
    const channel = message.toString('latin1', 2, message.indexOf(' ', 2))
    if (message.toString('latin1', 0, 1) === 'P') {
      for (const subscriber of channels.get(channel) ?? []) subscriber.send(message)
      return
    }
    channels.set(channel, (channels.get(channel) ?? new Set()).add(socket))
    socket.on('close', () => channels.get(channel).delete(socket))
    socket.send(`subscribed ${channel}`)
  })
}

for (const server of listen(process.argv.slice(2)))
  new WebSocketServer({ server }).on('connection', serve)
