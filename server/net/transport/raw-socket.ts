/**
 * Socket input that bypasses Node.js streams. This is the only file that uses private APIs of Node.js or ws.
 *
 * Each use has a capability check and a fallback with the same behaviour, and stays only while it gains 20 % or more. Gains were
 * measured on Node.js 24.16, against a build that always takes the fallback.
 *
 * - {@link SharedReadBuffer} uses `_handle.useUserBuffer` and the fields behind the `onread` option.
 *   Gain: 25 % more publishes per CPU second over TCP, in pipelines of 16. Check: {@link CAN_READ_RAW}, then each handle.
 *   Fallback: {@link readAsStream}.
 * - {@link ignoreRequests} replaces a callback of the socket's HTTP parser.
 *   Gain: 7 ms of CPU instead of 101 ms to discard 2,000 pipelined requests. Check: the callback exists.
 *   Fallback: Node.js parses the requests and the caller drops them.
 * - {@link hasSoundParser} reads `_receiver` of a WebSocket, so that the frame reader can bypass ws.
 *   Gain: 66 % more publishes per CPU second, in pipelines of 16. Check: the field exists. Fallback: ws reads every frame.
 * - {@link responseOn} and {@link detachResponse} read `_httpMessage`; the latter calls `detachSocket`.
 *   Gain: 10.6 kB per WebSocket instead of 13.6. Check: the field exists. Fallback: the response stays in memory, and
 *   {@link attachResponse} finds out that the socket is in use.
 *
 * Two uses are not optimizations and have no documented alternative: {@link attachResponse} calls `assignSocket`, as
 * @fastify/websocket does, and {@link changeServerOptions} writes `options` of a ws server. Both are in the published types.
 *
 * {@link serverOf} reads `server` of an accepted socket. Fallback: `embed` finds a server at its next request that is no upgrade.
 * {@link activeServers} calls `process._getActiveHandles`. Fallback: `embed` finds a server when its current request has ended.
 * {@link isReferenced} reads `_unref`. Fallback: `embed` takes a metrics exporter's server for the application's.
 */
import { ServerResponse, type IncomingMessage } from 'node:http'
import { Server, Socket } from 'node:net'
import type { Writable } from 'node:stream'
import { TLSSocket } from 'node:tls'
import type { ServerOptions, WebSocket, WebSocketServer } from 'ws'

/** A socket with the property that the declarations of Node.js leave out: the handle that it reads from. */
interface Handled {
  _handle?: Handle | null
}

/** The handle of a connected socket, as far as it is used. */
interface Handle {
  useUserBuffer?: (buffer: Uint8Array) => void
}

/** A socket that reads into a buffer that it is given. Its constructor makes the fields, empty. */
type RawSocket = Socket & { reader?: LentReader } & Record<symbol, Uint8Array | OnRead | null>

/** Called with the number of bytes that are in the buffer. */
type OnRead = (this: RawSocket, bytes: number) => boolean

const READ_BUFFER_BYTES = 65_536

/** The fields behind the option `onread`: the buffer, and the function. */
const ON_READ = onReadFields()

function onReadFields(): { readonly buffer: symbol; readonly callback: symbol } | undefined {
  const [buffer, callback] = [fieldOf('kBuffer'), fieldOf('kBufferCb')]
  return buffer && callback && { buffer, callback }
}

function fieldOf(name: string): symbol | undefined {
  return Object.getOwnPropertySymbols(new Socket()).find(({ description }) => description === name)
}

/** True if sockets have the fields behind the `onread` option. */
const CAN_READ_RAW = ON_READ !== undefined

/** The runtime's parser of requests: a function for each kind of event, by number. */
interface HttpParser {
  readonly constructor: { readonly kOnHeadersComplete?: number }
  [event: number]: () => number
}

/** A socket of an HTTP server. */
interface HttpSocket {
  readonly parser?: HttpParser | null
  readonly _httpMessage?: ServerResponse | null
}

/**
 * Makes nothing of the requests that were read from a socket of an HTTP server together with the one that is being handled: the socket
 * was destroyed, but its parser would go on.
 */
export function ignoreRequests(socket: Socket & HttpSocket): void {
  const { parser } = socket
  const event = parser?.constructor.kOnHeadersComplete
  if (!parser || event === undefined) return
  const handle = parser[event]
  if (handle === undefined) return
  parser[event] = () => 0
  // The runtime uses parsers again.
  socket.once('close', () => {
    parser[event] = handle
  })
}

/** Returns the server that has accepted a socket. */
export function serverOf(socket: Socket & { server?: unknown }): unknown {
  return socket.server
}

/** Lists the servers that keep the process alive, or whose connections do. A cluster worker has only the connections. */
export function activeServers(): Server[] {
  const runtime: NodeJS.Process & { _getActiveHandles?(): object[] } = process
  return (runtime._getActiveHandles?.() ?? [])
    .map((handle) => (handle instanceof Socket ? serverOf(handle) : handle))
    .filter((each) => each instanceof Server)
}

/** Reports whether a server keeps the process alive while it listens. */
export function isReferenced(server: Server & { readonly _unref?: boolean }): boolean {
  return server._unref !== true
}

/** Returns the response that is being written to a socket of an HTTP server. */
export function responseOn(socket: Socket & HttpSocket): ServerResponse | undefined {
  return socket._httpMessage ?? undefined
}

/** Creates the response to an upgrade request, for which Node.js makes none. @returns Undefined if the socket already has one. */
export function attachResponse(
  request: IncomingMessage,
  socket: Socket,
): ServerResponse | undefined {
  const response = new ServerResponse(request)
  try {
    response.assignSocket(socket)
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code === 'ERR_HTTP_SOCKET_ASSIGNED') return undefined
    throw error
  }
  return response
}

