import type { Identity } from '../acl/authorize.ts'
import type { Timer } from '../../foundation/base/clock.ts'
import type { BufferClass } from '../../foundation/config/values.ts'
import {
  type Encoding,
  type Overlay,
  type Subscriber,
  Subscriptions,
} from '../../core/pubsub/subscriber.ts'
import type { Protocol } from '../../core/resp/reply-writer.ts'
import { CLOSES, type CloseCause } from './close.ts'
import type { PublishesInFlight } from './in-flight.ts'
import type { ClientLimits } from './limits.ts'
import type { ClientRates } from './rates.ts'
import type { Flusher } from '../../core/delivery/flusher.ts'
import { Output } from '../../core/delivery/output.ts'
import type { Sink } from '../../core/delivery/sink.ts'
import type { PendingNames } from '../../fleet/broker/broker.ts'

/** Transport of a client: `sse` is a stream of events, `http` a publisher whose messages come in requests, `api` a caller of the backend API. */
export type TransportName = 'tcp' | 'tls' | 'unix' | 'websocket' | 'sse' | 'http' | 'api'

/** Reports whether clients of a transport come by an HTTP listener, and may be untrusted. */
export function comesByHttp(transport: TransportName): boolean {
  return transport === 'websocket' || transport === 'sse' || transport === 'http'
}

/** Origin of a client: its connection and its addresses. */
export interface ClientOrigin {
  readonly id: number
  readonly transport: TransportName
  /** `ip:port`, `[ip]:port` or `path:0`. */
  readonly address: string
  readonly localAddress: string
  /** The listener that accepted it. */
  readonly listener: 'resp' | 'public' | 'admin'
  /** It came to `/admin` on the public port. Until an administrator has logged in, it has the limits of the public listener. */
  readonly isExposed?: boolean | undefined
  /** The browser's Origin header. */
  readonly origin: string | undefined
  /** Monotonic milliseconds. */
  readonly connectedMs: number
}

/** The clients of one address, of WebSockets or of the other transports: one object for all of them. */
export interface Place {
  readonly name: string
  clients: number
}

/** Keeps all clients. */
export interface ClientHost {
  /** The client has just been closed and has to be forgotten everywhere. */
  closed(client: Client, cause: CloseCause): void
  /** The socket of a closed client is gone. */
  gone(client: Client): void
  /** The client has logged in, and was not logged in before. */
  loggedIn(client: Client): void
  /** The client has to log in: it was just made, or has sent RESET. */
  loggedOut(client: Client): void
}

/**
 * The options of CLIENT TRACKING. They are kept and shown, and have no effect, since there are no keys whose
 * changes could be reported. Replaced as a whole by each CLIENT TRACKING ON.
 */
export interface Tracking {
  readonly broadcast: boolean
  readonly mode: 'optin' | 'optout' | undefined
  readonly noLoop: boolean
  /** Id of the client that would get the invalidations; 0 is this one. */
  readonly redirect: number
  /** Byte strings, in byte order. */
  readonly prefixes: readonly string[]
  /** The client's count of commands at its last CLIENT CACHING: that one holds for the next command. */
  cachingAt: number | undefined
  /** The client that {@link redirect} names is gone. */
  isBroken: boolean
}

/** The keys of WATCH. They are counted and shown: no key ever changes. */
export interface Watched {
  /** Byte strings, each after its database and a colon. */
  readonly keys: Set<string>
  /** Bytes of the keys. */
  bytes: number
}

/** The size of the commands queued since MULTI. The command layer keeps the commands themselves. */
export interface OpenTransaction {
  readonly length: number
  readonly bytes: number
}

/** An XREAD that waits for a message. Both functions act after the current event. */
export interface BlockedRead {
  /** Byte strings. */
  readonly channels: readonly string[]
  /** Has it authorized and tried again. */
  wake(): void
  /** Ends it as a timeout does, or with an error. */
  end(isError: boolean): void
}

/** CLIENT REPLY. */
type ReplyMode = 'on' | 'off' | 'skip-next' | 'skip-this'

/**
 * One connection's state, the same for TCP and WebSocket: its identity, its subscriptions, its output.
 *
 * Once `closed` is set nothing more is executed for it and nothing reaches it, even while its socket is still open.
 */
export class Client implements Subscriber {
  readonly origin: ClientOrigin
  readonly limits: ClientLimits
  readonly subscriptions = new Subscriptions()
  readonly output: Output<Client>
  /** Counts its address; undefined for a Unix socket. */
  place: Place | undefined

