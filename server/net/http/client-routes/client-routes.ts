import type { FastifyInstance, FastifyReply, FastifyRequest } from 'fastify'
import { CLOSES } from '../../../access/client/close.ts'
import type { Caller } from '../../transport/caller.ts'
import { failureOfPage } from '../api/access.ts'
import { allowPage, answerPreflight } from '../access/cors.ts'
import { refusalOfRequest } from '../access/entrance.ts'
import { EVENT_HEADERS, retryEventOf } from '../events/retry.ts'
import {
  badRequest,
  DISCONNECTED,
  fail,
  failureOf,
  type Failure,
  isFailure,
  withRetry,
} from '../failure.ts'
import { JSON_TYPE, peerAddress } from '../headers.ts'
import { withoutTimeout } from '../stalled.ts'
import { withHeaders } from '../reply-headers.ts'
import { readBodiesAsBytes } from './body.ts'
import { Logins, type ClientEntrance } from './logins.ts'
import { RequestRates } from './rates.ts'
import type { ClientRoute, Exchange } from './route.ts'
import { UnsentResponses } from './unsent.ts'
import { inScope } from '../scope.ts'

declare module 'fastify' {
  interface FastifyRequest {
    /** Set by the hook of routes that run commands. `input` is undefined while the body is unread. */
    respcastEntry:
      | {
          readonly caller: Caller
          readonly input: object | undefined
          readonly maxBodyBytes: number
        }
      | undefined
  }
}

const NO_BODY = Buffer.alloc(0)

const COMPRESSED: Failure = {
  status: 415,
  code: 'UNSUPPORTED',
  message: 'compressed request bodies are not supported',
}

function isPost({ kind }: Pick<ClientRoute, 'kind'>): boolean {
  return kind === 'write' || kind === 'operation'
}

/** The routes of a listener that run commands, and the checks that they share: origin, rates, admission, login and sizes. */
export class ClientRoutes {
  readonly #entrance: ClientEntrance
  readonly #core: ClientEntrance['core']
  readonly #logins: Logins
  /** A stream is a connection, and has the rates of those. */
  readonly #rates: Partial<Record<ClientRoute['kind'], RequestRates>>
  readonly #unsent: UnsentResponses

