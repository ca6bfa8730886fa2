import type { IncomingMessage } from 'node:http'
import type { FastifyReply } from 'fastify'
import type { ServerOptions, WebSocket, WebSocketServer } from 'ws'
import { tokenSizeAdvice } from '../../../foundation/config/issuers.ts'
import { offeredCommands, RESP3_SUBPROTOCOL } from '../../../../shared/protocol/subprotocol.ts'
import { hostAndPort, LocalAddress } from '../../../foundation/base/addresses.ts'
import type { KeepAlive } from '../../transport/keep-alive.ts'
import { changeServerOptions, SharedReadBuffer } from '../../transport/raw-socket.ts'
import { connectWebSocket, type ReceptionHost } from '../../transport/reception.ts'
import {
  DirectInput,
  ServedWebSocket,
  serveWebSocket,
  WebSocketSink,
  type WebSocketHost,
} from '../../transport/websocket.ts'
import { offeredSubprotocols, subprotocolProblem } from '../access/credentials.ts'
import { declineSmallWindows, DEFLATE } from './deflate-offers.ts'
import {
  isOwnListener,
  refusalOfCookie,
  refusalOfPlace,
  refusalOfRate,
  rejectionRefusal,
  tokenOf,
  type Entrance,
  type EntranceRequest,
} from '../access/entrance.ts'
import type { Refusal } from '../refusal.ts'
import { headerProblem, peerAddress } from '../headers.ts'
import { warnOfSharedAddress } from '../proxy/shared-address.ts'
import { withHeaders } from '../reply-headers.ts'

/** A listener that accepts WebSockets. */
export interface WebSocketEntrance extends Entrance<
  ReceptionHost & Pick<WebSocketHost, 'scheduler'>
> {
  readonly keepAlive: KeepAlive
}

/** Most fragments of one message, and most chunks in which it arrives: many small ones would cost memory (CVE-2026-48779). */
const MAX_FRAGMENTS = 64
const MAX_BUFFERED_CHUNKS = 1_024

/** Larger messages may arrive in as many chunks as the smallest TCP segments would make of them (RFC 9293: 536 bytes). */
const SEGMENT_BYTES = 536

/** Time for the closing handshake, in ms: a peer that never logs in is gone 7 s after it connected, `auth-timeout` included. */
const CLOSE_TIMEOUT_MS = 1_500

/** Validates the upgrades of one listener, and turns accepted WebSockets into clients. */
export class WebSocketEndpoint {
  readonly #entrance: WebSocketEntrance
  readonly #host: WebSocketHost
  readonly #local = new LocalAddress()
  /** Undefined in an embedding application, whose sockets are read as streams. */
  readonly #input: SharedReadBuffer | undefined

