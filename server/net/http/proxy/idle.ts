import type { FastifyInstance } from 'fastify'
import type { Settings } from '../../../foundation/config/settings.ts'
import { responseOn } from '../../transport/raw-socket.ts'
import { isUpgrade } from '../websocket/endpoint.ts'

/** Added to the announced timeout, as Node.js does, so that a request sent at the last moment is still served. */
const GRACE_MS = 1_000

/**
 * Keeps the idle connections of trusted proxies open for `http-proxy-idle-timeout`. A load balancer answers 502 if it reuses a
 * connection just as the server closes it. Node.js has only one keep-alive timeout for all peers.
 */
export function keepProxiesConnected(
  app: FastifyInstance,
  settings: Settings,
  isProxy: (address: string) => boolean,
): void {
  app.addHook('onRequest', (request, { raw: response }, done) => {
    const { socket } = request.raw
    if (response.shouldKeepAlive && !isUpgrade(request) && isProxy(socket.remoteAddress ?? '')) {
      const seconds = settings.integer('http-proxy-idle-timeout')
      response.setHeader('keep-alive', `timeout=${seconds}`)
      // Node.js has set its own timeout by then, and restores the stall timeout at the next request.
      response.once('finish', () => {
        const isIdle = !socket.writableEnded && responseOn(socket) === undefined
        if (isIdle) socket.setTimeout(seconds * 1000 + GRACE_MS)
      })
    }
    done()
  })
}
