import { subscribe, unsubscribe } from 'node:diagnostics_channel'
import type { Server, ServerResponse } from 'node:http'
import { isServedBy } from './server-group.ts'

const REQUEST = 'http.server.request.start'

/** Counts the HTTP/1 requests that an embedding application's listener is answering. */
export class HostRequests {
  count = 0
  /** Set when the application closes. */
  isClosing = false
  readonly #server: Server

  constructor(server: Server) {
    this.#server = server
    subscribe(REQUEST, this.#onRequest)
  }

  stop(): void {
    unsubscribe(REQUEST, this.#onRequest)
  }

  readonly #onRequest = (message: unknown): void => {
    const { server, response } = message as { server: unknown; response: ServerResponse }
    if (!isServedBy(this.#server, server)) return
    // A pipelined response that never gets its socket does not emit `close`.
    response.once('socket', () => {
      this.count++
      response.once('close', this.#onClose)
    })
  }

  readonly #onClose = (): void => {
    if (--this.count > 0 || !this.isClosing) return
    // A connection that turns idle after `close()` would delay the save by the keep-alive timeout. HTTP/2 servers may lack the method.
    this.#server.closeIdleConnections?.()
  }
}
