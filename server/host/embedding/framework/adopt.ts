// Finds the HTTP servers of the process, and takes the requests below a prefix from them.

import { subscribe } from 'node:diagnostics_channel'
import type { IncomingMessage, Server, ServerResponse } from 'node:http'
import type { Socket } from 'node:net'
import { systemClock } from '../../../foundation/base/clock.ts'
import { isOwnServer } from '../../../net/http/server.ts'
import { activeServers, serverOf } from '../../../net/transport/raw-socket.ts'
import { onServerClose } from '../close.ts'
import { REQUEST_EVENTS } from '../divert.ts'
import { BOUND } from '../host/listener.ts'
import { hasUpgradeRouter, UpgradeRouter } from '../host/upgrades.ts'
import { UNAVAILABLE } from '../start/unavailable.ts'
import { wrapMethod } from '../wrap-method.ts'

/**
 * A framework may load the module before it listens, or in the middle of a request. Only the connection announces an upgrade, once
 * a server has an `upgrade` listener.
 */
const SIGNS_OF_LIFE = [
  BOUND,
  'net.server.socket',
  'http.server.request.start',
  'http.server.response.finish',
]

const CONNECTION_EVENTS = ['connection', 'secureConnection']

/** After `close`, a connection that has sent nothing is ended. Until then, its request may only be unread or in transit. */
const SPARE_CONNECTION_MS = 1_000

/** The arguments of a server's event about a request. */
export type RequestEvent =
  | [event: 'request' | 'checkContinue', request: IncomingMessage, response: ServerResponse]
  | [event: 'upgrade', request: IncomingMessage, socket: Socket, head: Buffer]

/** The owner of the adopted servers. */
export interface Adopter {
  /** Reports whether a request is below the prefix. */
  claims(request: IncomingMessage): boolean
  /** Serves such a request, now or later. @param pass Leaves it to the application. */
  serve(event: RequestEvent, pass: () => void): void
  /** The application has called `close`. It must not reject. */
  onClose(drained: Promise<void>): Promise<void>
}

/** Reports each listening HTTP server that has no Respcast yet, whenever it shows a sign of life. */
export function watchServers(onServer: (server: Server) => void): void {
  const onMessage = (message: unknown): void => {
    const { server, socket } = message as { server?: Server; socket: Socket }
    const found = server ?? (serverOf(socket) as Server | undefined)
    if (found && isAvailable(found)) onServer(found)
  }
  for (const name of SIGNS_OF_LIFE) subscribe(name, onMessage)
}

/** The listening HTTP servers that have no Respcast yet, as far as Node.js knows of them or their connections. */
export function openServers(): Server[] {
  return [...new Set(activeServers() as Server[])].filter(isAvailable)
}

/** By its listener, because `node:http2` does not export the class of its servers, which Vite uses for HTTPS. */
export function isAvailable(server: Server): boolean {
  const isTaken = hasUpgradeRouter(server) || isOwnServer(server)
  return !isTaken && server.listening && server.listenerCount('request') > 0
}

/** Passes a server's requests and its `close` to their owner. @returns A function that leaves the server as it was. */
export function adopt(server: Server, owner: Adopter): () => void {
  const upgrades = new UpgradeRouter(
    server,
    (request, response) => server.emit('request', request, response),
    (request) => owner.claims(request),
  )
  const unwrapEmit = wrapMethod(server, 'emit', (emit, args) => {
    const event = args as RequestEvent
    if (!REQUEST_EVENTS.has(event[0]) || !owner.claims(event[1])) return emit(...args)
    // Node.js has removed its own error listener, and the upgrade may have to wait.
    if (event[0] === 'upgrade') event[2].on('error', () => event[2].destroy())
    owner.serve(event, () => emit(...args))
    return true
  })
  const sockets = new Set<Socket>()
  const onConnection = (socket: Socket): void => {
    sockets.add(socket.once('close', () => sockets.delete(socket)))
  }
  for (const event of CONNECTION_EVENTS) server.on(event, onConnection)
  const unwrapClose = onServerClose(server, (drained) => {
    endSpareConnections(server, [...sockets])
    return owner.onClose(drained)
  })
  return () => {
    for (const event of CONNECTION_EVENTS) server.off(event, onConnection)
    unwrapClose()
    unwrapEmit()
    upgrades.close()
  }
}

/** Browsers open spare connections, which must not hold a closing server. Call it directly before the server's own `close`. */
function endSpareConnections(server: Server, sockets: readonly Socket[]): void {
  const isSilent = ({ bytesRead }: Socket): boolean => bytesRead === 0
  if (!sockets.some(isSilent)) return
  // `close` would end them at once as idle. HTTP/2 servers lack the method.
  const closesIdle = typeof server.closeIdleConnections === 'function'
  if (closesIdle) process.nextTick(wrapMethod(server, 'closeIdleConnections', () => {}))
  systemClock.after(SPARE_CONNECTION_MS, () => {
    for (const socket of sockets.filter(isSilent)) socket.destroy()
    if (closesIdle) server.closeIdleConnections()
  })
}

/** Answers a request while Respcast cannot start. */
export function answerUnavailable(event: RequestEvent): void {
  const [status, , headers] = UNAVAILABLE
  if (event[0] !== 'upgrade') return void event[2].writeHead(status, headers).end()
  const [, , socket] = event
  socket.end('HTTP/1.1 503 Service Unavailable\r\nConnection: close\r\n\r\n', () =>
    socket.destroy(),
  )
}
