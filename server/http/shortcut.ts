import type { IncomingMessage, Server, ServerResponse } from 'node:http'
import type { Clock } from '../clock.ts'
import { interceptRequests, type InterceptedRequest } from '../transport/raw-socket.ts'
import type { WaitingSockets } from '../transport/waiting-sockets.ts'
import { headerProblem, JSON_TYPE, SECURITY_HEADERS } from './headers.ts'
import { hasUnanswered, takeResponse } from './pipelines.ts'

type Socket = IncomingMessage['socket']

/** An answer in JSON. */
export interface JsonAnswer {
  readonly status: number
  readonly json: string
  readonly headers?: Readonly<Record<string, string>> | undefined
}

/** Serves a request whose body is whole. It calls `answer` once, now or later. */
export type BodyHandler = (body: Buffer, answer: (answer: JsonAnswer) => void) => void

/** Chooses a request by its head, and bounds its `Content-Length`. @returns Undefined to leave it to the framework. */
type Chooser = (request: IncomingMessage) => BodyHandler | undefined

const HEADERS = { 'content-type': JSON_TYPE, ...SECURITY_HEADERS }

/**
 * Serves requests of kept connections past Fastify, and past the response objects, streams and timers of Node.js: with those, a server
 * that does nothing takes 52 µs for a request (Node 20.20). Node.js still parses each request, and enforces its limits and deadlines.
 *
 * A request is taken only while its connection owes no other answer, and only a success that is there at once is written here. Any
 * other answer gets a response of the runtime, which keeps the order.
 */
export class Shortcut {
  readonly #server: Server
  readonly #waiting: WaitingSockets
  readonly #clock: Clock
  readonly #choose: Chooser
  readonly #attached = new WeakSet<Socket>()
  /** The head of a success up to its length, and the second of its date. */
  #head = ''
  #headSecond = -1

  /** @param server Its pipelines are limited, see `limitPipelines`. */
  constructor(server: Server, waiting: WaitingSockets, clock: Clock, choose: Chooser) {
    this.#server = server
    this.#waiting = waiting
    this.#clock = clock
    this.#choose = choose
  }

  /** Looks at the further requests of a connection. */
  attach(socket: Socket): void {
    if (this.#attached.has(socket)) return
    this.#attached.add(socket)
    interceptRequests(socket, (request) => {
      const isFree = socket.writable && socket.writableLength === 0 && !hasUnanswered(socket)
      const handle = isFree && isOrdinary(request) ? this.#choose(request) : undefined
      if (handle === undefined) return undefined
      this.#waiting.startRequest(socket)
      return (whole) => this.#serve(request, whole, handle)
    })
  }

  #serve(
    request: IncomingMessage,
    { body, giveBack }: InterceptedRequest,
    handle: BodyHandler,
  ): void {
    let atOnce: JsonAnswer | undefined
    let response: ServerResponse | undefined
    handle(body, (answer) => {
      if (response) respond(response, answer)
      else atOnce = answer
    })
    if (atOnce?.status === 200 && atOnce.headers === undefined) {
      const { json } = atOnce
      request.socket.write(`${this.#headNow()}${Buffer.byteLength(json)}\r\n\r\n${json}`)
      this.#waiting.endRequest(request.socket)
      return
    }
    takeResponse(request, (made) => {
      response = made
      if (atOnce) respond(made, atOnce)
    })
    giveBack()
  }

  #headNow(): string {
    const second = Math.floor(this.#clock.wallMs() / 1000)
    if (second !== this.#headSecond) {
      this.#headSecond = second
      const headers = Object.entries({
        ...HEADERS,
        date: new Date(second * 1000).toUTCString(),
        connection: 'keep-alive',
        'keep-alive': `timeout=${Math.floor(this.#server.keepAliveTimeout / 1000)}`,
        'content-length': '',
      })
      this.#head = ['HTTP/1.1 200 OK', ...headers.map((header) => header.join(': '))].join('\r\n')
    }
    return this.#head
  }
}

/** Reports whether neither the runtime nor the listener would answer a request by itself. */
function isOrdinary({
  httpVersionMajor,
  httpVersionMinor,
  headers,
  rawHeaders,
}: IncomingMessage): boolean {
  return (
    httpVersionMajor === 1 &&
    httpVersionMinor === 1 &&
    headers.host !== undefined &&
    headers.expect === undefined &&
    headers.upgrade === undefined &&
    headerProblem(rawHeaders) === undefined
  )
}

function respond(response: ServerResponse, { status, json, headers }: JsonAnswer): void {
  response.writeHead(status, { ...HEADERS, ...headers, 'content-length': Buffer.byteLength(json) })
  response.end(json)
}
