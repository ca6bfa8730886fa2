import { OPERATION_NAMES } from '../../../shared/operations/table.ts'
import { ConfigError } from './parse.ts'
import type { Settings } from './settings.ts'
import type { ValueWarning } from './warnings/warning.ts'

/** The directives that place HTTP routes, by the plugin's name for each route. */
const PATH_DIRECTIVES = {
  websocket: 'ws-path',
  events: 'http-events-path',
  publish: 'http-publish-path',
  history: 'http-history-path',
  presence: 'http-presence-path',
  api: 'http-api-path',
} as const

type RouteName = keyof typeof PATH_DIRECTIVES
type PathDirective = (typeof PATH_DIRECTIVES)[RouteName]

/** What each route registers: its methods, and its URLs relative to its path. */
const SHAPES: Readonly<Record<RouteName, { methods: string[]; tails: string[] }>> = {
  websocket: { methods: ['GET'], tails: [''] },
  events: { methods: ['GET', 'OPTIONS'], tails: [''] },
  publish: { methods: ['POST', 'OPTIONS'], tails: ['', '/*'] },
  history: { methods: ['GET', 'OPTIONS'], tails: ['', '/*'] },
  presence: { methods: ['POST', 'OPTIONS'], tails: ['/*'] },
  api: { methods: ['POST'], tails: OPERATION_NAMES.map((name) => `/${name}`) },
}

/** One router: a listener of the server, or the routes that the plugin mounts in an application. */
export type Router = 'public' | 'admin' | readonly RouteName[]

interface Route {
  /** Undefined for a fixed route. */
  readonly directive?: PathDirective
  /** For messages. */
  readonly label: string
  readonly methods: readonly string[]
  readonly urls: readonly string[]
  /** Samples of the static files that it serves. Any other route that matches one takes precedence. */
  readonly files?: readonly string[]
}

type PlacedRoute = Route & { readonly directive: PathDirective }

function fixed(label: string, url: string, ...files: string[]): Route {
  return { label, methods: ['GET'], urls: [url], files }
}

const PAGE_FILES = ['/', '/index.html', '/assets/index.js']
const CLIENT_FILES = [
  'client',
  'client.global',
  'element',
  'tabs',
  'tabs-worker',
  'fallback',
  'debug',
  'stream',
]

const PLAYGROUND = fixed('the playground (http-playground)', '/*', ...PAGE_FILES)
const PUBLIC_ROUTES = [
  fixed('the OpenAPI document', '/openapi.json'),
  fixed('the client library', '/client/*', ...CLIENT_FILES.map((name) => `/client/${name}.js`)),
]
const ADMIN_ROUTES = [
  ...['/livez', '/readyz', '/metrics', '/console.json', '/openapi.json'].map((url) =>
    fixed(`${url} of the admin listener`, url),
  ),
  fixed('the console', '/*', ...PAGE_FILES),
]

/** The place of `http-admin-users`. */
export const ADMIN_PREFIX = '/admin'

const EXPOSED_ADMIN: Route = {
  label: `${ADMIN_PREFIX} (http-admin-users)`,
  methods: ['GET', 'POST'],
  urls: [
    '',
    '/*',
    '/ws',
    '/metrics',
    '/console.json',
    '/readyz',
    ...SHAPES.api.tails.map((tail) => `/api${tail}`),
  ].map((tail) => ADMIN_PREFIX + tail),
}

/** Two routes that compete for requests. */
interface Conflict {
  readonly route: PlacedRoute
  readonly other: Route
  /** A method and a URL that both match. */
  readonly request: string
  /** Both register the same method and URL, which the router rejects. Otherwise one lies within the other. */
  readonly isDuplicate: boolean
}

/** Reports whether the configuration enables a route. One that is off leaves its path to others. */
export function isRouteOn(settings: Settings, name: RouteName): boolean {
  if (settings.text(PATH_DIRECTIVES[name]) === '') return false
  if (name === 'history' || name === 'presence') return settings.lines(name).length > 0
  return name !== 'api' || settings.boolean('http-api')
}

/** The listeners that a standalone process opens. */
export function listenerRouters(settings: Settings): Router[] {
  return [
    ...(settings.integer('http-port') > 0 ? (['public'] as const) : []),
    ...(settings.integer('admin-port') > 0 ? (['admin'] as const) : []),
  ]
}

/**
 * Checks that a router can register its routes.
 *
 * @throws {ConfigError} Two routes have the same method and URL. The message names both.
 */
export function checkRoutes(settings: Settings, router: Router): void {
  const hasWebSocket = typeof router === 'string' || router.includes('websocket')
  if (hasWebSocket && /\*./.test(settings.text('ws-path'))) {
    throw routeError(settings, 'ws-path', '* is allowed only at the end of a path')
  }
  const conflict = conflicts(settings, router).find(
    (one) => one.isDuplicate && displacedBy(settings, router, one) === undefined,
  )
  if (conflict)
    throw routeError(
      settings,
      conflict.route.directive,
      collisionText(conflict),
      conflict.other.directive,
    )
}

