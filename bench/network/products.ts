import type { IncomingMessage, RequestListener, Server } from 'node:http'
import { join } from 'node:path'
import { Server as SocketIo } from 'socket.io'

/** A built checkout of Respcast. */
export interface Build {
  readonly name: string
  readonly root: string
}

/** The server side of a product, inside an application. */
export interface Attached {
  readonly tokenRoute?: RequestListener
  /** Socket.IO has no equivalent: its server changes a socket's rooms without the page. */
  readonly recheck?: (user: string) => Promise<unknown>
  publish(channel: string, data: string): unknown
  close(): Promise<void>
}

/** A library that an application and its page use. */
export interface Product {
  readonly name: string
  /** A file of `pages/`. */
  readonly page: string
  /** The files behind that page's imports. */
  readonly alias?: Record<string, string>
  attach(server: Server): Attached | Promise<Attached>
}

const userOf = ({ headers }: IncomingMessage) => /user=(\w+)/.exec(headers.cookie ?? '')?.[1]

/** An embedded server with declared channels and the public limits, as in docs/start/node.md. */
export function respcastOf({ name, root }: Build): Product {
  return {
    name,
    page: 'respcast.mjs',
    alias: {
      'respcast/client': join(root, 'dist/client/client.js'),
      'respcast/react': join(root, 'dist/react/react.js'),
    },
    async attach(server) {
      const { attach } = await import(join(root, 'dist/server/embed.js'))
      const { defineChannels } = await import(join(root, 'dist/server/backend.js'))
      const open = { subscribe: () => true, publish: () => true }
      const channels = defineChannels({
        'room:{id}': { ...open, history: true },
        'lobby:{id}': { ...open, presence: true },
        'cursor:{id}': open,
      })
      const directives = { 'token-log-file': '', 'token-audit-file': '', 'history-save': 'no' }
      const respcast = await attach(server, { channels, directives })
      return {
        tokenRoute: respcast.tokenRoute({ user: userOf }),
        recheck: (user) => respcast.recheck(user),
        publish: (channel, data) => respcast.publish(channel, data),
        close: () => respcast.close(),
      }
    },
  }
}

/** The same application with rooms, acknowledgements and connection state recovery. */
export const SOCKET_IO: Product = {
  name: 'Socket.IO',
  page: 'socket-io.mjs',
  attach(server) {
    const io = new SocketIo(server, { connectionStateRecovery: {}, transports: ['websocket'] })
    const publish = (room: string, data: unknown): boolean => io.to(room).emit('message', data)
    io.use(({ request }, next) => next(userOf(request) ? undefined : new Error('signed out')))
    io.on('connection', (socket) => {
      socket.on('publish', (room, data, reply) => reply(publish(room, data)))
      socket.on('subscribe', async (room, reply) => {
        await socket.join(room)
        reply(true)
      })
      socket.on('enter', async (room, reply) => {
        await socket.join(room)
        reply((await io.in(room).fetchSockets()).map(({ id }) => id))
      })
    })
    return { publish, close: () => io.close() }
  },
}
