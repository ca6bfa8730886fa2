import type { IncomingMessage, RequestListener, Server, ServerOptions } from 'node:http'
import type { Socket } from 'node:net'
import { posix } from 'node:path'
import type { FastifyInstance } from 'fastify'
import { RESP3_SUBPROTOCOL } from '../../../../shared/protocol/subprotocol.ts'
import { attachResponse, responseOn } from '../../../net/transport/raw-socket.ts'
import { rejectIfPipelined } from '../../../net/http/pipelines.ts'
import { isUpgrade } from '../../../net/http/websocket/endpoint.ts'

/** The arguments of an `upgrade` event. */
export interface Upgrade {
  readonly socket: Socket
  readonly head: Buffer
}

type Claims = (request: IncomingMessage) => boolean

/** Returns the parameters of the application's route for a URL, if it has one. */
type FindRoute = (url: string) => object | undefined

const upgrades = new WeakMap<IncomingMessage, Upgrade>()
const routers = new WeakMap<Server, UpgradeRouter>()

/** Returns the socket and first bytes of an upgrade request; undefined for any other request. */
export function upgradeOf(request: IncomingMessage): Upgrade | undefined {
  return upgrades.get(request)
}

/** Makes upgrades of an embedding application reach the WebSocket route at `url`, until the application closes. */
export function routeUpgrades(app: FastifyInstance, url: string): void {
  const router =
    routers.get(app.server) ?? routerOf(app, (request, response) => app.routing(request, response))
  router.add(url)
}

/** Creates the router of an application's server, until the application closes. The parameters are those of {@link UpgradeRouter}. */
export function routerOf(
  app: FastifyInstance,
  dispatch: RequestListener,
  claims?: Claims,
): UpgradeRouter {
  const findRoute: FindRoute = (url) => app.findRoute({ method: 'GET', url })?.params
  const router = new UpgradeRouter(app.server, dispatch, claims, findRoute)
  app.addHook('onClose', (_app, done) => {
    router.close()
    done()
  })
  return router
}

/** Reports whether Respcast already handles upgrades of a server. */
export function hasUpgradeRouter(server: Server): boolean {
  return routers.has(server)
}

/** Reports whether the segments of a path match those of a route, which may be parameters. */
export function matchesSegments(pattern: readonly string[], segments: readonly string[]): boolean {
  return (
    pattern.length === segments.length &&
    pattern.every((part, at) => part.startsWith(':') || part === segments[at])
  )
}

/**
 * The plugin's only listener on the application's server. Node.js delivers upgrades to `upgrade` listeners and not to Fastify, so
 * this passes them to Fastify's router, unless another listener is responsible. All instances of the plugin share it.
 */
export class UpgradeRouter {
  readonly #server: Server
  readonly #urls: string[] = []
  readonly #dispatch: RequestListener
  readonly #findRoute: FindRoute
  readonly #endFilter: () => void

  /**
   * @param dispatch Routes an upgrade as a request.
   * @param claims Reports whether a request is for Respcast.
   */
  constructor(
    server: Server,
    dispatch: RequestListener,
    claims: Claims = (request) => this.#claims(request),
    findRoute: FindRoute = () => undefined,
  ) {
    this.#server = server
    this.#dispatch = dispatch
    this.#findRoute = findRoute
    routers.set(server, this)
    // First, because the listener of @fastify/websocket may run the route synchronously.
    server.prependListener('upgrade', this.#onUpgrade)
    // That listener must not turn the application's own requests into upgrades.
    this.#endFilter = filterUpgrades(server, (request) => {
      if (claims(request)) return isWebSocket(request)
      return this.#isOnlyListener ? false : undefined
    })
  }

  /** Leaves the server as it was. */
  close(): void {
    this.#endFilter()
    this.#server.off('upgrade', this.#onUpgrade)
    routers.delete(this.#server)
  }

  add(url: string): void {
    this.#urls.push(url)
  }

  readonly #onUpgrade = (request: IncomingMessage, socket: Socket, head: Buffer): void => {
    upgrades.set(request, { socket, head })
    if (this.#isOnlyListener || this.#claims(request)) this.take(request, socket, head)
  }

  get #isOnlyListener(): boolean {
    return this.#server.listenerCount('upgrade') === 1
  }

  #claims(request: IncomingMessage): boolean {
    if (!isWebSocket(request)) return false
    return this.#hasRoute(request.url ?? '') || (this.#isOnlyListener && this.#mayBeRouted(request))
  }

  /** With `rewriteUrl` or options of the router, other paths lead to the WebSocket route too. */
  #mayBeRouted({ url = '', headers }: IncomingMessage): boolean {
    if (headers['sec-websocket-protocol']?.includes(RESP3_SUBPROTOCOL)) return true
    const params = this.#findRoute(url)
    if (params === undefined || '*' in params) return true
    const path = url.toLowerCase()
    return (
      path.includes('%') ||
      this.#urls.some((each) => path.includes(`/${posix.basename(each).toLowerCase()}`))
    )
  }

  /** Serves an upgrade, whatever other listeners the server has. */
  take(request: IncomingMessage, socket: Socket, head: Buffer): void {
    upgrades.set(request, { socket, head })
    // Node.js has removed its own error listener.
    socket.on('error', () => socket.destroy())
    if (rejectIfPipelined(socket)) return
    process.nextTick(() => {
      const isHandled = !socket.writable || responseOn(socket) !== undefined
      if (isHandled) return
      if (isWebSocket(request)) this.#route(request, socket)
      // These passed no filter, as on the second server that Fastify opens for `localhost`.
      else this.#routeWithBody(request)
    })
  }

  #hasRoute(url: string): boolean {
    const [path = ''] = url.split('?', 1)
    const segments = path.split('/')
    return this.#urls.some((each) => matchesSegments(each.split('/'), segments))
  }

  #route(request: IncomingMessage, socket: Socket): void {
    const response = attachResponse(request, socket)
    if (response === undefined) return
    response.setHeader('connection', 'close')
    response.once('finish', () => socket.end(() => socket.destroy()))
    this.#dispatch(request, response)
  }

  /** Node.js parses the body of an upgrade request, so the request can be routed as it is. */
  #routeWithBody(request: IncomingMessage): void {
    // The event's socket may be a wrapper for the bytes after the body.
    const { socket, headers } = request
    if (rejectIfPipelined(socket)) return
    if (headers.expect?.toLowerCase() === '100-continue')
      socket.write('HTTP/1.1 100 Continue\r\n\r\n')
    this.#route(request, socket)
  }
}

/**
 * Decides which requests of an application's server are upgrades. The others stay ordinary requests, with their keep-alive.
 *
 * @param acceptsUpgrade Undefined leaves the decision to the server.
 * @returns A function that undoes this.
 */
function filterUpgrades(
  server: Server & Pick<ServerOptions, 'shouldUpgradeCallback'>,
  acceptsUpgrade: (request: IncomingMessage) => boolean | undefined,
): () => void {
  let accepts: typeof acceptsUpgrade | undefined = acceptsUpgrade
  const original = server.shouldUpgradeCallback
  const filter = (request: IncomingMessage): boolean =>
    accepts?.(request) ?? original?.call(server, request) ?? true
  server.shouldUpgradeCallback = filter
  return () => {
    accepts = undefined
    if (server.shouldUpgradeCallback === filter) server.shouldUpgradeCallback = original
  }
}

function isWebSocket(request: IncomingMessage): boolean {
  return request.method === 'GET' && isUpgrade(request)
}
