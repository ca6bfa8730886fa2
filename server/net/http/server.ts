import type { IncomingMessage } from 'node:http'
import fastify, {
  type FastifyError,
  type FastifyInstance,
  type FastifyReply,
  type FastifyRequest,
} from 'fastify'
import { trustOf } from '../../foundation/base/addresses.ts'
import { loginBytes } from '../../foundation/config/issuers.ts'
import { checkRoutes } from '../../foundation/config/routes.ts'
import type { HttpHost } from './http-host.ts'
import { guardPeers, type ServerTls } from '../transport/tls.ts'
import { keepTicketKeys } from '../transport/tls-tickets.ts'
import type { WaitingSockets } from '../transport/waiting-sockets.ts'
import { headerProblem, MAX_HEADERS, SECURITY_HEADERS, rejectHeaderOverflow } from './headers.ts'
import { limitPipelines, rejectIfPipelined } from './pipelines.ts'
import { keepProxiesConnected } from './proxy/idle.ts'
import { proxyTrustOf, readForwarded } from './proxy/trust.ts'
import { NO_COMPILERS } from './schema-compilers.ts'
import { endInTime, REQUEST_TIMEOUT_MS } from './stalled.ts'
import { isUpgrade } from './websocket/endpoint.ts'

/** Limits on requests: slow or endless ones must not hold sockets and memory. */
const HEADERS_TIMEOUT_MS = 5_000
const HANDSHAKE_TIMEOUT_MS = 5_000
/** Between two requests, except for trusted proxies. */
const KEEP_ALIVE_TIMEOUT_MS = 5_000
/** Without a byte in either direction: a peer that does not read its answer. */
const STALL_TIMEOUT_MS = 10_000
const CHECKING_INTERVAL_MS = 1_000
const MAX_BODY_BYTES = 65_536

const ownServers = new WeakSet<object>()

/** Reports whether {@link createHttpServer} has made a server, and not an embedding application. */
export function isOwnServer(server: object): boolean {
  return ownServers.has(server)
}

/**
 * Makes an HTTP server with this project's limits and headers, and no routes.
 *
 * @param waiting Its connections that are no WebSockets.
 * @param tls Undefined is plain HTTP.
 * @throws RespcastError `ERR_CONFIG`: two routes of the listener would collide.
 */
