import type { Socket } from 'node:net'
import { WebSocket, type RawData } from 'ws'
import type { Scheduler } from '../../foundation/base/scheduler.ts'
import { CLOSES } from '../../access/client/close.ts'
import type { OutputGuard } from '../../access/client/output-limits.ts'
import type { WebSocketClose } from '../../core/delivery/sink.ts'
import type { Connection } from './connection.ts'
import { FrameReader, type FrameReceiver } from './frame-reader.ts'
import type { KeepAlive, Pingable } from './keep-alive.ts'
import { hasSoundParser } from './raw-socket.ts'
import { SocketSink } from './socket-sink.ts'

/** RFC 6455 section 7.4.1. */
const NORMAL_CLOSURE = 1000
const ABNORMAL_CLOSURE = 1006
const MESSAGE_TOO_BIG = 1009

/** ws's codes for a message over `ws-max-payload`, and for one over 2^53 bytes. */
const TOO_LARGE: readonly string[] = [
  'WS_ERR_UNSUPPORTED_MESSAGE_LENGTH',
  'WS_ERR_UNSUPPORTED_DATA_PAYLOAD_LENGTH',
]

/** ws's codes for frames that it does not take begin so; those of sockets do not. */
const FRAME_ERROR = 'WS_ERR_'

/** Pings and pongs that a peer may send: a burst, and so many a second after it. */
const CONTROL_BURST = 30
const CONTROLS_PER_SECOND = 10

/**
 * Sink of a WebSocket. ws writes its own frames at once, so ours never mix with them, and frames can be shared between
 * clients and written to the socket.
 */
export class WebSocketSink extends SocketSink {
  override readonly framed: boolean = true
  readonly compresses: boolean
  readonly maxPayload: number
  readonly #webSocket: WebSocket

  /** @param socket The socket that was upgraded. */
  constructor(webSocket: WebSocket, socket: Socket, maxPayload: number) {
    super(socket)
    this.compresses = webSocket.extensions === 'permessage-deflate'
    this.maxPayload = maxPayload
    this.#webSocket = webSocket
  }

  override write(buffers: readonly Buffer[]): boolean {
    // No frame may follow a close frame (RFC 6455 section 5.5.1).
    if (this.#webSocket.readyState !== this.#webSocket.OPEN) return true
    return super.write(buffers)
  }

  override end(close: WebSocketClose | undefined): void {
    this.#webSocket.close(close?.code ?? NORMAL_CLOSURE, close?.reason ?? '')
  }

  override terminate(): void {
    this.#webSocket.terminate()
  }

  override pause(): void {
    this.#webSocket.pause()
  }

  override resume(): void {
    this.#webSocket.resume()
  }
}

/** Environment that all WebSockets share. */
export interface WebSocketHost {
  readonly keepAlive: KeepAlive
  readonly guard: Pick<OutputGuard, 'closeUnresponsive'>
  readonly scheduler: Pick<Scheduler, 'enqueue'>
  /** Monotonic milliseconds. */
  readonly nowMs: () => number
  /** The close reason for a message over `ws-max-payload` before the login. */
  readonly tokenSizeAdvice: () => string
}

interface Linked {
  link?: WebSocketLink | undefined
}

/** A WebSocket with its link, so that listeners need not be made for each. */
export class ServedWebSocket extends WebSocket implements Linked {
  link: WebSocketLink | undefined

  /** ws gives no reason when it closes for an oversized message. */
  override close(code?: number, reason?: string | Buffer): void {
    super.close(code, reason ?? (code === MESSAGE_TOO_BIG ? this.link?.tooBigReason : undefined))
  }
}

/**
 * Connects a WebSocket that was just accepted to its connection. Must run in the turn in which it was accepted, else its
 * first messages are lost.
 */
export function serveWebSocket(
  webSocket: ServedWebSocket,
  connection: Connection,
  host: WebSocketHost,
): void {
  webSocket.link = new WebSocketLink(webSocket, connection, host)
  webSocket.on('message', onMessage).on('pong', onControl).on('ping', onControl)
  webSocket.on('error', onError).on('close', onClose)
  host.keepAlive.add(webSocket.link)
}

/**
 * Reads the socket of a WebSocket without compression, and takes plain binary messages of a client that has logged in past ws. Its
 * streams allocate for each read and each message.
 */
export class DirectInput implements FrameReceiver {
  readonly #webSocket: ServedWebSocket
  readonly #socket: Socket
  readonly #maxPayload: number
  readonly #frames = new FrameReader(this)

  /** @param maxPayload The limit that ws has for it, in bytes. */
  constructor(webSocket: ServedWebSocket, socket: Socket, maxPayload: number) {
    this.#webSocket = webSocket
    this.#socket = socket
    this.#maxPayload = maxPayload
  }

  receiveLent(chunk: Buffer): void {
    this.#frames.read(chunk)
  }

