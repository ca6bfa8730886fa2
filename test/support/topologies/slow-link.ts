import { once } from 'node:events'
import { connect, createServer, type Server, type Socket } from 'node:net'

const TICK_MS = 20

/**
 * A TCP proxy on 127.0.0.1 whose connections share a limited download rate. It queues whatever the server sends, as an
 * oversized network buffer does, so the server gets no backpressure.
 */
export class SlowLink {
  readonly #server: Server
  readonly #sockets = new Set<Socket>()
  readonly #queue: { readonly client: Socket; bytes: Buffer }[] = []
  readonly #timer: NodeJS.Timeout

  private constructor(target: number, bytesPerSecond: number) {
    this.#server = createServer({ noDelay: true }, (client) => this.#accept(client, target))
    let lastMs = performance.now()
    this.#timer = setInterval(() => {
      const nowMs = performance.now()
      this.#deliver(Math.floor(((nowMs - lastMs) * bytesPerSecond) / 1000))
      lastMs = nowMs
    }, TICK_MS)
  }

  /** @param target The server's port on 127.0.0.1. */
  static async start(target: number, bytesPerSecond: number): Promise<SlowLink> {
    const link = new SlowLink(target, bytesPerSecond)
    await once(link.#server.listen(0, '127.0.0.1'), 'listening')
    return link
  }

  get port(): number {
    const address = this.#server.address()
    return typeof address === 'object' && address !== null ? address.port : 0
  }

  async stop(): Promise<void> {
    clearInterval(this.#timer)
    for (const socket of this.#sockets) socket.destroy()
    await once(this.#server.close(), 'close')
  }

  #accept(client: Socket, target: number): void {
    const server = connect({ port: target, host: '127.0.0.1', noDelay: true })
    client.pipe(server)
    server.on('data', (bytes) => this.#queue.push({ client, bytes }))
    for (const socket of [client, server]) {
      this.#sockets.add(socket)
      socket.on('error', () => {})
      socket.once('close', () => {
        client.destroy()
        server.destroy()
        this.#sockets.delete(socket)
      })
    }
  }

  #deliver(budget: number): void {
    for (let head = this.#queue[0]; head && budget > 0; head = this.#queue[0]) {
      if (head.client.destroyed) {
        this.#queue.shift()
        continue
      }
      const piece = head.bytes.subarray(0, budget)
      head.client.write(piece)
      head.bytes = head.bytes.subarray(piece.length)
      if (head.bytes.length === 0) this.#queue.shift()
      budget -= piece.length
    }
  }
}
