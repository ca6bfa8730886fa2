import type { FastifyInstance, FastifyPluginAsync } from 'fastify'
import type { Core } from '../core.ts'
import type { KeepAlive } from '../transport/keep-alive.ts'
import type { ServerTls } from '../transport/tls.ts'
import type { WaitingSockets } from '../transport/waiting-sockets.ts'
import { handleOf } from './create-handle.ts'
import { openEventsRoute } from './events-route.ts'
import { openUnlessTaken, type OpenRoutes, type PathRoutes } from './host-routes.ts'
import { serveOpenApi } from './openapi.ts'
import { openPublishRoute } from './publish/route.ts'
import { createHttpServer, serveFolder } from './server.ts'
import type { Tracing } from './tracing.ts'
import { openWebSocketRoute } from './websocket-route.ts'

/** Options of the plugin. */
interface RespcastPluginOptions {
  readonly core: Core
  readonly keepAlive: KeepAlive
  readonly waiting?: WaitingSockets
  readonly tracing?: Tracing | undefined
  /** The application is this project's own. */
  readonly isOwn?: boolean
}

/** The core as a Fastify plugin: the WebSocket at `ws-path`, streams of events, requests that publish, and `app.respcast`. */
export const respcastPlugin: FastifyPluginAsync<RespcastPluginOptions> = async (app, options) => {
  const { core, keepAlive, waiting, tracing, isOwn = false } = options
  app.decorate('respcast', handleOf(core, tracing))
  await openWebSocketRoute(app, {
    core,
    keepAlive,
    listener: 'public',
    path: core.config.text('ws-path'),
    waiting,
    isOwn,
  })
  const entrance = { core, keepAlive, listener: 'public', waiting, tracing } as const
  const openAt = async (routes: PathRoutes, open: OpenRoutes): Promise<void> => {
    const path = core.config.text(routes.directive)
    if (path === '') return
    const mayBeTaken = !isOwn && core.config.source(routes.directive).kind === 'default'
    await (mayBeTaken ? openUnlessTaken(app, core.log, routes, path, open) : open(app, path))
  }
  await openAt(
    { directive: 'http-events-path', method: 'GET', hasSubpaths: false },
    (scope, path) => openEventsRoute(scope, entrance, path),
  )
  await openAt(
    { directive: 'http-publish-path', method: 'POST', hasSubpaths: true },
    (scope, path, isHostRequest) => openPublishRoute(scope, entrance, path, isHostRequest),
  )
}

// The decoration is for the whole application, not for a scope of its own (Fastify, "Encapsulation").
Object.defineProperty(respcastPlugin, Symbol.for('skip-override'), { value: true })

/** The client library is public: a page of any origin may load it, also one that is isolated (COEP). */
const OPEN_TO_ALL = {
  'access-control-allow-origin': '*',
  'cross-origin-resource-policy': 'cross-origin',
}

/** The public listener: the WebSocket, messages over HTTP and their OpenAPI document, the page at `/`, and the client bundle in `/client/`. */
export async function createPublicApp(
  core: Core,
  keepAlive: KeepAlive,
  waiting: WaitingSockets,
  tls: ServerTls | undefined,
  tracing?: Tracing,
): Promise<FastifyInstance> {
  const app = createHttpServer(core, 'public', waiting, tls)
  await serveOpenApi(app)
  await app.register(respcastPlugin, { core, keepAlive, waiting, tracing, isOwn: true })
  await serveFolder(app, 'page', '/')
  await serveFolder(app, 'client', '/client/', OPEN_TO_ALL)
  return app
}
