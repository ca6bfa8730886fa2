import type { HTTPMethods } from 'fastify'
import { isRouteOn } from '../../foundation/config/routes.ts'
import type { Settings } from '../../foundation/config/settings.ts'
import { apiRoutes, type ApiEntrance } from './api/route.ts'
import type { ClientRoute } from './client-routes/route.ts'
import { eventsRoutes, type EventsEntrance } from './events/route.ts'
import { historyRoutes } from './history/route.ts'
import { presenceRoutes } from './presence/route.ts'
import { publishRoutes } from './publish/route.ts'
import type { RespcastRoute } from './route-names.ts'

/** Built-in routes at the path that a directive names. */
export interface PathRoutes {
  readonly directive:
    | 'http-events-path'
    | 'http-publish-path'
    | 'http-history-path'
    | 'http-presence-path'
    | 'http-api-path'
  readonly path: string
  /** The `prefix` option of the plugin. */
  readonly prefix: string
  readonly method: HTTPMethods
  /** The routes also serve everything below the path. */
  readonly hasSubpaths: boolean
}

/** The routes at the path that one directive names. */
export interface RouteGroup extends Omit<PathRoutes, 'path' | 'prefix'> {
  readonly name: RespcastRoute
  readonly routes: (entrance: EventsEntrance & ApiEntrance, path: string) => ClientRoute[]
}

/** Every HTTP route that runs commands, on the public listener and in the plugin. */
export const ROUTE_GROUPS: readonly RouteGroup[] = [
  {
    name: 'events',
    directive: 'http-events-path',
    method: 'GET',
    hasSubpaths: false,
    routes: eventsRoutes,
  },
  {
    name: 'publish',
    directive: 'http-publish-path',
    method: 'POST',
    hasSubpaths: true,
    routes: publishRoutes,
  },
  {
    name: 'history',
    directive: 'http-history-path',
    method: 'GET',
    hasSubpaths: true,
    routes: historyRoutes,
  },
  {
    name: 'presence',
    directive: 'http-presence-path',
    method: 'POST',
    hasSubpaths: true,
    routes: presenceRoutes,
  },
  {
    name: 'api',
    directive: 'http-api-path',
    method: 'POST',
    hasSubpaths: false,
    routes: apiRoutes,
  },
]

/** The groups that are on, each with its path. */
export function enabledGroups(settings: Settings): (RouteGroup & { readonly path: string })[] {
  return ROUTE_GROUPS.map((group) => ({ ...group, path: settings.text(group.directive) })).filter(
    ({ name }) => isRouteOn(settings, name),
  )
}
