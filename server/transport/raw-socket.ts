/**
 * Reads and writes of plain sockets that bypass the streams of Node.js.
 *
 * All reaching into the runtime's internals is in this file: the handle of an accepted socket, the fields behind the option
 * `onread` (which is for outgoing connections only), the requests that a handle takes to write, and `_write` and `_writev`. Where
 * they are missing, and for TLS, sockets are read and written as streams: slower, with the same outcome. So is the parser of a
 * socket of an HTTP server; where it is missing, what {@link ignoreRequests} and {@link interceptRequests} save is not saved. And so are the addresses that a
 * socket remembers.
 */
import type { IncomingMessage } from 'node:http'
import { Socket } from 'node:net'
import { Readable } from 'node:stream'
import { TLSSocket } from 'node:tls'
import { getSystemErrorName } from 'node:util'
import type { Sink, WebSocketClose, Writer } from '../delivery/sink.ts'
import type { Departures } from './departures.ts'

/** A socket with the property that the declarations of Node.js leave out: the handle that it reads from. */
interface Handled {
  _handle?: Handle | null
}

/** The handle of a connected socket, as far as it is used. */
interface Handle {
  useUserBuffer?: (buffer: Uint8Array) => void
  /** Both return 0, or the number of a system error. A handle that is being closed returns an error, and after that undefined. */
  writeBuffer(request: WriteRequest, buffer: Buffer): number | undefined
  writev(request: WriteRequest, buffers: readonly Buffer[], areBuffers: true): number | undefined
}

/** The runtime's record of a write. A handle uses it only if the kernel does not take all bytes at once. */
interface WriteRequest {
  readonly constructor: new () => WriteRequest
  /** {@link UNUSED} until a handle uses it. */
  getAsyncId?(): number
  oncomplete?: (status: number) => void
  /** Keeps the bytes alive: the runtime holds only their addresses. */
  buffers?: readonly Buffer[]
}

const UNUSED = -1

/** A socket that reads into a buffer that it is given. Its constructor makes the fields, empty. */
type RawSocket = Socket & { reader?: LentReader } & Record<symbol, Uint8Array | OnRead | null>

/** Called with the number of bytes that are in the buffer. */
type OnRead = (this: RawSocket, bytes: number) => boolean

const READ_BUFFER_BYTES = 65_536

const NOTHING = Buffer.alloc(0)

const ENCODING = 'buffer' as BufferEncoding

/** The fields behind the option `onread`: the buffer, and the function. */
const ON_READ = onReadFields()

/** The field of a socket that holds its idle timer. */
const IDLE_TIMER = fieldOf('timeout')

function onReadFields(): { readonly buffer: symbol; readonly callback: symbol } | undefined {
  const [buffer, callback] = [fieldOf('kBuffer'), fieldOf('kBufferCb')]
  return buffer && callback && { buffer, callback }
}

function fieldOf(name: string): symbol | undefined {
  return Object.getOwnPropertySymbols(new Socket()).find(({ description }) => description === name)
}

/** The request for the next raw write; undefined if this runtime makes them only where they are needed, as Node.js 24 does. */
let spareRequest = firstRequest()

/** The runtime does not export the class of requests, so a socket is made to hand one over. */
function firstRequest(): WriteRequest | undefined {
  let request: WriteRequest | undefined
  const take = (made: WriteRequest | null): number => {
    if (made) request = new made.constructor()
    return 0
  }
  const socket: Socket & Handled = new Socket()
  if (socket._handle !== null) return undefined
  socket._handle = { writeBuffer: take, writev: take }
  try {
    socket._write(NOTHING, ENCODING, () => {})
  } catch {
    // It wants more of a handle.
    return undefined
  }
  return request?.getAsyncId?.() === UNUSED ? request : undefined
}

/** True if this runtime supports raw reads and writes. Checked once, when the server is loaded. */
const IS_CAPABLE = isCapable()

function isCapable(): boolean {
  const socket: Socket & Handled = new Socket()
  return (
    ON_READ !== undefined &&
    socket._handle === null &&
    typeof socket._write === 'function' &&
    typeof socket._writev === 'function'
  )
}

/** The addresses that the runtime keeps with a socket once they were asked for. */
interface Named {
  _peername?: unknown
  _sockname?: unknown
}

/**
 * Lets a plain socket forget its addresses, 180 bytes that the owner of its connection has in another form. Asked again it finds them
 * out.
 */
export function forgetAddresses(socket: Socket & Named): void {
  if (socket instanceof TLSSocket) return
  if (socket._peername !== undefined) socket._peername = undefined
  if (socket._sockname !== undefined) socket._sockname = undefined
}

