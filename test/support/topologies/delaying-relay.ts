import { once } from 'node:events'
import { connect, createServer, type AddressInfo, type Server, type Socket } from 'node:net'
import { setTimeout as sleep } from 'node:timers/promises'

/** A TCP proxy on 127.0.0.1 with the latency of a distant network. It has no loss, no bandwidth limit and no backpressure. */
export class DelayingRelay {
  readonly #server: Server
  readonly #roundTripMs: number
  readonly #sockets = new Set<Socket>()

  private constructor(target: number, roundTripMs: number) {
    this.#roundTripMs = roundTripMs
    const options = { noDelay: true, allowHalfOpen: true }
    this.#server = createServer(options, (client) => {
      const server = connect({ ...options, port: target, host: '127.0.0.1' })
      // The kernel has completed the TCP handshake at once, so the first bytes wait for it here.
      const establishedMs = performance.now() + roundTripMs
      this.#forward(client, server, establishedMs)
      this.#forward(server, client, establishedMs)
    })
  }

  /** @param target The server's port on 127.0.0.1. */
  static async start(target: number, roundTripMs: number): Promise<DelayingRelay> {
    const relay = new DelayingRelay(target, roundTripMs)
    await once(relay.#server.listen(0, '127.0.0.1'), 'listening')
    return relay
  }

  get port(): number {
    return (this.#server.address() as AddressInfo).port
  }

  /** Closes every connection at both ends at once, and loses the bytes in flight. */
  cutAll(): void {
    for (const socket of this.#sockets) socket.destroy()
  }

  async stop(): Promise<void> {
    this.cutAll()
    await once(this.#server.close(), 'close')
  }

  #forward(from: Socket, to: Socket, establishedMs: number): void {
    // A chain, because timers of different lengths can fire out of order.
    let last = Promise.resolve()
    const later = (deliver: () => void): void => {
      const dueMs = Math.max(performance.now(), establishedMs) + this.#roundTripMs / 2
      last = last.then(async () => {
        while (performance.now() < dueMs) await sleep(Math.max(1, dueMs - performance.now()))
        if (!to.destroyed) deliver()
      })
    }
    this.#sockets.add(from)
    from.on('data', (chunk) => later(() => to.write(chunk)))
    from.on('end', () => later(() => to.end()))
    from.on('error', () => {})
    from.on('close', () => {
      this.#sockets.delete(from)
      later(() => to.destroySoon())
    })
  }
}
