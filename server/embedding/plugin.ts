import { fastifyPlugin } from 'fastify-plugin'
import type { Family } from '../library/channels/family.ts'
import type { LineLog } from '../base/log.ts'
import type { KeepAlive } from '../transport/keep-alive.ts'
import { ClientRoutes } from '../http/client-routes/client-routes.ts'
import { handleOf } from './create-handle.ts'
import { openUnlessTaken, type OpenRoutes } from './host/routes.ts'
import { openHostWebSocketRoute } from './host/websocket.ts'
import type { HttpHost } from '../http/http-host.ts'
import { ROUTE_NAMES, type RespcastRoute } from '../http/route-names.ts'
import { enabledGroups } from '../http/route-table.ts'
import { inScope } from '../http/scope.ts'
import type { Tracing } from '../http/tracing.ts'

interface RespcastPluginOptions {
  readonly core: HttpHost
  readonly keepAlive: KeepAlive
  readonly tracing?: Tracing | undefined
  /** Takes warnings about the application's calls. Default: the core's log. */
  readonly warningLog?: LineLog
  readonly families?: readonly Family[] | undefined
  readonly prefix?: string | undefined
  readonly routes?: readonly RespcastRoute[] | undefined
}

/** Adds `app.respcast` and the chosen routes to an embedding application. Hooks and parsers stay in child scopes. */
export const respcastPlugin = fastifyPlugin<RespcastPluginOptions>(async (app, options) => {
  // Fastify ignores `prefix` for a plugin without a scope of its own.
  const { core, keepAlive, tracing, prefix = '', routes = ROUTE_NAMES } = options
  const { config, log } = core
  const entrance = { core, keepAlive, listener: 'public', tracing } as const
  const clientRoutes = new ClientRoutes(entrance)

  app.decorate('respcast', handleOf(core, tracing, options.warningLog ?? log, options.families))
  if (routes.includes('websocket')) {
    const path = config.text('ws-path')
    await inScope(app, (scope) => openHostWebSocketRoute(scope, entrance, path), { prefix })
  }
  for (const group of enabledGroups(config).filter(({ name }) => routes.includes(name))) {
    const open: OpenRoutes = (scope, path) => clientRoutes.open(scope, group.routes(entrance, path))
    // `http-api` is opt-in, so a conflict with the application's route fails the start.
    await (config.source(group.directive).kind === 'default' && group.name !== 'api'
      ? openUnlessTaken(app, log, { ...group, prefix }, open)
      : inScope(app, (scope) => open(scope, group.path), { prefix }))
  }
})