  protocol: Protocol
  identity: Identity
  /** Logged in, or the default user needed no password when the connection was made. */
  authenticated = false
  /** Counts logins: an answer that arrives for an older one is void. */
  authEpoch = 0
  /** When it has to have logged in; undefined once it has. */
  deadline: Timer | undefined
  name = ''
  libraryName = ''
  libraryVersion = ''
  database = 0
  replyMode: ReplyMode = 'on'
  transaction: OpenTransaction | undefined
  /** Made by the first message that the upstream answers later. */
  inFlight: PublishesInFlight | undefined
  /** Of a WebSocket or a token session over RESP, once a rate is set. */
  rates: ClientRates | undefined
  /** Names that its command waits for. */
  pendingNames: PendingNames | undefined
  /** Made by the first WATCH, until the next transaction ends. */
  watched: Watched | undefined
  overlay: Overlay | undefined
  /** It has sent `PING respcast-recheck`, so a channel's recheck need not close it. */
  followsRechecks = false
  /** Full name of the last command. */
  lastCommand = ''
  /** Monotonic milliseconds of the last byte received. */
  lastHeardMs: number
  bytesIn = 0
  /** Bytes received that are not part of a finished request. */
  queryBytes = 0
  commands = 0
  /**
   * Work since its last turn, in microseconds: the time of its commands, and at least 1 for each. See `ws-turn-budget` and
   * `tcp-turn-budget`.
   */
  work = 0
  noEvict = false
  noTouch = false
  /** It watches all commands (MONITOR). */
  isMonitor = false
  /** Its command waits for the end of CLIENT PAUSE, the upstream, a publish hook or a message. */
  isHeld = false
  blocked: BlockedRead | undefined
  /** The number up to which its last XREAD has read each channel. */
  lastRead: readonly { readonly channel: string; readonly number: number }[] | undefined
  /** A publish hook is deciding about its message. */
  awaitsHook = false
  /** The peer sends nothing more. */
  hasEnded = false
  /** What it has sent waits: for the answer to a command, the end of a throttle, or its next turn. */
  isWaiting = false
  /** READONLY, in a cluster. */
  readOnly = false
  tracking: Tracking | undefined

  readonly #host: ClientHost
  #cause: CloseCause | undefined
  #isForgotten = false
  #isSocketGone = false

  constructor(
    origin: ClientOrigin,
    identity: Identity,
    protocol: Protocol,
    limits: ClientLimits,
    sink: Sink,
    flusher: Pick<Flusher<Client>, 'add' | 'addCut'>,
    host: ClientHost,
  ) {
    this.origin = origin
    this.identity = identity
    this.protocol = protocol
    this.limits = limits
    this.lastHeardMs = origin.connectedMs
    this.output = new Output<Client>(this, sink, flusher)
    this.#host = host
  }

  get id(): number {
    return this.origin.id
  }

  get isWebSocket(): boolean {
    return this.origin.transport === 'websocket'
  }

  /** It came by an HTTP listener, whatever it speaks: strangers do, and the limits for them hold. */
  get isWeb(): boolean {
    return comesByHttp(this.origin.transport)
  }

  get isGuest(): boolean {
    return this.identity.token?.isGuest === true
  }

  /** A stream of events has messages in its own encoding, and all else as RESP3 that its sink translates. */
  get encoding(): Encoding {
    return this.origin.transport === 'sse' ? 'events' : this.protocol
  }

  /** It subscribes, or has used XREAD. */
  get isReader(): boolean {
    return this.lastRead !== undefined || this.subscriptions.any
  }

  get closed(): boolean {
    return this.#cause !== undefined
  }

  get closeCause(): CloseCause | undefined {
    return this.#cause
  }

  /** Monotonic milliseconds of the last byte in or out. */
  get lastInteractionMs(): number {
    return Math.max(this.lastHeardMs, this.output.lastWriteMs)
  }

  /** Strangers' connections are. */
  get isMetered(): boolean {
    return this.isWeb
  }

  get maxMessageBytes(): number {
    return this.limits.maxMessageBytes
  }

  /** It has logged in. */
  authenticate(): void {
    if (this.authenticated) return
    this.authenticated = true
    this.#endDeadline()
    this.#host.loggedIn(this)
  }

  /** It has to log in, first of all or again. */
  requireLogin(): void {
    this.authenticated = false
    this.#host.loggedOut(this)
  }

  /** The class of `client-output-buffer-limit` that holds now. */
  get limitClass(): BufferClass {
    if (this.isWeb) return 'websocket'
    return this.subscriptions.any ? 'pubsub' : 'normal'
  }

  /** CLIENT REPLY drops the reply of the command that runs; `skip-next` means the command after it. */
  get isSilent(): boolean {
    return this.replyMode === 'off' || this.replyMode === 'skip-this'
  }

  /** Ends the transaction, executed or not, and with it what WATCH began. */
  endTransaction(): void {
    this.transaction = undefined
    this.watched = undefined
  }

  /**
   * Ends the connection. From now on nothing is executed for it and nothing is delivered to it.
   *
   * A client that ends itself by its own command still gets that command's reply, and those before it.
   *
   * @param lastPush A frame that a WebSocket is still sent even if all else is dropped.
   */
  close(cause: CloseCause, lastPush?: Buffer): void {
    this.cut(cause, lastPush)
    this.forget()
  }

  /**
   * The urgent part of {@link close}. {@link forget} has to follow: until then the client is still listed and counted, though nothing is
   * executed for it or delivered to it. Removing it from all tables takes three to four times as long.
   */
  cut(cause: CloseCause, lastPush?: Buffer): void {
    if (this.#cause) return
    this.#cause = cause
    this.#endDeadline()
    this.endTransaction()
    if (cause === CLOSES.peerClosed) this.output.terminate()
    else this.output.end(cause, lastPush)
  }

  /** Removes a client that was cut from all tables. Does nothing to any other. */
  forget(): void {
    if (this.#cause === undefined || this.#isForgotten) return
    this.#isForgotten = true
    this.#host.closed(this, this.#cause)
    if (this.#isSocketGone) this.#host.gone(this)
  }

  /** The socket is gone, but the client stays open for the commands that it has sent. */
  outliveSocket(): void {
    this.#isSocketGone = true
  }

  /** The socket is gone. */
  peerClosed(): void {
    this.close(CLOSES.peerClosed)
    this.#host.gone(this)
  }

  #endDeadline(): void {
    this.deadline?.cancel()
    this.deadline = undefined
  }
}