export function createHttpServer(
  core: Pick<HttpHost, 'admission' | 'config' | 'log'>,
  listener: 'public' | 'admin',
  waiting: WaitingSockets,
  tls: ServerTls | undefined,
  rewriteUrl?: (request: IncomingMessage) => string,
): FastifyInstance {
  checkRoutes(core.config, listener)
  // A count of hops describes the way to the public listener only.
  const trustProxy =
    listener === 'public' ? proxyTrustOf(core.config) : trustOf(core.config.list('trusted-proxies'))
  const options = {
    // Requests are not logged: a line with a query string could hold a token.
    logger: false,
    trustProxy,
    bodyLimit: MAX_BODY_BYTES,
    requestTimeout: REQUEST_TIMEOUT_MS,
    connectionTimeout: STALL_TIMEOUT_MS,
    keepAliveTimeout: KEEP_ALIVE_TIMEOUT_MS,
    forceCloseConnections: true,
    // Routes reject new clients themselves. Fastify's own 503 would stop an EventSource for good.
    return503OnClosing: listener === 'admin',
    schemaController: NO_COMPILERS,
    frameworkErrors: refuseAddress,
    // A base URL that ends in a slash doubles the one before `api`.
    rewriteUrl: (request: IncomingMessage) =>
      (rewriteUrl?.(request) ?? request.url ?? '').replace(/\/(?=\/api\/\w+$)/, ''),
  }
  const http = {
    // Only WebSockets are upgrades. Java's HttpClient and `curl --http2` offer h2c with ordinary requests (RFC 9110 section 7.8).
    shouldUpgradeCallback: isUpgrade,
    headersTimeout: HEADERS_TIMEOUT_MS,
    requestTimeout: REQUEST_TIMEOUT_MS,
    connectionsCheckingInterval: CHECKING_INTERVAL_MS,
    maxHeaderSize: loginBytes(core.config),
  }
  const app = (
    tls
      ? fastify({ ...options, https: { ...http, ...tls, handshakeTimeout: HANDSHAKE_TIMEOUT_MS } })
      : fastify({ ...options, http })
  ) as FastifyInstance
  ownServers.add(app.server)
  limitPipelines(app.server)
  if (tls) {
    guardPeers(app.server, core.config, tls.auth)
    keepTicketKeys(app.server, tls)
  }
  watchConnections(app, waiting, tls !== undefined, ({ remoteAddress = '' }) => {
    // A proxy opens connections for many. Upgrades that come through it count by the address that it vouches for.
    const isProxy = trustProxy !== false && trustProxy(remoteAddress)
    // At a backend's address too, only the request shows whose connection it is.
    if (isProxy || core.admission.backends.hasBackend(remoteAddress)) return false
    return core.admission.isTooFast('http', remoteAddress)
  })
  if (listener === 'public') readForwarded(app, core.config, core.log)
  if (trustProxy) keepProxiesConnected(app, core.config, trustProxy)
  app.addHook('onRequest', (request, _reply, done) => {
    const { socket } = request.raw
    core.admission.whenDue(
      listener,
      () => {
        // Nobody is left to be answered.
        if (!socket.destroyed) done()
      },
      () => socket.destroy(),
      isUpgrade(request),
    )
  })
  // The runtime drops what goes beyond, an Origin too, so one more has to be seen.
  app.server.maxHeadersCount = MAX_HEADERS + 1
  app.server.prependListener('clientError', rejectHeaderOverflow)
  app.addHook('onRequest', (request, reply, done) => {
    const problem = headerProblem(request.raw.rawHeaders)
    if (problem === undefined) {
      done()
      return
    }
    const { status, error } = problem
    void reply.code(status).header('connection', 'close').send({ error })
  })
  endRefusedUpgrades(app)
  app.addHook('onSend', (_request, reply, payload, done) => {
    void reply.headers(SECURITY_HEADERS)
    done(null, payload)
  })
  app.setNotFoundHandler((_request, reply) => reply.code(404).send({ error: 'not found' }))
  app.setErrorHandler((error: { statusCode?: number; code?: string }, _request, reply) => {
    if (error.code === 'EMFILE' || error.code === 'ENFILE') {
      return reply
        .code(503)
        .header('retry-after', '5')
        .send({ error: 'server at capacity, try again later' })
    }
    const status = error.statusCode ?? 500
    if (status >= 500) core.log.error({ err: error }, 'HTTP request failed')
    return reply.code(status).send({ error: status >= 500 ? 'internal error' : 'bad request' })
  })
  return app
}

/**
 * Counts the connections of a server, and closes those that have waited longest where there are too many.
 *
 * @param isSecure The server speaks TLS.
 * @param isTooFast One whose address opens too many, which is closed at once.
 */
function watchConnections(
  app: FastifyInstance,
  waiting: WaitingSockets,
  isSecure: boolean,
  isTooFast: (socket: IncomingMessage['socket']) => boolean,
): void {
  const { server } = app
  server.on('connection', (socket: IncomingMessage['socket']) => {
    if (isTooFast(socket)) socket.destroy()
    else waiting.add(socket, isSecure)
  })
  server.on('request', (request, response) => {
    const { socket } = request
    waiting.startRequest(socket)
    response.once('close', () => waiting.endRequest(socket))
  })
  server.on('upgrade', (request: IncomingMessage) => waiting.startRequest(request.socket))
  // The framework listens for errors until the server listens. One to accept a connection, for want of descriptors, ends nothing.
  server.on('error', () => {})
}

/**
 * Answers a request whose address cannot be decoded, which reaches no hook. The runtime has let go of the socket of an upgrade:
 * nobody else would end it.
 */
function refuseAddress(error: FastifyError, request: FastifyRequest, reply: FastifyReply): void {
  reply.raw.once('finish', () => request.raw.socket.destroySoon())
  void reply
    .code(error.statusCode ?? 500)
    .header('connection', 'close')
    .send({ error: 'bad request' })
}

/**
 * Ends the sockets of upgrades that are refused by a hook or a handler, or that nothing answers in time. The runtime lets go of a
 * socket at its upgrade, with all of its deadlines, and @fastify/websocket ends only those that its own hook has seen.
 */
function endRefusedUpgrades(app: FastifyInstance): void {
  const upgrades = new WeakSet<IncomingMessage>()
  app.server.on('upgrade', (request: IncomingMessage) => {
    upgrades.add(request)
    endInTime(request.socket)
    rejectIfPipelined(request.socket)
  })
  app.addHook('onResponse', (request, _reply, done) => {
    if (upgrades.has(request.raw)) request.raw.socket.destroySoon()
    done()
  })
}
