import type { FastifyInstance } from 'fastify'
import type { KeepAlive } from '../transport/keep-alive.ts'
import type { ServerTls } from '../transport/tls.ts'
import type { WaitingSockets } from '../transport/waiting-sockets.ts'
import { openEventsRoute } from './events-route.ts'
import type { HttpHost } from './http-host.ts'
import { serveOpenApi } from './openapi.ts'
import { hideChannelFromRouter, openPublishRoute } from './publish/route.ts'
import { createHttpServer, serveFolder } from './server.ts'
import type { Tracing } from './tracing.ts'
import { openWebSocketRoute } from './websocket-route.ts'

/** The client library is public: a page of any origin may load it, also one that is isolated (COEP). */
const OPEN_TO_ALL = {
  'access-control-allow-origin': '*',
  'cross-origin-resource-policy': 'cross-origin',
}

/** The public listener: the WebSocket, messages over HTTP and their OpenAPI document, the page at `/`, and the client bundle in `/client/`. */
export async function createPublicApp(
  core: Omit<HttpHost, 'publish'>,
  keepAlive: KeepAlive,
  waiting: WaitingSockets,
  tls: ServerTls | undefined,
  tracing?: Tracing,
): Promise<FastifyInstance> {
  const { config } = core
  const [eventsPath, publishPath] = [
    config.text('http-events-path'),
    config.text('http-publish-path'),
  ]
  const rewriteUrl = publishPath === '' ? undefined : hideChannelFromRouter(publishPath)
  const app = createHttpServer(core, 'public', waiting, tls, rewriteUrl)
  const entrance = { core, keepAlive, listener: 'public', waiting, tracing } as const
  await serveOpenApi(app)
  await openWebSocketRoute(app, entrance, config.text('ws-path'))
  if (eventsPath !== '') openEventsRoute(app, entrance, eventsPath)
  if (publishPath !== '') await openPublishRoute(app, entrance, publishPath)
  await serveFolder(app, 'page', '/')
  await serveFolder(app, 'client', '/client/', OPEN_TO_ALL)
  return app
}