  get directBytes(): number {
    const { readyState, link } = this.#webSocket
    const isSound = readyState === WebSocket.OPEN && hasSoundParser(this.#webSocket)
    return isSound && link?.isLoggedIn === true ? this.#maxPayload : -1
  }

  receivePayloads(payloads: Buffer): void {
    this.#webSocket.link?.receivedLent(payloads)
  }

  receiveFrames(frames: Buffer): void {
    this.#socket.emit('data', frames)
  }
}

function onMessage(this: WebSocket & Linked, data: RawData, isBinary: boolean): void {
  // ws is configured to give buffers, with fragments joined.
  this.link?.received(data as Buffer, !isBinary)
}

function onControl(this: WebSocket & Linked): void {
  this.link?.controlled()
}

function onError(this: WebSocket & Linked, error: NodeJS.ErrnoException): void {
  this.link?.failed(error)
}

function onClose(this: WebSocket & Linked, code: number): void {
  this.link?.closed(code)
}

/** Passes messages of a WebSocket to its connection, and watches the peer for signs of life and for too many control frames. */
class WebSocketLink implements Pingable {
  dueMs = 0
  pingedMs = 0
  readonly #webSocket: WebSocket
  readonly #connection: Connection
  readonly #host: WebSocketHost
  #controls = CONTROL_BURST
  #lastControlMs: number
  /** Time at which the peer last sent something: own writes are no sign of life. */
  #heardMs: number

  constructor(webSocket: WebSocket, connection: Connection, host: WebSocketHost) {
    this.#webSocket = webSocket
    this.#connection = connection
    this.#host = host
    this.#lastControlMs = host.nowMs()
    this.#heardMs = this.#lastControlMs
  }

  ping(): void {
    if (this.#webSocket.readyState === this.#webSocket.OPEN) this.#webSocket.ping()
    this.#connection.client.output.pacer?.checkpoint()
  }

  dead(): void {
    const { client } = this.#connection
    this.#host.guard.closeUnresponsive(client)
    client.output.terminate()
  }

  lastHeardMs(): number {
    const { awaitsHook, isHeld, output } = this.#connection.client
    // Its pongs are not read, and it is the backend that is slow.
    if (awaitsHook) return (this.#heardMs = this.#host.nowMs())
    // While a command waits behind large replies, pongs are not read. That the peer takes those replies shows that it is alive.
    return isHeld && output.requested ? Math.max(this.#heardMs, output.lastWriteMs) : this.#heardMs
  }

  received(message: Buffer, isText: boolean): void {
    this.#heard()
    this.#connection.receive(message, isText)
    this.#yieldIfClosed()
  }

  get tooBigReason(): string | undefined {
    return this.isLoggedIn ? undefined : this.#host.tokenSizeAdvice()
  }

  /** Limits before the login count message by message. */
  get isLoggedIn(): boolean {
    return this.#connection.client.authenticated
  }

  /** Takes the payloads of binary messages, which are overwritten as soon as it returns. */
  receivedLent(payloads: Buffer): void {
    this.#connection.receiveLent(payloads)
    this.#heardMs = this.#connection.client.lastHeardMs
    this.#yieldIfClosed()
  }

  /**
   * A ping or a pong: a sign of life. Closes a peer that sends too many, asked
   * for or not.
   */
  controlled(): void {
    this.#heard()
    const nowMs = this.#heardMs
    const { client } = this.#connection
    client.lastHeardMs = nowMs
    const earned = ((nowMs - this.#lastControlMs) / 1000) * CONTROLS_PER_SECOND
    this.#controls = Math.min(CONTROL_BURST, this.#controls + earned) - 1
    this.#lastControlMs = nowMs
    if (this.#controls < 0) client.close(CLOSES.pingFlood)
    this.#yieldIfClosed()
  }

  /**
   * ws has closed by itself, with the code of RFC 6455, because of a frame that breaks the protocol. The client is closed in
   * the same turn: nothing that it still has waiting is executed, and nobody publishes to it.
   */
  failed({ code = '' }: NodeJS.ErrnoException): void {
    if (!code.startsWith(FRAME_ERROR)) return
    const cause = TOO_LARGE.includes(code) ? CLOSES.messageTooLarge : CLOSES.badFrame
    this.#connection.client.close(cause)
  }

  closed(code: number): void {
    this.#host.keepAlive.remove(this)
    if (code === ABNORMAL_CLOSURE) this.#connection.peerClosed()
    else this.#connection.peerLeft()
  }

  /**
   * A closed client has no turn budget, but its input is parsed until its close frame. Unless the socket is paused, Node.js reads
   * up to 2 MB of it in one event-loop iteration.
   */
  #yieldIfClosed(): void {
    if (!this.#connection.client.closed || this.#webSocket.isPaused) return
    this.#webSocket.pause()
    this.#host.scheduler.enqueue('closing WebSockets', () => this.#webSocket.resume())
  }

  #heard(): void {
    this.#heardMs = this.#host.nowMs()
  }
}
