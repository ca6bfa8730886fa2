import type { IncomingMessage } from 'node:http'
import { Socket } from 'node:net'
import type { FastifyReply, FastifyRequest } from 'fastify'
import type { Identity } from '../../../access/acl/authorize.ts'
import type { LoginAttempt } from '../../../access/auth/backend-logins.ts'
import { hostAndPort, LocalAddress } from '../../../foundation/base/addresses.ts'
import { CLOSES } from '../../../access/client/close.ts'
import type { Caller } from '../../transport/caller.ts'
import { EventSink } from '../../transport/event-sink.ts'
import { connectBackend, connectCaller, type ReceptionHost } from '../../transport/reception.ts'
import { NO_PASSWORD, TOO_MANY_FAILURES } from '../api/access.ts'
import { authenticate, NO_AUTH } from '../access/authenticate.ts'
import { basicOf } from '../access/credentials.ts'
import { refusalOfRate, rejectionRefusal, tokenOf, type Entrance } from '../access/entrance.ts'
import { carrierOf } from '../events/carrier.ts'
import { warnOfSharedAddress } from '../proxy/shared-address.ts'
import { DISCONNECTED, failureOf, failureOfLine, type Failure, isFailure } from '../failure.ts'
import type { HttpHost } from '../http-host.ts'
import type { ClientRoute } from './route.ts'

type Kind = ClientRoute['kind']

/** A listener whose requests become clients. */
export type ClientEntrance = Entrance<ReceptionHost & Pick<HttpHost, 'sharedClock' | 'startup'>>

/** The client of a connection, as long as its requests bring the same credentials. */
interface Lasting {
  /** The headers that it logged in with. */
  readonly credentials: string
  /** The peer, behind a trusted proxy too. */
  readonly ip: string
  readonly caller: Caller
  /** Undefined until it has logged in. */
  identity: Identity | undefined
  /** The failure of its login, once that is over. */
  readonly login: Promise<Failure | undefined>
}

/**
 * Admits requests and logs them in. One login serves a connection (keep-alive) until the credentials change, the session is revoked or
 * expires, or its grants change: then the next request logs in anew, and learns why it cannot. An event stream has a client of its own.
 */
export class Logins {
  readonly #entrance: ClientEntrance
  readonly #core: ClientEntrance['core']
  readonly #local = new LocalAddress()
  readonly #bySocket = new WeakMap<object, Lasting>()

  constructor(entrance: ClientEntrance) {
    this.#entrance = entrance
    this.#core = entrance.core
  }

  /** The client of a request that is no stream, if its connection has one that may serve it. */
  known(request: FastifyRequest, ip: string, kind: Kind): Caller | undefined {
    const lasting = this.#bySocket.get(request.raw.socket)
    if (lasting === undefined || lasting.identity === undefined) return undefined
    return this.#serves(lasting, request, ip, kind) ? lasting.caller : undefined
  }

  async login(
    request: FastifyRequest,
    reply: FastifyReply,
    ip: string,
    kind: Kind,
  ): Promise<Caller | Failure> {
    const isStream = kind === 'stream'
    const { socket } = request.raw
    if (socket.destroyed) return DISCONNECTED
    const before = this.#bySocket.get(socket)
    if (before !== undefined && !isStream && this.#serves(before, request, ip, kind)) {
      return (await before.login) ?? before.caller
    }
    before?.caller.client.close(CLOSES.peerEnded)
    const attempt = kind === 'operation' ? this.#countBackend(request, ip) : undefined
    if (attempt && isFailure(attempt)) return attempt
    const caller = this.#connect(request, ip, kind)
    if (isFailure(caller)) return caller
    // An EventSource cannot send headers.
    const login = authenticate(this.#entrance, request, caller.client, { query: isStream })
    const lasting: Lasting = {
      credentials: credentialsOf(request),
      ip,
      caller,
      identity: undefined,
      login,
    }
    if (isStream) {
      // Not a closure, which would keep the request for as long as the stream lasts.
      socket.once('close', caller.client.peerClosed.bind(caller.client))
    } else {
      if (before === undefined) this.#endWith(socket, reply)
      this.#bySocket.set(socket, lasting)
    }
    const failure = await login
    attempt?.end(failure === undefined)
    if (failure) {
      caller.client.close(CLOSES.quit)
      return failure
    }
    lasting.identity = caller.client.identity
    // New connections must not evict a long poll. `maxclients` bounds these.
    if (kind === 'operation') this.#entrance.waiting?.release(socket)
    return caller
  }

  #countBackend({ headers }: FastifyRequest, ip: string): LoginAttempt | Failure {
    const { admission } = this.#core
    const basic = basicOf(headers.authorization)
    if (basic === undefined) return NO_PASSWORD
    const attempt = admission.backends.begin(ip, basic)
    if (attempt === undefined) admission.countTooFast('http', ip)
    return attempt ?? TOO_MANY_FAILURES
  }

  #connect(request: FastifyRequest, ip: string, kind: Kind): Caller | Failure {
    const isBackend = kind === 'operation'
    const isStream = kind === 'stream'
    const { listener, isExposed } = this.#entrance
    const core = this.#core
    const { socket } = request.raw
    const token = tokenOf(request, core, { query: isStream })
    const hasCredentials =
      token !== undefined || basicOf(request.headers.authorization) !== undefined
    if (!hasCredentials) return failureOfLine(NO_AUTH)
    const tooFast = !isBackend && refusalOfRate(request, ip, this.#entrance)
    if (tooFast) return failureOf(tooFast)
    const transport = isStream ? 'sse' : 'http'
    const rejection = core.admission.admit({ transport, ip, listener, isExposed, isBackend, token })
    if (rejection) return failureOf(rejectionRefusal(rejection))
    const peer = {
      listener,
      isExposed,
      address: hostAndPort(ip, socket.remotePort ?? 0),
      localAddress: this.#local.of(socket),
      origin: request.headers.origin,
    } as const
    if (isBackend) return connectBackend(core, peer)
    if (!isStream) return connectCaller(core, peer)
    const caller = connectCaller(core, peer, new EventSink(carrierOf(request.raw)))
    core.admission.joined(caller.client, ip)
    warnOfSharedAddress(caller.client, request, this.#entrance)
    return caller
  }

  /** Ends whichever client a connection has when it closes. */
  #endWith(socket: IncomingMessage['socket'], reply: FastifyReply): void {
    const release = (): void => this.#bySocket.get(socket)?.caller.client.peerClosed()
    if (socket instanceof Socket) socket.once('close', release)
    // The mock socket of `inject` never closes.
    else reply.raw.once('finish', release)
  }

  #serves(
    lasting: Lasting,
    request: Pick<IncomingMessage, 'headers'>,
    ip: string,
    kind: Kind,
  ): boolean {
    const { client } = lasting.caller
    // The backend API and the other routes admit different users, so a login for one is not valid for the other.
    if ((client.origin.transport === 'api') !== (kind === 'operation')) return false
    if (client.closed || lasting.ip !== ip || lasting.credentials !== credentialsOf(request)) {
      return false
    }
    if (lasting.identity === undefined) return true
    const { identity } = client
    // Whatever has changed about it, a login decides with which grants it goes on, if it does.
    if (identity !== lasting.identity) return false
    return (
      identity.token === undefined || identity.token.expiresAtMs > this.#core.sharedClock.wallMs()
    )
  }
}

/** The headers that a login depends on. */
function credentialsOf({ headers }: Pick<IncomingMessage, 'headers'>): string {
  return headers.cookie === undefined
    ? (headers.authorization ?? '')
    : `${headers.authorization ?? ''}\n${headers.cookie}`
}
