import type { FastifyInstance } from 'fastify'
import { fastifyPlugin } from 'fastify-plugin'
import type { KeepAlive } from '../../net/transport/keep-alive.ts'
import { ClientRoutes } from '../../net/http/client-routes/client-routes.ts'
import { openUnlessTaken, type OpenRoutes } from './host/routes.ts'
import { openHostWebSocketRoute } from './host/websocket.ts'
import type { HttpHost } from '../../net/http/http-host.ts'
import { ROUTE_NAMES, type RespcastRoute } from '../../net/http/route-names.ts'
import { enabledGroups } from '../../net/http/route-table.ts'
import { inScope } from '../../net/http/scope.ts'
import type { Tracing } from '../../net/http/tracing.ts'
import type { Starter } from './start/starter.ts'
import { UNAVAILABLE } from './start/unavailable.ts'

type Gate = Pick<Starter, 'isDirect' | 'whenServing'>

interface RespcastPluginOptions {
  readonly core: HttpHost
  readonly keepAlive: KeepAlive
  readonly tracing?: Tracing | undefined
  readonly starter: Gate
  readonly prefix?: string | undefined
  readonly routes?: readonly RespcastRoute[] | undefined
}

/** Adds the chosen routes to an embedding application. Hooks and parsers stay in child scopes. */
export const respcastPlugin = fastifyPlugin<RespcastPluginOptions>(async (app, options) => {
  // Fastify ignores `prefix` for a plugin without a scope of its own.
  const { core, keepAlive, tracing, starter, prefix = '', routes = ROUTE_NAMES } = options
  const { config, log } = core
  const entrance = { core, keepAlive, listener: 'public', tracing } as const
  const clientRoutes = new ClientRoutes(entrance)

  if (routes.includes('websocket')) {
    const path = config.text('ws-path')
    await inScope(app, (scope) => openHostWebSocketRoute(held(scope, starter), entrance, path), {
      prefix,
    })
  }
  for (const group of enabledGroups(config).filter(({ name }) => routes.includes(name))) {
    const open: OpenRoutes = (scope, path) =>
      clientRoutes.open(held(scope, starter), group.routes(entrance, path))
    // `http-api` is opt-in, so a conflict with the application's route fails the start.
    await (config.source(group.directive).kind === 'default' && group.name !== 'api'
      ? openUnlessTaken(app, log, { ...group, prefix }, open)
      : inScope(app, (scope) => open(scope, group.path), { prefix }))
  }
})

/** Makes the requests of a scope wait for the start. */
function held(scope: FastifyInstance, starter: Gate): FastifyInstance {
  return scope.addHook('onRequest', (_request, reply, done) => {
    if (starter.isDirect) return done()
    const [status, body, headers] = UNAVAILABLE
    const hold = async (): Promise<void> => {
      if (await starter.whenServing()) done()
      else void reply.code(status).headers(headers).send(body)
    }
    void hold()
  })
}
