import type { FastifyInstance, FastifyReply, FastifyRequest } from 'fastify'
import { WebSocketServer } from 'ws'
import type { EntranceRequest } from '../../../net/http/access/entrance.ts'
import { routeUpgrades, upgradeOf, type Upgrade } from './upgrades.ts'
import {
  isUpgrade,
  NOT_AN_UPGRADE,
  refuse,
  WebSocketEndpoint,
  type WebSocketEntrance,
} from '../../../net/http/websocket/endpoint.ts'

/**
 * Opens the WebSocket route in an embedding application.
 *
 * It uses ws in `noServer` mode. An application can register @fastify/websocket only once, with one set of options, so that plugin
 * is left to the application.
 *
 * @param scope A scope for this route alone.
 */
export function openHostWebSocketRoute(
  scope: FastifyInstance,
  entrance: WebSocketEntrance,
  path: string,
): void {
  const endpoint = new WebSocketEndpoint(entrance)
  const server = new WebSocketServer({ ...endpoint.serverOptions(), noServer: true })
  endpoint.followLimits(server)

  const serve = (request: FastifyRequest, reply: FastifyReply): void => {
    const upgrade = upgradeOf(request.raw)
    if (upgrade === undefined || !isUpgrade(request)) {
      refuse(reply, NOT_AN_UPGRADE)
      return
    }
    const { socket, head } = upgrade
    const peer = request.raw.socket === socket ? request : injected(request, upgrade)
    const accept = (): void => {
      const refusal = endpoint.refusalOf(peer)
      if (refusal) {
        refuse(reply, refusal)
        return
      }
      reply.hijack()
      server.handleUpgrade(request.raw, socket, head, (webSocket) =>
        endpoint.accept(webSocket, peer),
      )
    }
    entrance.core.admission.whenDue(entrance.listener, accept, () => socket.destroy(), true)
  }

  if (scope.hasDecorator('websocketServer')) {
    // @fastify/websocket wraps every handler and would upgrade with the application's options. Act just before it, after all hooks.
    scope.addHook('onRoute', (route) => {
      route.preHandler = [route.preHandler ?? [], serve].flat()
    })
  }
  scope.addHook('onRoute', ({ url }) => routeUpgrades(scope, url))
  scope.get(path, { exposeHeadRoute: false }, serve)
}

/** Completes a request of `injectWS`, which has no socket, no raw headers and usually no Host. */
function injected({ headers, query }: FastifyRequest, { socket }: Upgrade): EntranceRequest {
  const host = headers.host ?? 'localhost'
  return {
    raw: { rawHeaders: [], socket },
    headers: { ...headers, host },
    socket,
    host,
    ip: '',
    query,
  }
}
