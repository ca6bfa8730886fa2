import type { IncomingMessage, ServerResponse } from 'node:http'
import type { Socket } from 'node:net'
import type { FastifyInstance } from 'fastify'
import { matchesSegments, routerOf } from './host/upgrades.ts'
import { wrapMethod } from './wrap-method.ts'

interface Route {
  readonly methods: readonly string[]
  /** Without the last one, if that ends in a wildcard. */
  readonly segments: readonly string[]
  /** The start of that last segment. */
  readonly beforeWildcard: string | undefined
}

/** The events of a server whose first argument is a request. */
export const REQUEST_EVENTS = new Set<unknown>(['request', 'checkContinue', 'upgrade'])

/**
 * Gives a Fastify instance the requests for its routes, from when it is ready until it closes. The server's listeners get the rest.
 *
 * It wraps `emit`, because a listener cannot hide an event from others. They would answer too, or destroy an upgrade that they do not know.
 */
export function divertRequests(app: FastifyInstance): void {
  const { server } = app
  // `findRoute` misses routes with constraints, and claims malformed URLs.
  const routes: Route[] = []
  const upgrades = routerOf(
    app,
    (request, response) => server.emit('request', request, response),
    (request) => hasRoute(routes, request),
  )
  app.addHook('onRoute', ({ method, url }) => {
    const segments = url.split('/')
    const beforeWildcard = url.endsWith('*') ? segments.pop()?.slice(0, -1) : undefined
    routes.push({ methods: [method].flat(), segments, beforeWildcard })
  })
  let unwrap: (() => void) | undefined
  app.addHook('onClose', async () => unwrap?.())
  app.addHook('onReady', async () => {
    unwrap = wrapMethod(server, 'emit', (emit, args) => {
      const [event, request, peer, head] = args as [unknown, IncomingMessage, unknown, Buffer]
      if (!REQUEST_EVENTS.has(event) || !hasRoute(routes, request)) return emit(...args)
      if (event === 'checkContinue') (peer as ServerResponse).writeContinue()
      if (event === 'upgrade') upgrades.take(request, peer as Socket, head)
      else app.routing(request, peer as ServerResponse)
      return true
    })
  })
}

function hasRoute(routes: readonly Route[], { method = '', url = '' }: IncomingMessage): boolean {
  const [path = ''] = url.split('?', 1)
  const given = path.split('/')
  return routes.some(({ methods, segments, beforeWildcard }) => {
    if (!methods.includes(method)) return false
    if (beforeWildcard === undefined) return matchesSegments(segments, given)
    const { length } = segments
    return (
      given[length]?.startsWith(beforeWildcard) && matchesSegments(segments, given.slice(0, length))
    )
  })
}
