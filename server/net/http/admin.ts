import type { FastifyInstance } from 'fastify'
import { bindAddress, isLoopback } from '../../foundation/base/addresses.ts'
import { notReady, type ReadinessHost } from '../../commands/command/server/readiness.ts'
import type { KeepAlive } from '../transport/keep-alive.ts'
import type { ServerTls } from '../transport/tls.ts'
import type { WaitingSockets } from '../transport/waiting-sockets.ts'
import { apiRoutes } from './api/route.ts'
import { ClientRoutes } from './client-routes/client-routes.ts'
import type { HttpHost } from './http-host.ts'
import { refusalOfMetrics } from './access/metrics-access.ts'
import { serveOpenApi } from './openapi.ts'
import { serveConsole } from './console.ts'
import { createHttpServer } from './server.ts'
import { openWebSocketRoute } from './websocket/route.ts'

/** The source of `/metrics`. */
export interface MetricsSource {
  readonly contentType: string
  scrape(): Promise<string>
}

/** The administrators' listener: the console, health for orchestrators, metrics, the backend API, and a WebSocket on which ACL users log in by password. */
export async function createAdminApp(
  core: ReadinessHost & Omit<HttpHost, 'publish'>,
  keepAlive: KeepAlive,
  waiting: WaitingSockets,
  tls: ServerTls | undefined,
  metrics: MetricsSource,
  metricsToken: () => string | undefined,
): Promise<FastifyInstance> {
  const app = createHttpServer(core, 'admin', waiting, tls)
  app.addHook('onRequest', (request, reply, done) => {
    const { config } = core
    const place = {
      localAddress: request.raw.socket.localAddress ?? '',
      binds: config.list('admin-bind'),
      hosts: config.list('admin-hosts'),
    }
    if (isHostAllowed(request.headers.host ?? '', place)) done()
    else void reply.code(403).send({ error: 'unknown Host; add it to admin-hosts' })
  })
  app.get('/livez', (_request, reply) => reply.send({ status: 'alive' }))
  app.get('/readyz', (_request, reply) => {
    const problems = notReady(core)
    return reply
      .code(problems.length === 0 ? 200 : 503)
      .send({ status: problems.length === 0 ? 'ready' : 'not ready', problems })
  })
  app.get('/metrics', async (request, reply) => {
    const { config } = core
    const refusal = refusalOfMetrics(
      {
        authorization: request.headers.authorization,
        localAddress: request.raw.socket.localAddress ?? '',
      },
      {
        token: metricsToken(),
        isTrusted:
          config.boolean('admin-insecure') ||
          (tls !== undefined && config.choice('admin-tls-auth-clients') === 'yes'),
      },
    )
    if (refusal) {
      if (refusal.status === 401)
        void reply.header('www-authenticate', 'Bearer, Basic realm="metrics"')
      return reply.code(refusal.status).send({ error: refusal.error })
    }
    const text = await metrics.scrape()
    return reply
      .headers({ 'content-type': metrics.contentType, 'cache-control': 'no-store' })
      .send(text)
  })
  const webSocketPath = core.config.text('ws-path')
  // For the console: the path before it can send commands, and the reasons of /readyz without an error status.
  app.get('/console.json', (_request, reply) =>
    reply.header('cache-control', 'no-store').send({ webSocketPath, problems: notReady(core) }),
  )
  const entrance = { core, keepAlive, listener: 'admin', waiting } as const
  await openWebSocketRoute(app, entrance, webSocketPath)
  // `ws-path` may have taken it.
  if (!app.hasRoute({ method: 'GET', url: '/healthz' })) {
    app.get('/healthz', (_request, reply) => {
      const { problems } = core.health
      return reply
        .code(problems.length === 0 ? 200 : 503)
        .send({ status: problems.length === 0 ? 'healthy' : 'not healthy', problems })
    })
  }
  serveOpenApi(app)
  await new ClientRoutes(entrance).open(app, apiRoutes(entrance, '/api'))
  await serveConsole(app)
  return app
}

/** The listener that a request came in by. */
interface Place {
  /** The address of this machine that was connected to. */
  readonly localAddress: string
  /** `admin-bind`. */
  readonly binds: readonly string[]
  /** `admin-hosts`. */
  readonly hosts: readonly string[]
}

const LOOPBACK_NAMES = ['localhost', '127.0.0.1', '[::1]']

/**
 * Reports whether the administrators' listener answers a request for a host. A page whose name was resolved to this machine
 * (DNS rebinding) must not get through, and who reached another address than loopback must not be taken for somebody on this
 * machine: names of loopback count there only.
 *
 * @param host The Host header.
 */
export function isHostAllowed(host: string, { localAddress, binds, hosts }: Place): boolean {
  const name = host.replace(/:\d+$/, '').toLowerCase()
  const local = localAddress.replace(/^::ffff:/i, '')
  const isOwn = isLoopback(local)
  const bound = binds
    .map((address) => bindAddress(address).host)
    .filter((address) => isLoopback(address) === isOwn && !/^(::|0\.0\.0\.0)$/.test(address))
  const names = [...bound, local].flatMap((address) => [address, `[${address}]`])
  const allowed = [...(isOwn ? LOOPBACK_NAMES : []), ...names, ...hosts]
  return name !== '' && allowed.some((each) => each.toLowerCase() === name)
}