/** The plugin's routes without those that give up their default path to another route. */
export function mountableRoutes(settings: Settings, routes: readonly RouteName[]): RouteName[] {
  const displaced = conflicts(settings, routes).map((one) => displacedBy(settings, routes, one))
  return routes.filter((name) => !displaced.includes(PATH_DIRECTIVES[name]))
}

/** Lists the conflicts that do not prevent a start, but make some requests miss their route. */
export function routeWarnings(settings: Settings, router: Router): ValueWarning[] {
  return conflicts(settings, router).flatMap((conflict) => {
    const { route, other, request, isDuplicate } = conflict
    const displaced = displacedBy(settings, router, conflict)
    if (isDuplicate && displaced === undefined) return []
    const problem = isDuplicate
      ? `${collisionText(conflict)}, so the route of ${displaced} is disabled`
      : `overlaps with ${other.label}: both match ${request}, and only one of them gets it`
    const text = `${route.label} ${problem}. Choose another path.`
    return [{ directive: route.directive, text }]
  })
}

/** In the plugin, an HTTP route at its default path yields to any other route there, as it does to the application's. */
function displacedBy(
  settings: Settings,
  router: Router,
  { other: { directive }, isDuplicate }: Conflict,
): PathDirective | undefined {
  if (typeof router === 'string' || !isDuplicate || directive === undefined) return undefined
  return directive !== 'ws-path' && isDefault(settings, directive) ? directive : undefined
}

function collisionText({ other, request }: Conflict): string {
  return `collides with ${other.label}: both serve ${request}`
}

function routeError(
  settings: Settings,
  directive: PathDirective,
  reason: string,
  other?: PathDirective,
): ConfigError {
  const shown = `${directive} ${settings.text(directive)}`
  const { where } = settings.source(directive)
  return new ConfigError(where, shown, directive, reason, 'Choose another path.', other && [other])
}

/** In each conflict `route` is one whose path was set, because the defaults have no conflicts. */
function conflicts(settings: Settings, router: Router): Conflict[] {
  const placed = placedRoutes(settings, router).toSorted(
    (a, b) => Number(isDefault(settings, a.directive)) - Number(isDefault(settings, b.directive)),
  )
  return placed.flatMap((route, at) =>
    [...placed.slice(at + 1), ...fixedRoutes(settings, router)].flatMap(
      (other) => conflictOf(route, other) ?? [],
    ),
  )
}

function conflictOf(route: PlacedRoute, other: Route): Conflict | undefined {
  const method = route.methods.find((one) => other.methods.includes(one))
  if (method === undefined) return undefined
  const duplicate = route.urls.find((url) => other.urls.includes(url))
  const url =
    duplicate ??
    (other.files
      ? other.files.find((file) => route.urls.includes(file) || hasBelow(route, file))
      : (route.urls.find((one) => hasBelow(other, one)) ??
        other.urls.find((one) => hasBelow(route, one))))
  if (url === undefined) return undefined
  return { route, other, request: `${method} ${url}`, isDuplicate: duplicate !== undefined }
}

/** Reports whether a URL lies below a route that takes channel names. A wildcard in `ws-path` gets only what no other route matches. */
function hasBelow({ directive, urls }: Route, url: string): boolean {
  if (directive === 'ws-path') return false
  return urls.some((own) => own.endsWith('*') && url.startsWith(own.slice(0, -1)))
}

function placedRoutes(settings: Settings, router: Router): PlacedRoute[] {
  const all = Object.keys(PATH_DIRECTIVES) as RouteName[]
  const names = router === 'public' ? all : router === 'admin' ? (['websocket'] as const) : router
  return [...new Set(names)].flatMap((name) => {
    const directive = PATH_DIRECTIVES[name]
    const path = settings.text(directive)
    if (!isRouteOn(settings, name)) return []
    const { methods, tails } = SHAPES[name]
    const label = `${directive} ${path} (${settings.source(directive).where})`
    return { directive, label, methods, urls: tails.map((tail) => path + tail) }
  })
}

function fixedRoutes(settings: Settings, router: Router): readonly Route[] {
  if (router !== 'public') return router === 'admin' ? ADMIN_ROUTES : []
  return [
    ...PUBLIC_ROUTES,
    ...(settings.boolean('http-playground') ? [PLAYGROUND] : []),
    ...(settings.list('http-admin-users').length > 0 ? [EXPOSED_ADMIN] : []),
  ]
}

function isDefault(settings: Settings, directive: PathDirective): boolean {
  return settings.source(directive).kind === 'default'
}
