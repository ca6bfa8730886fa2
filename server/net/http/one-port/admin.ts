import type { FastifyInstance } from 'fastify'
import { notReady, type ReadinessHost } from '../../../commands/command/server/readiness.ts'
import { ADMIN_PREFIX } from '../../../foundation/config/routes.ts'
import type { MetricsSource } from '../admin.ts'
import { apiRoutes } from '../api/route.ts'
import { ClientRoutes } from '../client-routes/client-routes.ts'
import type { ClientRoute } from '../client-routes/route.ts'
import type { HttpHost } from '../http-host.ts'
import { serveConsole } from '../console.ts'
import { refuse, WebSocketEndpoint, type WebSocketEntrance } from '../websocket/endpoint.ts'
import { routeWebSocket } from '../websocket/route.ts'

const NOT_HTTPS = {
  status: 403,
  error: `${ADMIN_PREFIX} requires HTTPS, or X-Forwarded-Proto: https from a trusted proxy`,
} as const

/** Serves the console, the metrics and the backend API on the public listener. Only the login page needs no password. */
export async function exposeAdmin(
  app: FastifyInstance,
  publicEntrance: WebSocketEntrance & { readonly core: ReadinessHost & Omit<HttpHost, 'publish'> },
  metrics: MetricsSource,
): Promise<void> {
  const entrance = { ...publicEntrance, listener: 'admin', isExposed: true } as const
  const routes = async (scope: FastifyInstance): Promise<void> => {
    scope.addHook('onRequest', (request, reply, done) => {
      if (request.protocol === 'https') done()
      else refuse(reply, NOT_HTTPS)
    })
    // The console's links are relative.
    scope.get('', (_request, reply) => reply.redirect(`.${ADMIN_PREFIX}/`))
    const problems = (): string[] =>
      notReady(entrance.core).length === 0 ? [] : ['INFO server has the reasons']
    scope.get('/console.json', (_request, reply) =>
      reply
        .header('cache-control', 'no-store')
        .send({ webSocketPath: '/ws', problems: problems() }),
    )
    scope.get('/readyz', (_request, reply) =>
      reply.code(problems().length === 0 ? 200 : 503).send({ problems: problems() }),
    )
    routeWebSocket(scope, new WebSocketEndpoint(entrance), '/ws')
    const hidden = apiRoutes(entrance, '/api').map((route) => ({
      ...route,
      operation: { hide: true },
    }))
    await new ClientRoutes(entrance).open(scope, [...hidden, metricsRoute(metrics)])
    await serveConsole(scope)
  }
  await app.register(routes, { prefix: ADMIN_PREFIX })
}

function metricsRoute(metrics: MetricsSource): ClientRoute {
  return {
    kind: 'read',
    url: '/metrics',
    operation: { hide: true },
    parse: () => ({}),
    async serve(_input, { reply }) {
      void reply.type(metrics.contentType).send(await metrics.scrape())
      return undefined
    },
  }
}
