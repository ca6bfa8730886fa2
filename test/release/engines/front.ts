import { once } from 'node:events'
import { createServer, request as forward } from 'node:http'
import type { IncomingMessage, ServerResponse } from 'node:http'
import { connect } from 'node:net'
import { pipeline, type Duplex } from 'node:stream'
import { onTestFinished } from 'vitest'
import { freePort } from '../../support/network/free-port.ts'

/** The status that a proxy answers during an outage, or the loss of the proxy itself. */
export type Outage = 404 | 502 | 503 | 'refused'

/** Answers the requests for the application's own pages. Undefined passes a request on. */
type Pages = (url: URL) => Promise<string | undefined>

/** A reverse proxy with an origin of its own, which can block WebSockets or fail. It stops when the test ends. */
export class Front {
  readonly url: string
  blocksWebSockets = false
  /** The requests other than upgrades that were meant for the server. */
  readonly requests: IncomingMessage[] = []
  /** The number of WebSocket handshakes that were answered with an error. */
  failedUpgrades = 0
  /** Receives what the server sends on WebSockets, from the handshake on. */
  tap: ((chunk: Buffer) => void) | undefined
  readonly #port: number
  readonly #target: number
  readonly #server = createServer()
  readonly #sockets = new Set<Duplex>()
  readonly #transports = new Map<object, 'websocket' | 'sse'>()
  #status: number | undefined

  private constructor(port: number, target: number, pages: Pages) {
    this.url = `http://127.0.0.1:${port}`
    this.#port = port
    this.#target = target
    this.#server.on('connection', (socket) => {
      this.#sockets.add(socket)
      socket.on('error', () => undefined).once('close', () => this.#sockets.delete(socket))
    })
    this.#server.on('request', (request, response) => void this.#answer(request, response, pages))
    this.#server.on('upgrade', (request, socket) => this.#upgrade(request, socket))
  }

  /** @param target The server's HTTP port. */
  static async start(target: number, pages: Pages): Promise<Front> {
    const front = new Front(await freePort(), target, pages)
    await front.recover()
    onTestFinished(() => front.fail('refused'))
    return front
  }

  /** The transport of each open connection. */
  get transports(): string[] {
    return [...this.#transports.values()]
  }

  /** Cuts all connections, and fails new ones until {@link recover}. */
  fail(outage: Outage): void {
    if (outage === 'refused') this.#server.close()
    else this.#status = outage
    for (const socket of this.#sockets) socket.destroy()
  }

  async recover(): Promise<void> {
    this.#status = undefined
    if (this.#server.listening) return
    await once(this.#server.listen(this.#port, '127.0.0.1'), 'listening')
  }

  async #answer(request: IncomingMessage, response: ServerResponse, pages: Pages): Promise<void> {
    const { url: path = '/', method, headers } = request
    const page = await pages(new URL(path, this.url))
    if (page !== undefined)
      return void response.writeHead(200, { 'content-type': 'text/html' }).end(page)
    this.requests.push(request)
    if (this.#status) return void response.writeHead(this.#status).end('No server is available')
    const target = { host: '127.0.0.1', port: this.#target, agent: false }
    const upstream = forward({ ...target, path, method, headers }, (answer) => {
      if (answer.headers['content-type']?.startsWith('text/event-stream'))
        this.#track(response, 'sse')
      // The client's files stand for the application's copy. The server's policy would confine the worker to this origin.
      delete answer.headers['content-security-policy']
      pipeline(answer, response.writeHead(answer.statusCode ?? 502, answer.headers), () => {})
    })
    response.once('close', () => upstream.destroy())
    request.pipe(upstream).on('error', () => response.destroy())
  }

  #upgrade({ url, headers }: IncomingMessage, socket: Duplex): void {
    const status = this.blocksWebSockets ? 403 : this.#status
    if (status) {
      this.failedUpgrades++
      socket.end(`HTTP/1.1 ${status} Failed\r\ncontent-length: 0\r\n\r\n`)
      return
    }
    const lines = Object.entries(headers).map(([name, value]) => `${name}: ${String(value)}\r\n`)
    const upstream = connect(this.#target, '127.0.0.1')
    upstream.write(`GET ${url} HTTP/1.1\r\n${lines.join('')}\r\n`)
    this.#track(socket, 'websocket')
    if (this.tap) upstream.on('data', this.tap)
    pipeline(socket, upstream, socket, () => socket.destroy())
  }

  #track(connection: Duplex | ServerResponse, transport: 'websocket' | 'sse'): void {
    this.#transports.set(connection, transport)
    connection.once('close', () => this.#transports.delete(connection))
  }
}
