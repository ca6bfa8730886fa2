import { randomUUID } from 'node:crypto'
import { connect, type Socket } from 'node:net'

const AUTHORIZATION = `Basic ${btoa('backend:secret')}`

/** Closes a connection before the server does, which could meet a request. */
const IDLE_MS = 2_000

/**
 * Backends that each have one call in flight, so that no request holds two messages. They write the requests of `respcast/backend` to
 * keep-alive sockets, because `fetch` would take more of the machine than the servers.
 */
export class Backends {
  inFlight = 0
  /** The first response that was not a success. */
  problem: string | undefined
  readonly #idle: ReadonlyMap<number, Socket[]>
  readonly #ports: readonly number[]
  readonly #sockets = new Set<Socket>()

  constructor(httpPorts: readonly number[]) {
    this.#ports = httpPorts
    this.#idle = new Map(httpPorts.map((port) => [port, []]))
  }

  publish(channel: string, payload: string): void {
    this.#post('publish', { channel, payload }, `idempotency-key: ${randomUUID()}\r\n`)
  }

  recheck(user: string): void {
    this.#post('recheck', { live: true, user, beforeMs: Date.now() })
  }

  close(): void {
    for (const socket of this.#sockets) socket.destroy()
  }

  #post(route: string, value: object, headers = ''): void {
    const port = this.#ports[Math.floor(Math.random() * this.#ports.length)]
    const idle = this.#idle.get(port)!
    let socket = idle.pop()
    while (socket && !socket.writable) socket = idle.pop()
    const body = JSON.stringify(value)
    this.inFlight++
    ;(socket ?? this.#open(port, idle)).write(
      `POST /api/${route} HTTP/1.1\r\nhost: 127.0.0.1:${port}\r\nauthorization: ${AUTHORIZATION}\r\n${headers}` +
        `content-type: application/json\r\ncontent-length: ${body.length}\r\n\r\n${body}`,
    )
  }

  #open(port: number, idle: Socket[]): Socket {
    const socket = connect({ port, host: '127.0.0.1', noDelay: true })
    this.#sockets.add(socket)
    return socket
      .setEncoding('latin1')
      .setTimeout(IDLE_MS)
      .on('timeout', () => idle.includes(socket) && socket.destroy())
      .on('data', (response: string) => {
        if (!response.startsWith('HTTP/1.1 200')) this.problem ??= response
        this.inFlight--
        idle.push(socket)
      })
      .on('error', (error) => (this.problem ??= `a backend: ${error.message}`))
      .on('close', () => this.#sockets.delete(socket))
  }
}
