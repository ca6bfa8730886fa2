import { badArgument } from '../../shared/operations/error.ts'
import { respond, type NodeResponse } from './http/body.ts'
import { badSetting, checkOptions } from './checks.ts'
import { answerCall, type HookCall, type HookFunction, type HookParts } from './hook-call.ts'

/** Fits a payload of 1 MB, whose JSON can be six times as long. */
const MAX_BODY_BYTES = 8 * 1_048_576

/** Options of `hook`. */
export interface HookOptions {
  /** A larger request gets status 413, which rejects its message. Default: 8 MB. */
  readonly maxBodyBytes?: number | undefined
  /** Receives what the hook throws, and mistakes in its setup. By default they are logged. */
  readonly onError?: ((error: unknown) => unknown) | undefined
}

/** The used part of Node.js' `IncomingMessage`. */
export interface NodeRequest extends AsyncIterable<Uint8Array> {
  readonly method?: string | undefined
  readonly headers: Readonly<Record<string, unknown>>
  readonly readableDidRead: boolean
  readonly body?: unknown
  readonly rawBody?: unknown
}

/** The options of a Fastify route. */
export interface HookRoute {
  readonly onRequest: (
    request: { readonly raw: NodeRequest },
    reply: { readonly raw: NodeResponse; hijack(): unknown },
  ) => Promise<void>
  readonly handler: () => void
}

/** The endpoint of a `publish-hook` line. */
export interface HookHandler {
  /** For `node:http` and Express. Mount it before any body parser. */
  (request: NodeRequest, response: NodeResponse): void
  // Last, because Next.js checks the last overload of a route.
  (request: Request): Promise<Response>
  /** For Fastify: `app.post('/respcast/publish', handler.fastify)`. */
  readonly fastify: HookRoute
}

/** Makes an HTTP handler that verifies the server's signature, and has a function decide about each message. */
export type HookMethod = (decide: HookFunction, options?: HookOptions) => HookHandler

/** Builds `hook`. @param log The default of `onError`. */
export function hookMethod(keysOf: HookParts['keysOf'], log: (error: unknown) => void): HookMethod {
  return (decide, options = {}) => {
    if (typeof decide !== 'function') throw badArgument('hook', 'must be a function')
    checkOptions(options, { maxBodyBytes: 'a positive number', onError: 'a function' })
    const notify = async (error: unknown): Promise<unknown> =>
      options.onError ? options.onError(error) : log(error)
    return handlerOf({
      decide,
      keysOf,
      maxBodyBytes: options.maxBodyBytes ?? MAX_BODY_BYTES,
      report: (failure) => void notify(failure).catch(log),
    })
  }
}

function handlerOf(parts: HookParts): HookHandler {
  const handler = async (
    request: Request | NodeRequest,
    response?: NodeResponse,
  ): Promise<Response | void> => {
    if ('bodyUsed' in request) return answerFetch(request, parts)
    if (typeof response?.writeHead === 'function') return answerNode(request, response, parts)
    const error = badSetting(
      'the hook',
      "needs a Request, or Node.js' request and response. In Fastify, use app.post(path, handler.fastify)",
    )
    parts.report(error)
    throw Object.assign(error, { statusCode: 503 })
  }
  const fastify: HookRoute = {
    // The handler would run only after the body is parsed.
    async onRequest(request, reply) {
      reply.hijack()
      await answerNode(request.raw, reply.raw, parts)
    },
    handler() {},
  }
  return Object.assign(handler, { fastify }) as HookHandler
}

async function answerFetch(request: Request, parts: HookParts): Promise<Response> {
  const { method, signal, headers } = request
  const body = request.bodyUsed ? undefined : ((request.body ?? []) as HookCall['body'])
  const [status, json] = await answerCall(
    { method, signal, body, header: (name) => headers.get(name) },
    parts,
  )
  return new Response(JSON.stringify(json), { status, headers: headersOf(status) })
}

async function answerNode(
  request: NodeRequest,
  response: NodeResponse,
  parts: HookParts,
): Promise<void> {
  const { method, headers } = request
  const abort = new AbortController()
  response.once('close', () => response.headersSent || abort.abort())
  // Some parsers keep the bytes, such as `express.raw()`.
  const kept = [request.rawBody, request.body].find((each) => each instanceof Uint8Array)
  const body = request.readableDidRead ? kept && [kept] : request
  const [status, json] = await answerCall(
    { method, signal: abort.signal, body, header: (name) => headers[name] },
    parts,
  )
  respond(response, status, headersOf(status), JSON.stringify(json))
}

function headersOf(status: number): Record<string, string> {
  return { 'content-type': 'application/json', ...(status === 405 && { allow: 'POST' }) }
}
