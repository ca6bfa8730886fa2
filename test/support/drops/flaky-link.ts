import { Agent, type ClientRequestArgs } from 'node:http'
import { connect, Socket } from 'node:net'

/**
 * One client's network path, as an HTTP agent for its WebSockets. It sits below the client library, so every library sees the same
 * failures, and unlike a proxy it adds no work per message.
 */
export class FlakyLink extends Agent {
  /** The open connections that {@link cut} has reset. */
  cutConnections = 0
  readonly #open = new Set<Socket>()
  #isDown = false

  /** Resets the open connections, and refuses new ones until {@link restore}. */
  cut(): void {
    this.#isDown = true
    this.cutConnections += this.#open.size
    for (const socket of this.#open) socket.resetAndDestroy()
    this.#open.clear()
  }

  restore(): void {
    this.#isDown = false
  }

  override createConnection({ port }: ClientRequestArgs): Socket {
    if (this.#isDown) return refused()
    const socket = connect({ host: '127.0.0.1', port: Number(port), noDelay: true })
    this.#open.add(socket)
    // A socket that has begun to shut down cannot be reset.
    const end = (): void => void this.#open.delete(socket)
    return socket.once('end', end).once('finish', end).once('close', end)
  }
}

function refused(): Socket {
  const socket = new Socket()
  // Holds back the request, as a socket does while it connects.
  socket.cork()
  const error = Object.assign(new Error('connect ECONNREFUSED'), { code: 'ECONNREFUSED' })
  setImmediate(() => socket.destroy(error))
  return socket
}
