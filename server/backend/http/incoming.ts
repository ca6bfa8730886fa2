// Reads the request objects of different frameworks.

import { monotonicMs } from '../../../shared/base/clock.ts'

/** The used part of a Node.js request. */
interface NodeRequest {
  readonly url?: unknown
  readonly originalUrl?: unknown
  /** With HTTP/2. */
  readonly stream?: object
  readonly socket?: {
    readonly destroyed?: boolean
    once?(event: 'close', listener: () => void): unknown
    off?(event: 'close', listener: () => void): unknown
  } | null
}

/** The places where frameworks keep the request of their runtime. */
interface Wrapper {
  /** SvelteKit, Astro and React Router. */
  readonly request?: unknown
  /** Fastify. */
  readonly raw?: unknown
  /** Hono, Koa and h3 2. */
  readonly req?: { readonly raw?: unknown }
  /** h3 1, as in Nuxt. */
  readonly node?: { readonly req?: unknown }
  /** Hono on Node.js. */
  readonly env?: { readonly incoming?: unknown }
  /** SvelteKit on Node.js. */
  readonly platform?: { readonly req?: unknown }
}

/** The standard `Request` in a handler's argument. */
export function webRequestOf(incoming: unknown): Request | undefined {
  const { request, req } = Object(incoming) as Wrapper
  return [incoming, request, req?.raw, req].find(
    (each): each is Request => 'bodyUsed' in Object(each),
  )
}

function nodeRequestOf(incoming: unknown): NodeRequest | undefined {
  const { raw, req, node, env, platform } = Object(incoming) as Wrapper
  return [incoming, raw, node?.req, req, env?.incoming, platform?.req].find(
    (each): each is NodeRequest => 'httpVersion' in Object(each),
  )
}

/** The used part of a request of Node.js, Express or Fastify. */
export interface ServerRequest {
  readonly method?: string | undefined
  readonly url?: string | undefined
  readonly headers: Readonly<Record<string, unknown>>
  readonly readableDidRead?: boolean
  readonly body?: unknown
}

/** The object that has the method, the URL and the headers. */
export function requestOf(incoming: unknown): Request | ServerRequest {
  const { node } = Object(incoming) as Wrapper
  const inner = 'httpVersion' in Object(node?.req) ? node?.req : incoming
  return webRequestOf(incoming) ?? (inner as ServerRequest)
}

/** Returns a header's value. @param name In lower case. */
export function headerOf(incoming: unknown, name: string): string | undefined {
  const request = requestOf(incoming)
  const value = 'bodyUsed' in request ? request.headers.get(name) : request.headers[name]
  return typeof value === 'string' ? value : undefined
}

/** The path of a request, without its query. */
export function pathOf(incoming: unknown): string {
  const node = nodeRequestOf(incoming)
  const url = webRequestOf(incoming)?.url ?? node?.originalUrl ?? node?.url
  return typeof url === 'string' ? url.replaceAll(/^\w+:\/\/[^/]*|\?.*/gs, '') : ''
}

/** Runs `work` with a signal that is aborted if the client disconnects meanwhile, or already has. */
export function whileConnected<Result>(
  incoming: unknown,
  work: (signal: AbortSignal) => Promise<Result>,
): Promise<Result> {
  const signal = webRequestOf(incoming)?.signal
  const node = nodeRequestOf(incoming)
  const socket = (node?.stream as NodeRequest['socket']) ?? node?.socket
  const abort = new AbortController()
  const gone = (): void => abort.abort(signal?.reason)
  if (signal?.aborted || socket?.destroyed) gone()
  signal?.addEventListener('abort', gone)
  socket?.once?.('close', gone)
  return work(abort.signal).finally(() => {
    signal?.removeEventListener('abort', gone)
    socket?.off?.('close', gone)
  })
}

interface DiagnosticsChannels {
  subscribe(name: string, listener: (message: { request?: object; stream?: object }) => void): void
}

let arrivals: WeakMap<object, number> | undefined

/** Starts to note when Node.js receives each request. A middleware may read the session long before it calls the route. */
export function noteArrivals(): void {
  if (arrivals) return
  const noted = (arrivals = new WeakMap<object, number>())
  const runtime = (globalThis as { process?: { getBuiltinModule?(name: string): unknown } }).process
  try {
    const channels = runtime?.getBuiltinModule?.('node:diagnostics_channel') as
      | DiagnosticsChannels
      | undefined
    for (const name of ['http.server.request.start', 'http2.server.stream.start'])
      channels?.subscribe(name, (message) =>
        noted.set(message.request ?? message.stream ?? message, monotonicMs()),
      )
  } catch {
    // An edge runtime has no such requests, and its stand-in for `process` throws.
  }
}

/** The time since the headers of a request arrived; 0 if that is unknown. */
export function ageMsOf(incoming: unknown): number {
  const node = nodeRequestOf(incoming)
  const atMs = node && (arrivals?.get(node) ?? arrivals?.get(node.stream ?? node))
  return atMs === undefined ? 0 : monotonicMs() - atMs
}
