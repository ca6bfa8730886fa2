import { subscribe, unsubscribe } from 'node:diagnostics_channel'
import type { Server, ServerResponse } from 'node:http'
import { isServedBy, serversOf } from './server-group.ts'

const REQUEST = 'http.server.request.start'

/** Tracks the HTTP/1 requests that an embedding application's listener is answering. */
export class HostRequests {
  /** Set when the application closes. */
  isClosing = false
  readonly #server: Server
  readonly #responses = new Set<ServerResponse>()
  #isEnding = false

  constructor(server: Server) {
    this.#server = server
    subscribe(REQUEST, this.#onRequest)
  }

  get count(): number {
    return this.#responses.size
  }

  /** A request may be about to publish. That leaves out streams which only read, since they never end by themselves. */
  get mayPublish(): boolean {
    return this.#responses
      .values()
      .some(({ headersSent, req }) => !headersSent || req.method !== 'GET')
  }

  /** Takes no further requests, in a process that is about to end. */
  end(): void {
    this.#isEnding = true
    for (const response of this.#responses) response.shouldKeepAlive = false
    for (const server of serversOf(this.#server)) if (server.listening) server.close()
  }

  stop(): void {
    unsubscribe(REQUEST, this.#onRequest)
  }

  readonly #onRequest = (message: unknown): void => {
    const { server, response } = message as { server: unknown; response: ServerResponse }
    if (!isServedBy(this.#server, server)) return
    // A pipelined response that never gets its socket does not emit `close`.
    response.once('socket', () => {
      if (this.#isEnding) response.shouldKeepAlive = false
      this.#responses.add(response)
      response.once('close', () => this.#onClose(response))
    })
  }

  #onClose(response: ServerResponse): void {
    this.#responses.delete(response)
    if (this.count > 0 || !this.isClosing) return
    // A connection that turns idle after `close()` would delay the save by the keep-alive timeout. HTTP/2 servers may lack the method.
    this.#server.closeIdleConnections?.()
  }
}
