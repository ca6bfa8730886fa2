import { badArgument } from '../../shared/operations/error.ts'
import { checkOptions } from './checks.ts'
import { answerCall, type HookFunction, type HookParts } from './hook-call.ts'
import { handlerOf, type NodeResponse } from './http/handler.ts'
import { whileConnected } from './http/incoming.ts'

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
    checkHookArguments(decide, options)
    const notify = async (error: unknown): Promise<unknown> =>
      options.onError ? options.onError(error) : log(error)
    const parts: HookParts = {
      decide,
      keysOf,
      maxBodyBytes: options.maxBodyBytes ?? MAX_BODY_BYTES,
      report: (failure) => void notify(failure).catch(log),
    }
    const handler: object = handlerOf({
      needsRawBody: true,
      report: parts.report,
      answer: (request) =>
        whileConnected(request, async (signal) => {
          const [status, json] = await answerCall({ request, signal }, parts)
          return [status, JSON.stringify(json), headersOf(status)] as const
        }),
    })
    return handler as HookHandler
  }
}

/** Checks the arguments of `hook`. @throws {BackendError} */
export function checkHookArguments(decide: unknown, options: HookOptions): void {
  if (typeof decide !== 'function') throw badArgument('hook', 'must be a function')
  checkOptions(options, { maxBodyBytes: 'a positive number', onError: 'a function' })
}

function headersOf(status: number): Record<string, string> {
  return { 'content-type': 'application/json', ...(status === 405 && { allow: 'POST' }) }
}
