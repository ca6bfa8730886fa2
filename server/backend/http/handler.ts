// Makes the handlers of `tokenRoute`, `hook` and `answerRoutes`, so that all of them mount in the same way.

/** The library's own response. On Node.js it costs less than a `Response`. */
export type Reply = readonly [status: number, text: string, headers?: Record<string, string>]

/** The used part of Node.js' `ServerResponse`, for a {@link Reply}. */
export interface NodeResponse {
  readonly headersSent: boolean
  /** Unused, but an application's test double has it. */
  once?(event: 'close', listener: () => void): unknown
  writeHead(status: number, headers: Record<string, string>): unknown
  end(body: string): unknown
}

/** The used part of Node.js' `ServerResponse`, for a `Response`. */
export interface ServerResponse {
  statusCode: number
  readonly headersSent: boolean
  appendHeader(name: string, value: string): unknown
  end(body: Uint8Array): unknown
}

type AnyResponse = Omit<NodeResponse & ServerResponse, 'end'> & {
  end(body: string | Uint8Array): unknown
}

/** A handler for Express, `node:http`, or a server with `Request` and `Response`. */
export interface Handler<Incoming = Request> {
  (request: Incoming, ...context: unknown[]): Promise<Response>
  /** The options of a Fastify route: `app.post(path, handler.fastify)`. */
  readonly fastify: { readonly handler: (request: unknown) => Promise<Response> }
}

/** The part of a handler that is the same on every server. */
export interface Endpoint {
  /** @param context The server's further arguments. */
  answer(incoming: unknown, context: readonly unknown[]): Promise<Reply | Response>
  /** Gets a failure if the server has no error handler. */
  report(error: unknown): void
  /** Fastify then calls it before it parses the body, and so before the application's later hooks. */
  readonly needsRawBody?: boolean
}

/** Makes the handler of an endpoint. With Node.js' response or Fastify's reply as its second argument, it writes to that, and returns nothing. */
export function handlerOf(endpoint: Endpoint): Handler<unknown> {
  async function handler(incoming: unknown, ...context: unknown[]): Promise<Response | void> {
    const answer = endpoint.answer(incoming, context)
    const [response, next] = context
    if (isFastifyReply(response)) {
      // NestJS ignores the result of a controller that takes the reply.
      await response.send(responseOf(await answer))
      return
    }
    if (!isNodeResponse(response)) return responseOf(await answer)
    try {
      await send(response, await answer)
    } catch (error) {
      // Express 4 and node:http would leave a rejection unhandled.
      if (typeof next === 'function') return void next(error)
      endpoint.report(error)
      await send(response, [500, '', { 'cache-control': 'no-store' }])
    }
  }
  const fastify = {
    handler,
    ...(endpoint.needsRawBody && {
      async onRequest(request: { raw: unknown }, reply: { raw: unknown; hijack(): unknown }) {
        reply.hijack()
        await handler(request.raw, reply.raw)
      },
    }),
  }
  return Object.assign(handler, { fastify }) as Handler<unknown>
}

function isNodeResponse(value: unknown): value is AnyResponse {
  return typeof (value as Partial<NodeResponse> | null)?.end === 'function'
}

function isFastifyReply(value: unknown): value is { send(payload: Response): unknown } {
  const reply = Object(value) as { raw?: unknown; send?: unknown }
  return typeof reply.send === 'function' && isNodeResponse(reply.raw)
}

/** A `Response` may be of another implementation, so `instanceof` cannot tell. */
function isReply(answer: Reply | Response): answer is Reply {
  return Array.isArray(answer)
}

function responseOf(answer: Reply | Response): Response {
  if (!isReply(answer)) return answer
  const [status, text, headers = {}] = answer
  return new Response(text || null, { status, headers })
}

async function send(response: AnyResponse, answer: Reply | Response): Promise<void> {
  const body = isReply(answer) ? answer[1] : new Uint8Array(await answer.arrayBuffer())
  // A timeout of the application may have answered.
  if (response.headersSent) return
  const status = isReply(answer) ? answer[0] : answer.status
  // The unread rest of the body would block the next request.
  const closing = status === 413 && { connection: 'close' }
  if (isReply(answer)) response.writeHead(status, { ...answer[2], ...closing })
  else {
    response.statusCode = status
    // Appended, so that the cookies of a middleware stay.
    answer.headers.forEach((value, name) => response.appendHeader(name, value))
    if (closing) response.appendHeader('connection', 'close')
  }
  response.end(body)
}
