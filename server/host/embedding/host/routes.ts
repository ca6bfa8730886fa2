import type { FastifyInstance } from 'fastify'
import type { Logger } from '../../../foundation/base/log.ts'
import type { PathRoutes } from '../../../net/http/route-table.ts'
import { inScope } from '../../../net/http/scope.ts'

/** Adds built-in routes. */
export type OpenRoutes = (scope: FastifyInstance, path: string) => void | Promise<void>

/** Patterns below a path that overlap with a route for all of its subpaths. */
const SUBPATH_PATTERNS = ['/*', '/:a', '/:a/:b', '/:a/*']

/** A path that the router cannot read as a pattern. */
const LITERAL_PATH = /^[\w./~-]+$/

/**
 * Registers built-in routes so that an embedding application's own routes at the same path take precedence.
 *
 * The application may add its routes after the plugin, and Fastify cannot remove a route. The built-in routes therefore carry a
 * route constraint, which avoids the conflict and stops matching if the application uses the path.
 */
export async function openUnlessTaken(
  app: FastifyInstance,
  log: Logger,
  { directive, path, prefix, method, hasSubpaths }: PathRoutes,
  open: OpenRoutes,
): Promise<void> {
  let base = path
  const methods: readonly string[] = [method, 'OPTIONS']
  let isTaken = false
  const constraint = addSwitch(app, () => !isTaken)
  await inScope(
    app,
    async (scope) => {
      base = scope.prefix.replace(/\/$/, '') + path
      scope.addHook('onRoute', (route) => {
        route.constraints = { ...route.constraints, [constraint]: 'on' }
      })
      await open(scope, path)
    },
    { prefix },
  )
  app.addHook('onRoute', (route) => {
    const isPatternBelow = route.url.startsWith(`${base}/`) && !LITERAL_PATH.test(route.url)
    if (hasSubpaths && isPatternBelow && [route.method].flat().includes(method)) isTaken = true
  })
  // `onRoute` misses routes that were added before the plugin or outside its scope.
  app.addHook('onReady', (done) => {
    const urls = [base, ...(hasSubpaths ? SUBPATH_PATTERNS.map((tail) => base + tail) : [])]
    isTaken ||= urls.some((url) => methods.some((each) => app.hasRoute({ method: each, url })))
    if (isTaken) {
      log.warn(
        { directive, path },
        'the application has its own route at this path, so the built-in route is disabled; set the directive to another path',
      )
    }
    done()
  })
}

/** Adds a route constraint whose value `on` matches while `isOn` holds. @returns Its name. */
function addSwitch(app: FastifyInstance, isOn: () => boolean): string {
  let number = 1
  while (app.hasConstraintStrategy(`respcast${number}`)) number++
  const name = `respcast${number}`
  app.addConstraintStrategy({
    name,
    storage: () => new Map(),
    deriveConstraint: () => (isOn() ? 'on' : 'off'),
  })
  return name
}
