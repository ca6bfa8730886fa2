import type { IncomingMessage } from 'node:http'
import type { FastifyInstance } from 'fastify'
import { prepareOperations } from '../api/run.ts'
import type { ReadinessHost } from '../../commands/command/server/readiness.ts'
import type { KeepAlive } from '../transport/keep-alive.ts'
import type { ServerTls } from '../transport/tls.ts'
import type { WaitingSockets } from '../transport/waiting-sockets.ts'
import type { MetricsSource } from './admin.ts'
import { ClientRoutes } from './client-routes/client-routes.ts'
import type { HttpHost } from './http-host.ts'
import { exposeAdmin } from './one-port/admin.ts'
import { servePublicChecks } from './one-port/readiness.ts'
import { serveOpenApi } from './openapi.ts'
import { enabledGroups } from './route-table.ts'
import { serveFolders } from './built-files.ts'
import { createHttpServer } from './server.ts'
import type { Tracing } from './tracing.ts'
import { openWebSocketRoute } from './websocket/route.ts'

/** The client library is public: a page of any origin may load it, also one that is isolated (COEP). */
const OPEN_TO_ALL = {
  'access-control-allow-origin': '*',
  'cross-origin-resource-policy': 'cross-origin',
}

/** The public listener: the WebSocket, messages over HTTP and their OpenAPI document, the page at `/`, and the client bundle in `/client/`. */
export async function createPublicApp(
  core: ReadinessHost & Omit<HttpHost, 'publish'>,
  keepAlive: KeepAlive,
  waiting: WaitingSockets,
  tls: ServerTls | undefined,
  metrics: () => MetricsSource,
  tracing?: Tracing,
): Promise<FastifyInstance> {
  const { config } = core
  const groups = enabledGroups(config)
  const rewriteUrl = hideChannelFromRouter(groups.filter(({ hasSubpaths }) => hasSubpaths))
  const app = createHttpServer(core, 'public', waiting, tls, rewriteUrl)
  const entrance = { core, keepAlive, listener: 'public', waiting, tracing } as const
  const clientRoutes = new ClientRoutes(entrance)
  serveOpenApi(app)
  await openWebSocketRoute(app, entrance, config.text('ws-path'))
  for (const { routes, path } of groups) await clientRoutes.open(app, routes(entrance, path))
  servePublicChecks(app, core)
  if (config.list('http-admin-users').length > 0) await exposeAdmin(app, entrance, metrics())
  // Messages depend on it, and an upgrade may replace the files later.
  if (config.boolean('http-api')) await prepareOperations()
  if (config.boolean('http-playground')) await serveFolders(app, ['page'], '/')
  await serveFolders(app, ['client', 'stream'], '/client/', OPEN_TO_ALL)
  return app
}

/**
 * Returns a `rewriteUrl` function. Fastify's router rejects paths that are not UTF-8, and channels may be any bytes. The routes read
 * the channel from `request.originalUrl`.
 *
 * @param paths Each route's method and the path that channels are below.
 */
function hideChannelFromRouter(
  paths: readonly { readonly method: string; readonly path: string }[],
): (request: IncomingMessage) => string {
  const routes = paths.map(({ method, path }) => ({ method, prefix: `${path}/` }))
  return ({ method, url = '' }) => {
    const route = routes.find(
      (one) => (method === one.method || method === 'OPTIONS') && url.startsWith(one.prefix),
    )
    return route ? `${route.prefix}-` : url
  }
}
