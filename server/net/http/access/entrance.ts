import type { IncomingMessage } from 'node:http'
import type { Client } from '../../../access/client/client.ts'
import { isLoopback, leavesLoopback, plainAddress } from '../../../foundation/base/addresses.ts'
import { trustedHops } from '../../../foundation/config/listeners.ts'
import type { Rejection } from '../../../commands/stats/counters.ts'
import type { HttpHost } from '../http-host.ts'
import type { WaitingSockets } from '../../transport/waiting-sockets.ts'
import { tokenOfUpgrade } from './credentials.ts'
import { headerProblem, peerAddress } from '../headers.ts'
import { isOriginAllowed } from './origin.ts'
import type { Tracing } from '../tracing.ts'
import type { Refusal } from '../refusal.ts'

/** The parts of the server that the checks of every route use. */
type EntranceHost = Pick<HttpHost, 'admission' | 'config' | 'counters' | 'peerLog'>

/** A way in for clients: a listener, and what judges those who come by it. */
export interface Entrance<Host = unknown> {
  readonly core: EntranceHost & Host
  readonly listener: 'public' | 'admin'
  /** See `ClientOrigin.isExposed`. */
  readonly isExposed?: boolean
  /** The connections of the listener that are no clients; an embedding application counts its own. */
  readonly waiting?: WaitingSockets | undefined
  /** Undefined unless `opentelemetry` is on. */
  readonly tracing?: Tracing | undefined
}

/** Reports whether the listener is the server's own, and not that of an embedding application. */
export function isOwnListener({ waiting }: Entrance): boolean {
  return waiting !== undefined
}

/** The parts of a request that the checks read. */
export interface EntranceRequest {
  readonly raw: Pick<IncomingMessage, 'rawHeaders' | 'socket'>
  readonly headers: IncomingMessage['headers']
  readonly socket: IncomingMessage['socket']
  readonly host: string
  readonly ip: string
  /** Behind trusted proxies: the hops, the nearest first. */
  readonly ips?: string[] | undefined
  readonly query: unknown
}

/** Retry-After of a client that cannot be admitted, in seconds. */
const RETRY_AFTER_SECONDS = 5

/** Counts a new client by its address, unless the listener has counted its connection. */
export function refusalOfRate(
  request: EntranceRequest,
  ip: string,
  { core, waiting, listener, isExposed }: Entrance,
): Refusal | undefined {
  const isUnknownPeer = (listener === 'public' || isExposed) && trustedHops(core.config) > 0
  // The server's own listeners have counted the connections that come from neither a proxy nor a backend's address. With hops, any may.
  const isCounted =
    waiting !== undefined &&
    !isUnknownPeer &&
    !core.admission.backends.hasBackend(ip) &&
    ip === plainAddress(request.raw.socket.remoteAddress ?? '')
  return !isCounted && core.admission.isTooFast('http', ip) ? rejectionRefusal('rate') : undefined
}

/** Judges a request that is no upgrade by all that is known before anybody logs in. */
export function refusalOfRequest(
  request: EntranceRequest,
  entrance: Entrance,
  readsCookie = true,
): Refusal | undefined {
  // The server's own listeners have looked at the headers. An embedding application's may keep more, or drop some.
  const problem = entrance.waiting === undefined ? headerProblem(request.raw.rawHeaders) : undefined
  return (
    problem ??
    refusalOfPlace(request, entrance) ??
    (readsCookie ? refusalOfCookie(request, entrance.core) : undefined)
  )
}

/** Judges by which address of this machine a request came, and from which page. */
export function refusalOfPlace(
  request: EntranceRequest,
  { core: { config, counters, peerLog }, listener }: Entrance,
): Refusal | undefined {
  const { localAddress = '' } = request.raw.socket
  if (listener === 'public' && isUndeclared(localAddress, config.list('http-bind'))) {
    peerLog.write('listenerUndeclared', () => ({ localAddress, address: request.ip }))
    return { status: 403, error: 'this listener accepts local connections only' }
  }
  const { origin } = request.headers
  const allowed = listener === 'public' ? config.list('ws-allowed-origins') : []
  if (!isOriginAllowed({ origin, host: request.host }, allowed)) {
    counters.originsRefused++
    peerLog.write(listener === 'public' ? 'originRefused' : 'adminOriginRefused', () => ({
      origin,
      host: request.host,
      address: peerAddress(request),
    }))
    return { status: 403, error: 'origin not allowed' }
  }
  return undefined
}

/**
 * A browser sends cookies with the requests of any page: one counts as a token only where the page is known. A request for a stream
 * of the own origin has no Origin, but says so (Fetch Metadata).
 */
export function refusalOfCookie(
  request: EntranceRequest,
  core: Pick<HttpHost, 'config'>,
): Refusal | undefined {
  const isAmbient =
    core.config.text('ws-token-cookie') !== '' &&
    request.headers.origin === undefined &&
    request.headers['sec-fetch-site'] !== 'same-origin' &&
    tokenOf(request, core, { cookie: false }) === undefined &&
    tokenOf(request, core) !== undefined
  return isAmbient
    ? { status: 403, error: 'cookie authentication requires an Origin header' }
    : undefined
}

/**
 * Reports whether a connection came in by an address that a configuration for loopback does not know. It may where an application
 * that embeds the server listens elsewhere than it says.
 *
 * @param localAddress Empty for a Unix socket.
 * @param binds `http-bind`.
 */
export function isUndeclared(localAddress: string, binds: readonly string[]): boolean {
  return localAddress !== '' && !isLoopback(localAddress) && !leavesLoopback(binds)
}

/** The answer to a client that admission rejects. */
export function rejectionRefusal(rejection: Rejection): Refusal {
  if (rejection === 'shutdown')
    return { status: 503, error: 'the server is shutting down', headers: { 'retry-after': '1' } }
  const isOfAddress = rejection === 'address' || rejection === 'rate'
  return {
    status: isOfAddress ? 429 : 503,
    error: isOfAddress ? 'too many connections from this address' : 'max number of clients reached',
    headers: { 'retry-after': String(RETRY_AFTER_SECONDS) },
  }
}

/** The answer to a request whose client was closed before it was served. */
export function closedRefusal({ closeCause }: Client): Refusal {
  return rejectionRefusal(closeCause?.name === 'draining' ? 'shutdown' : 'maxclients')
}

/** The token of a request, from wherever the directives allow one. */
export function tokenOf(
  request: EntranceRequest,
  { config }: Pick<HttpHost, 'config'>,
  { cookie = true, query = true } = {},
): string | undefined {
  const { headers } = request
  return tokenOfUpgrade(
    {
      authorization: headers.authorization,
      cookie: headers.cookie,
      subprotocols: headers['sec-websocket-protocol'],
      query: (request.query ?? {}) as Record<string, unknown>,
    },
    {
      cookieName: cookie ? config.text('ws-token-cookie') : '',
      query: query && config.boolean('ws-token-query'),
    },
  )
}
