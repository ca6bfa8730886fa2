// The result of `answerRoutes` in 0.4.0 and earlier has a function for each kind of server.

import type { Handler, ServerResponse } from '../http/handler.ts'
import type { ServerRequest } from '../http/incoming.ts'

/** Other names of `handler`, with their released types. */
export interface AnswerMounts {
  /** The same as `handler`. */
  readonly fetch: (request: Request, ...context: unknown[]) => Promise<Response>
  /** The same as `handler`. */
  readonly node: (request: ServerRequest, response: ServerResponse) => void
  /** The same as `handler.fastify`, as a function. */
  readonly fastify: (request: ServerRequest) => Promise<Response>
}

/** Derives them from the handler. */
export function mountsOf(handler: Handler<unknown>): AnswerMounts {
  return {
    fetch: handler,
    node: (request, response) => void handler(request, response),
    fastify: (request) => handler(request),
  }
}