  constructor(entrance: WebSocketEntrance) {
    const { core, keepAlive } = entrance
    this.#entrance = entrance
    this.#host = {
      keepAlive,
      guard: core.guard,
      scheduler: core.scheduler,
      nowMs: () => core.clock.monotonicMs(),
      tokenSizeAdvice: () => tokenSizeAdvice(core.config),
    }
    this.#input = isOwnListener(entrance) ? new SharedReadBuffer() : undefined
  }

  /** Options for the ws server. */
  serverOptions(): Omit<ServerOptions, 'WebSocket'> {
    const { config } = this.#entrance.core
    return withUntyped({
      // The core keeps all clients; ws would add a listener to each.
      clientTracking: false,
      ...messageLimits(config.memory('ws-max-payload')),
      maxFragments: MAX_FRAGMENTS,
      perMessageDeflate: config.boolean('ws-permessage-deflate') && DEFLATE,
      // Without a handler the first name offered would be echoed, even a token.
      handleProtocols: (protocols: Set<string>) =>
        protocols.has(RESP3_SUBPROTOCOL) ? RESP3_SUBPROTOCOL : false,
    })
  }

  /** Applies changes of `ws-max-payload` to new connections. */
  followLimits(server: WebSocketServer): void {
    this.#entrance.core.config.onChange(['ws-max-payload'], (settings) => {
      changeServerOptions(server, messageLimits(settings.memory('ws-max-payload')))
    })
  }

  /** Validates and admits an upgrade. @returns Undefined if it may proceed. */
  refusalOf(request: EntranceRequest): Refusal | undefined {
    const entrance = this.#entrance
    const { core, listener, isExposed } = entrance
    // Of an embedding application's server too, which may keep more headers, or drop some.
    const badHeaders = headerProblem(request.raw.rawHeaders)
    if (badHeaders) return badHeaders
    const ip = peerAddress(request)
    const tooFast = refusalOfRate(request, ip, entrance)
    if (tooFast) return tooFast
    // Node asks for a Host on requests, and not on upgrades (RFC 9112 section 3.2, RFC 6455 section 4.2.1).
    if (request.headers.host === undefined) return { status: 400, error: 'missing Host header' }
    const problem = subprotocolProblem(request.headers['sec-websocket-protocol'])
    if (problem !== undefined) return { status: 400, error: problem }
    const refusal = refusalOfPlace(request, entrance) ?? refusalOfCookie(request, core)
    if (refusal) return refusal
    if (core.config.boolean('ws-permessage-deflate')) declineSmallWindows(request.headers)
    const token = tokenOf(request, core)
    const rejection = core.admission.admit({
      transport: 'websocket',
      ip,
      listener,
      isExposed,
      token,
    })
    return rejection && rejectionRefusal(rejection)
  }

  /** Makes a client of a WebSocket that a server with {@link serverOptions} has just accepted. */
  accept(accepted: WebSocket, request: EntranceRequest): void {
    const webSocket = accepted as ServedWebSocket
    const { core, listener, isExposed, waiting } = this.#entrance
    const { socket } = request.raw
    const ip = peerAddress(request)
    waiting?.release(socket)
    const maxPayload = core.config.memory('ws-max-payload')
    const sink = new WebSocketSink(webSocket, socket, maxPayload)
    // Before the login pauses it: a stream that is paused goes on reading.
    // ws inflates asynchronously, so with compression a direct message could overtake an earlier one.
    if (!sink.compresses)
      this.#input?.divert(socket, new DirectInput(webSocket, socket, maxPayload))
    const connection = connectWebSocket(
      core,
      {
        listener,
        isExposed,
        address: hostAndPort(ip, socket.remotePort ?? 0),
        localAddress: this.#local.of(socket),
        origin: request.headers.origin,
      },
      sink,
      tokenOf(request, core),
      offeredCommands(offeredSubprotocols(request.headers['sec-websocket-protocol'])),
    )
    core.admission.joined(connection.client, ip)
    warnOfSharedAddress(connection.client, request, this.#entrance)
    serveWebSocket(webSocket, connection, this.#host)
  }
}

/** Limits of ws on the messages of a peer. */
export function messageLimits(maxPayload: number): {
  maxPayload: number
  maxBufferedChunks: number
} {
  return {
    maxPayload,
    maxBufferedChunks: Math.max(MAX_BUFFERED_CHUNKS, Math.ceil(maxPayload / SEGMENT_BYTES)),
  }
}

/** Options that ws's types lack (8.23), or whose class they want to be ws's own. */
function withUntyped<Options extends object>(options: Options): Options {
  return { ...options, closeTimeout: CLOSE_TIMEOUT_MS, WebSocket: ServedWebSocket }
}

/** The response to a plain request at the WebSocket path. Any page may read it, to tell the server from a proxy's error. */
export const NOT_AN_UPGRADE: Refusal = {
  status: 426,
  error: 'this path requires a WebSocket upgrade',
  headers: {
    upgrade: 'websocket',
    'access-control-allow-origin': '*',
    'cache-control': 'no-store',
  },
}

/** Sends a refusal and closes the connection. */
export function refuse(reply: FastifyReply, { status, error, headers }: Refusal): void {
  void withHeaders(reply, { ...headers, connection: 'close' })
    .code(status)
    .send({ error })
}

/** Reports whether a request asks for a WebSocket. */
export function isUpgrade(request: Pick<IncomingMessage, 'headers'>): boolean {
  return request.headers.upgrade?.toLowerCase() === 'websocket'
}