/** Releases the unsent response of an upgraded socket, and with it the request. */
export function detachResponse(socket: Socket): void {
  responseOn(socket)?.detachSocket(socket)
}

/** Reports whether ws has seen no bad frame. Its parser knows a tick before the WebSocket does. */
export function hasSoundParser(webSocket: WebSocket & { readonly _receiver?: Writable }): boolean {
  return webSocket._receiver?.errored === null
}

/** Changes the options that a ws server applies to new connections. */
export function changeServerOptions(server: WebSocketServer, options: ServerOptions): void {
  Object.assign(server.options, options)
}

/** Receiver of the bytes of a socket. */
export interface ByteReader {
  /** Takes bytes that stay as they are. */
  receive(chunk: Buffer): void
  /**
   * Takes bytes that are overwritten as soon as it returns.
   *
   * @param isLast The socket is not read again before the others have had their turn.
   */
  receiveLent(chunk: Buffer, isLast?: boolean): void
  /** Nothing more will come. */
  peerEnded(): void
  /** The socket is gone. */
  peerClosed(): void
}

type LentReader = Pick<ByteReader, 'receiveLent'>

/** A socket, and the function that starts reading from it. Called again, it has another reader go on. */
export interface ReadableSocket {
  readonly socket: Socket
  readonly start: (reader: ByteReader) => void
}

/** The buffer that all sockets of a listener read into, in turn: bytes that are still needed are copied before the next read. */
export class SharedReadBuffer {
  readonly #bytes = Buffer.allocUnsafeSlow(READ_BUFFER_BYTES)
  /** The part that was read into last: peers with a steady pipeline fill as much each time. */
  #part = this.#bytes
  readonly #onRead: OnRead

  constructor() {
    const partOf = (length: number): Buffer => this.#partOf(length)
    this.#onRead = function (length) {
      // The runtime reads on only while reads fill the buffer.
      this.reader?.receiveLent(partOf(length), length < READ_BUFFER_BYTES)
      return true
    }
  }

  /**
   * Reads an accepted socket that has not been read from (`pauseOnConnect`) without a stream; where that cannot be, as a stream.
   *
   * An ordinary socket allocates 64 kB for each read and passes it through a stream.
   *
   * @param isRaw False: read it as a stream in any case.
   */
  readInto(accepted: Socket, isRaw = CAN_READ_RAW): ReadableSocket {
    if (!isRaw || !this.#lendTo(accepted)) return readAsStream(accepted)
    const socket = accepted as RawSocket
    return {
      socket,
      start: (reader) => {
        const isStarted = socket.reader !== undefined
        socket.reader = reader
        if (isStarted) return
        socket.on('end', onEnd).on('close', onClose)
        socket.read(0)
      },
    }
  }

  /**
   * Gives the further bytes of an upgraded socket to `reader` instead of its stream, which still reports their end.
   *
   * @returns False if it stays a stream: it has TLS, or its stream holds bytes already.
   */
  divert(upgraded: Socket, reader: LentReader): boolean {
    if (upgraded instanceof TLSSocket || upgraded.readableLength > 0) return false
    if (!this.#lendTo(upgraded)) return false
    ;(upgraded as RawSocket).reader = reader
    return true
  }

  /**
   * Does what the constructor of a socket does with the option `onread`, which a server cannot hand to it. Another socket for the same
   * handle, made with that option, took 2.3 kB more for each connection.
   */
  #lendTo(accepted: Socket): boolean {
    const { _handle: handle }: Socket & Handled = accepted
    if (ON_READ === undefined || typeof handle?.useUserBuffer !== 'function') return false
    const socket = accepted as RawSocket
    socket[ON_READ.buffer] = this.#bytes
    socket[ON_READ.callback] = this.#onRead
    handle.useUserBuffer(this.#bytes)
    return true
  }

  #partOf(length: number): Buffer {
    if (this.#part.length !== length) this.#part = this.#bytes.subarray(0, length)
    return this.#part
  }
}

function onEnd(this: Socket & { reader?: ByteReader }): void {
  this.reader?.peerEnded()
}

function onClose(this: Socket & { reader?: ByteReader }): void {
  this.reader?.peerClosed()
}

/** Reads a socket as the runtime does. */
export function readAsStream(socket: Socket): ReadableSocket {
  let current: ByteReader | undefined
  return {
    socket,
    start: (reader) => {
      const isStarted = current !== undefined
      current = reader
      if (isStarted) return
      socket.on('end', () => current?.peerEnded())
      socket.on('close', () => current?.peerClosed())
      socket.on('data', (chunk: Buffer) => current?.receive(chunk))
      socket.resume()
    },
  }
}

/** A socket whose first bytes are read, and that is given back as if they had never come. */
interface ReadableHead extends ReadableSocket {
  /** Stops reading. @param rest What was read too much. */
  readonly giveBack: (rest: Buffer) => void
}

/** Reads the first bytes of a socket that somebody else will read from, as a TLS server. */
export function readHead(socket: Socket): ReadableHead {
  let giveBack = (_rest: Buffer): void => {}
  return {
    socket,
    start: (reader) => {
      const onData = (chunk: Buffer): void => reader.receive(chunk)
      const onStop = (): void => reader.peerEnded()
      giveBack = (rest) => {
        socket.off('data', onData).off('end', onStop).off('close', onStop)
        socket.pause()
        if (rest.length > 0) socket.unshift(rest)
      }
      socket.on('data', onData).on('end', onStop).on('close', onStop)
      socket.resume()
    },
    giveBack: (rest) => giveBack(rest),
  }
}
