import fastifyWebsocket from '@fastify/websocket'
import type { FastifyInstance } from 'fastify'
import { detachResponse } from '../../transport/raw-socket.ts'
import {
  isUpgrade,
  NOT_AN_UPGRADE,
  refuse,
  WebSocketEndpoint,
  type WebSocketEntrance,
} from './endpoint.ts'

declare module 'fastify' {
  interface FastifyContextConfig {
    readonly respcastWebSocket?: true
  }
}

/** Opens the WebSocket on one of the server's own listeners. Upgrades on other paths get 404; @fastify/websocket would accept them. */
export async function openWebSocketRoute(
  app: FastifyInstance,
  entrance: WebSocketEntrance,
  path: string,
): Promise<void> {
  const endpoint = new WebSocketEndpoint(entrance)
  await app.register(fastifyWebsocket, {
    options: endpoint.serverOptions(),
    // Instead of the plugin's own, which closes clients without a reason: the gateway has closed them by now.
    preClose: (done) => app.websocketServer.close(() => done()),
    errorHandler: (_error, socket) => socket.terminate(),
  })
  endpoint.followLimits(app.websocketServer)
  app.addHook('onRequest', (request, reply, done) => {
    if (isUpgrade(request) && !request.routeOptions.config.respcastWebSocket) {
      void reply.code(404).send({ error: `WebSockets are served at ${path} only` })
    } else {
      done()
    }
  })
  routeWebSocket(app, endpoint, path)
}

/** Adds a WebSocket path to a listener that has opened its first. */
export function routeWebSocket(
  app: FastifyInstance,
  endpoint: WebSocketEndpoint,
  path: string,
): void {
  app.route({
    method: 'GET',
    url: path,
    exposeHeadRoute: false,
    config: { respcastWebSocket: true },
    onRequest: (request, reply, done) => {
      const refusal = isUpgrade(request) ? endpoint.refusalOf(request) : NOT_AN_UPGRADE
      if (refusal) refuse(reply, refusal)
      else done()
    },
    handler: (_request, reply) => refuse(reply, NOT_AN_UPGRADE),
    wsHandler: (webSocket, request) => {
      // The plugin's error listener and the unsent response would keep the request alive. `accept` adds a listener.
      webSocket.removeAllListeners('error')
      detachResponse(request.raw.socket)
      endpoint.accept(webSocket, request)
    },
  })
}