  constructor(entrance: ClientEntrance) {
    const { core } = entrance
    this.#entrance = entrance
    this.#core = core
    this.#logins = new Logins(entrance)
    this.#rates = {
      write: new RequestRates(core, 'too many messages'),
      read: new RequestRates(core, 'too many history requests'),
    }
    this.#unsent = new UnsentResponses(core)
  }

  async open(app: FastifyInstance, routes: readonly ClientRoute[]): Promise<void> {
    // The scope keeps the body parser away from an embedding application.
    await inScope(app, async (scope) => {
      scope.decorateRequest('respcastEntry', undefined)
      readBodiesAsBytes(
        scope,
        (request) => request.respcastEntry?.maxBodyBytes ?? this.#maxBodyBytes(),
      )
      for (const route of routes) {
        const { kind, url, operation } = route
        const method = isPost(route) ? 'POST' : 'GET'
        const hook = (request: FastifyRequest, reply: FastifyReply, done: () => void): void =>
          this.#enter(route, request, reply, done)
        if (kind !== 'operation')
          scope.options(url, (request, reply) =>
            answerPreflight(request, reply, this.#entrance, method),
          )
        scope.route({
          method,
          url,
          exposeHeadRoute: false,
          config: { respcastOperation: operation },
          // A POST logs in before its body is read. A GET does so after all hooks of an embedding application.
          ...(method === 'POST' ? { onRequest: hook } : { preHandler: hook }),
          handler: (request, reply) => {
            this.#handle(route, request, reply).catch((error: unknown) => reply.send(error))
          },
        })
      }
    })
  }

  /** The hook: lets a request in and gives it a client. */
  #enter(route: ClientRoute, request: FastifyRequest, reply: FastifyReply, done: () => void): void {
    const { kind } = route
    if (kind === 'read' && reply.raw.socket === null) {
      // Pipelined: waiting for the responses before it leaves a connection one large response at a time.
      reply.raw.once('socket', () => queueMicrotask(() => this.#enter(route, request, reply, done)))
      return
    }
    this.#entrance.tracing?.startRequest(request, reply)
    if (kind === 'read') void reply.header('cache-control', 'no-store')
    const ip = peerAddress(request)
    const input =
      this.#rejection(route, request, reply, ip) ??
      (isPost(route) ? undefined : route.parse(request, NO_BODY))
    if (input && isFailure(input)) return this.#reject(route, request, reply, input)
    const entered = (caller: Caller | Failure): void => {
      if (isFailure(caller)) return this.#reject(route, request, reply, caller)
      request.respcastEntry = { caller, input, maxBodyBytes: this.#maxBodyBytes(route) }
      done()
    }
    const known = kind === 'stream' ? undefined : this.#logins.known(request, ip, kind)
    if (known) return entered(known)
    this.#logins
      .login(request, reply, ip, kind)
      .then(entered)
      .catch((error: unknown) => reply.send(error))
  }

  #maxBodyBytes(route?: ClientRoute): number {
    return Math.max(this.#core.config.memory('http-max-payload'), route?.allowedBytes ?? 0)
  }

  #rejection(
    { kind }: ClientRoute,
    request: FastifyRequest,
    reply: FastifyReply,
    ip: string,
  ): Failure | undefined {
    if (request.raw.socket.destroyed) return DISCONNECTED
    const fromPage = kind === 'operation' && failureOfPage(request.headers)
    if (fromPage) return fromPage
    const refusal = refusalOfRequest(request, this.#entrance, kind !== 'operation')
    if (refusal) return failureOf(refusal)
    allowPage(request, reply, this.#core)
    // Responses before it are still on their way, and events would mix with them.
    if (kind === 'stream' && reply.raw.socket === null) {
      return badRequest('an event stream requires a dedicated connection')
    }
    const isCompressed = (request.headers['content-encoding'] ?? 'identity') !== 'identity'
    return (
      this.#rates[kind]?.countAddress(ip) ??
      (isPost({ kind }) && isCompressed ? COMPRESSED : undefined)
    )
  }

  async #handle(route: ClientRoute, request: FastifyRequest, reply: FastifyReply): Promise<void> {
    const { body, respcastEntry: entry } = request
    if (entry === undefined) throw new Error('the request has not passed the hook')
    if (body === null) {
      const message = `the request body exceeds ${entry.maxBodyBytes} bytes (http-max-payload)`
      const { address } = entry.caller.client.origin
      this.#core.peerLog.write('bodyTooLarge', () => ({ limit: entry.maxBodyBytes, address }))
      return this.#reject(route, request, reply, { status: 413, code: 'TOOLARGE', message })
    }
    const { caller } = entry
    const bytes = body instanceof Buffer ? body : NO_BODY
    caller.client.bytesIn += bytes.length
    this.#core.counters.bytesIn += bytes.length
    const input = entry.input ?? route.parse(request, bytes)
    const result = isFailure(input)
      ? input
      : await this.#serve(route, input, { request, reply, caller })
    if (typeof result === 'string' || Buffer.isBuffer(result)) {
      this.#unsent.send(reply.raw, result.length)
      void reply.type(JSON_TYPE).send(result)
    } else if (result) {
      if (route.kind === 'stream') caller.client.close(CLOSES.quit)
      this.#reject(route, request, reply, result, isPost(route))
    }
  }

  #serve(
    route: ClientRoute,
    input: object,
    exchange: Exchange,
  ): ReturnType<ClientRoute['serve']> | Failure {
    const { caller, reply, request } = exchange
    const { name: user } = caller.client.identity.user
    const rates = this.#rates[route.kind]
    const cost = route.cost?.(input) ?? 1
    const tooFast = rates?.countUser(user, cost, caller.client.origin.address)
    if (tooFast) return tooFast
    if (cost > 0) rates?.refundAddress(caller.client)
    const serve = (): ReturnType<ClientRoute['serve']> =>
      withoutTimeout(reply.raw, route.serve(input, exchange))
    if (route.kind !== 'read') return serve()
    if (request.raw.socket.destroyed) return DISCONNECTED
    return this.#unsent
      .reserve(user, reply.raw, route.responseBytes?.(input), caller.client.isGuest)
      .then((hasRoom) => (hasRoom ? serve() : DISCONNECTED))
  }

  #reject(
    { kind }: ClientRoute,
    request: FastifyRequest,
    reply: FastifyReply,
    failure: Failure,
    isBodyRead = false,
  ): void {
    if (kind === 'stream' && reply.raw.destroyed) return
    const event = kind === 'stream' ? retryEventOf(failure, request.headers.accept) : undefined
    if (event === undefined) {
      void fail(this.#core, reply, kind === 'operation' ? withRetry(failure) : failure, isBodyRead)
      return
    }
    this.#core.counters.countHttpFailure(failure.code)
    void withHeaders(reply, EVENT_HEADERS).send(event)
  }
}