/** Lets an upgraded socket forget the idle timer that ws has stopped: 170 bytes, and a call at each read and write. */
export function forgetIdleTimer(socket: Socket): void {
  if (IDLE_TIMER !== undefined && socket.timeout === 0) (socket as RawSocket)[IDLE_TIMER] = null
}

/** Accepted sockets between two repairs of {@link keepSocketsCheap}. */
const SOCKETS_PER_REPAIR = 128

let acceptedSockets = 0

/**
 * Works around a slow case of V8 11 (Node.js 20); to be called for each accepted socket.
 *
 * The constructor of a socket copies its options by a spread and adds to the copy. While V8 has a fast path for that spread, each copy
 * gets hidden classes of its own, and some 35 property accesses miss their caches: an eighth of the CPU time of a login. Options without
 * a prototype turn that path off, until V8 discards what it has learnt about a function that rests.
 */
export function keepSocketsCheap(): void {
  if (++acceptedSockets % SOCKETS_PER_REPAIR === 0)
    new Socket(Object.create(null) as object).destroy()
}

/** The runtime's parser of requests: a function for each kind of event, by number. */
interface HttpParser {
  readonly constructor: { readonly kOnHeadersComplete?: number }
  [event: number]: () => number
  /** Makes the response of a request whose head was parsed, and emits both. Reset when the parser leaves its socket. */
  onIncoming?: ((request: IncomingMessage, keepsAlive: boolean) => number) | null
}

/** A socket of an HTTP server. */
interface HttpSocket {
  readonly parser?: HttpParser | null
}

/**
 * Makes nothing of the requests that were read from a socket of an HTTP server together with the one that is being handled: the socket
 * was destroyed, but its parser would go on. 2,000 of them took 160 ms, and take 10.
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

/** A whole request that its server has not seen. */
export interface InterceptedRequest {
  readonly body: Buffer
  /** Lets the server see it after all, without its body. To be called at once, before the next request is parsed. */
  readonly giveBack: () => void
}

/**
 * Offers the further requests of a socket of an HTTP server to `choose`, before the server makes a response for them; but not one
 * that ends the connection.
 *
 * @param choose Returns the function that takes the request once it is whole; undefined leaves it to the server.
 */
