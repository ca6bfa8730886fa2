import { io, type Socket } from 'socket.io-client'
import type { Product } from './drops.ts'
import { FlakyLink } from './flaky-link.ts'

/** Socket.IO's client over WebSocket with its defaults, for `socket-io-server.mjs`. A reconnect without recovery counts as a gap. */
export async function socketIoProduct(port: number, newToken: () => string): Promise<Product> {
  const sockets: Socket[] = []
  const open = async (namespace: string, agent: FlakyLink): Promise<Socket> => {
    const socket = io(`ws://127.0.0.1:${port}${namespace}`, {
      auth: { token: newToken() },
      forceNew: true,
      transports: ['websocket'],
      transportOptions: { websocket: { agent } },
    })
    sockets.push(socket)
    await new Promise<void>((resolve, reject) => {
      socket.once('connect', resolve).once('connect_error', reject)
    })
    return socket
  }
  const publisher = await open('/backend', new FlakyLink())
  return {
    async subscribe(link, receiver) {
      const socket = await open('/', link)
      socket.on('message', (payload: string) => receiver.message(payload))
      socket.on('connect', () => {
        if (!socket.recovered) receiver.gap()
      })
    },
    publish: (payload) => void publisher.emit('publish', payload),
    close() {
      for (const socket of sockets) socket.disconnect()
    },
  }
}