export function interceptRequests(
  { parser }: Socket & HttpSocket,
  choose: (request: IncomingMessage) => ((whole: InterceptedRequest) => void) | undefined,
): void {
  const serve = parser?.onIncoming
  if (!parser || typeof serve !== 'function') return
  parser.onIncoming = (request, keepsAlive) => {
    const take = keepsAlive ? choose(request) : undefined
    if (take === undefined) return serve(request, keepsAlive)
    const chunks: Buffer[] = []
    const giveBack = (): void => {
      serve(request, keepsAlive)
      Readable.prototype.push.call(request, null)
    }
    // The parser pushes the body into the request, and then null.
    request.push = (chunk: Buffer | null) => {
      if (chunk !== null) {
        chunks.push(chunk)
        return true
      }
      // Taken out: the parser keeps its last request.
      const body = chunks.length === 1 ? (chunks.pop() as Buffer) : Buffer.concat(chunks.splice(0))
      take({ body, giveBack })
      return true
    }
    return 0
  }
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
   * An ordinary socket allocates 64 kB for each read and passes it through a stream: 44 µs of CPU for a read of 1 kB and the
   * answer to it, against 33 µs this way (medians of 60,000 with Node 20.20).
   *
   * @param isRaw False: read it as a stream in any case.
   */
  readInto(accepted: Socket, isRaw = IS_CAPABLE): ReadableSocket {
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
    if (!IS_CAPABLE || upgraded instanceof TLSSocket || upgraded.readableLength > 0) return false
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

/**
 * Hands a client's bytes to a TCP, TLS or Unix socket, each write in one system call. One write at a time is under way; the
 * next is given to it once the kernel has taken the last.
 *
 * A plain socket is written by its handle, and one request serves all writes that the kernel takes at once: a fan-out allocates nothing
 * for a subscriber. The stream would keep a queue and a tick for each write (1.5 µs of 12 µs for 100 bytes, Node 20.20), and make a request.
 * Writes of others to the stream stay whole, before or after. TLS takes one write at a time and is written by its stream.
 */
export class SocketSink implements Sink {
  readonly framed: boolean = false
  writer: Writer | undefined
  readonly #socket: Socket & Handled
  readonly #departures: Departures | undefined
  /** Undefined: it is written as a stream. Kept here, since the socket of one of thousands of subscribers is in no cache. */
  readonly #handle: Handle | undefined
  #pendingBytes = 0

  /**
   * @param departures Closes it where it is to be closed at once; undefined: in that very call.
   * @param isRaw False: write it as a stream in any case.
   */
  constructor(socket: Socket, departures?: Departures, isRaw = IS_CAPABLE) {
    this.#socket = socket
    this.#departures = departures
    if (isRaw && !(socket instanceof TLSSocket)) this.#handle = this.#socket._handle ?? undefined
  }

  /** Bytes of the write that is under way. */
  get pendingBytes(): number {
    return this.#pendingBytes
  }

  write(buffers: readonly Buffer[]): boolean {
    const handle = this.#handle
    return handle === undefined ? this.#writeStream(buffers) : this.#writeRaw(handle, buffers)
  }

  end(_close: WebSocketClose | undefined): void {
    this.#socket.end()
  }

  terminate(): void {
    if (this.#departures === undefined) this.#socket.destroy()
    else this.#departures.leave(() => this.#socket.destroy())
  }

  pause(): void {
    this.#socket.pause()
  }

  resume(): void {
    this.#socket.resume()
  }

  #writeRaw(handle: Handle, buffers: readonly Buffer[]): boolean {
    const request = spareRequest
    if (request === undefined) return this.#writeWithoutRequest(buffers)
    const status =
      buffers.length === 1
        ? handle.writeBuffer(request, buffers[0] as Buffer)
        : handle.writev(request, buffers, true)
    if (status === 0 && request.getAsyncId?.() === UNUSED) return true
    spareRequest = new request.constructor()
    if (status === 0) this.#waitFor(request, buffers)
    else if (status !== undefined) this.#failed(status)
    return status !== 0
  }

  #waitFor(request: WriteRequest, buffers: readonly Buffer[]): void {
    this.#pendingBytes = lengthOf(buffers)
    request.buffers = buffers
    request.oncomplete = (status) => {
      if (status < 0) this.#failed(status)
      this.#taken()
    }
  }

  #failed(errno: number): void {
    if (this.#socket.destroyed) return
    const code = getSystemErrorName(errno)
    this.#socket.destroy(Object.assign(new Error(`write ${code}`), { code, errno }))
  }

  /** By the functions that the stream would call. */
  #writeWithoutRequest(buffers: readonly Buffer[]): boolean {
    const socket = this.#socket
    if (socket.destroyed) return true
    outcome.isTaken = false
    outcome.error = undefined
    if (buffers.length === 1) socket._write(buffers[0], ENCODING, noteOutcome)
    else socket._writev?.(buffers.map(asChunk), noteOutcome)
    if (outcome.isTaken) {
      if (outcome.error) socket.destroy(outcome.error)
      return true
    }
    this.#pendingBytes = lengthOf(buffers)
    // Follows the rest: its callback reports that all is gone.
    let isOver = false
    let isLater = false
    socket._write(NOTHING, ENCODING, (error) => {
      isOver = true
      if (error) socket.destroy(error)
      else if (isLater) this.#taken()
    })
    isLater = true
    if (isOver as boolean) this.#pendingBytes = 0
    return isOver
  }

  #writeStream(buffers: readonly Buffer[]): boolean {
    const socket = this.#socket
    if (socket.destroyed) return true
    socket.cork()
    for (const buffer of buffers) socket.write(buffer)
    socket.uncork()
    if (socket.writableLength === 0) return true
    this.#pendingBytes = lengthOf(buffers)
    socket.write(NOTHING, () => this.#taken())
    return false
  }

  #taken(): void {
    this.#pendingBytes = 0
    // An unfinished write of a destroyed socket is reported as finished.
    if (!this.#socket.destroyed) this.writer?.onWritable()
  }
}

/**
 * Outcome of the raw write that is being made. Its callback runs within the call, or much later and to no end. All sockets share
 * it, so that a write of a fan-out allocates no callback.
 */
const outcome: { isTaken: boolean; error: Error | undefined } = { isTaken: false, error: undefined }

function noteOutcome(error?: Error | null): void {
  outcome.isTaken = true
  outcome.error = error ?? undefined
}

function asChunk(chunk: Buffer): { chunk: Buffer; encoding: BufferEncoding } {
  return { chunk, encoding: ENCODING }
}

function lengthOf(buffers: readonly Buffer[]): number {
  let length = 0
  for (const buffer of buffers) length += buffer.length
  return length
}
