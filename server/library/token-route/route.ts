import { badArgument } from '../../../shared/operations/error.ts'
import { respond, type NodeResponse } from '../http/body.ts'
import type { Warn } from '../channels/decide.ts'
import { checkOptions } from '../checks.ts'
import { monotonicMs } from '../../../shared/base/clock.ts'
import type { TokenRouteMethod } from '../token.ts'
import { answer, type Reply, type Route } from './answer.ts'
import { noteArrivals } from '../http/incoming.ts'

/** Pages repeat a request that failed, so each problem is logged at most this often. */
const REPEAT_MS = 60_000

/** Builds `tokenRoute`. */
export function tokenRouteMethod({
  issuer,
  warn,
  families,
}: Omit<Route, 'options'>): TokenRouteMethod {
  const parts = { issuer, warn: throttled(warn), families }
  return (given) => {
    const options = given as Route['options']
    checkOptions(options, {
      user: 'a function',
      grants: 'a function',
      concurrency: 'a positive number',
    })
    for (const name of families ? (['user'] as const) : (['user', 'grants'] as const))
      if (!options[name]) throw badArgument(name, 'is required')
    if (options.concurrency && !families)
      throw badArgument('concurrency', 'needs declared channels')
    noteArrivals()

    async function handler(request: unknown, ...rest: unknown[]): Promise<Response> {
      const reply = answer({ ...parts, options }, request)
      const [response, next] = rest
      if (!('writeHead' in Object(response))) {
        const [status, text, headers] = await reply
        return new Response(text || null, { status, headers: { ...HEADERS, ...headers } })
      }
      try {
        send(response as NodeResponse, await reply)
      } catch (error) {
        // Express 4 and node:http would leave a rejection unhandled.
        if (typeof next === 'function') next(error)
        else {
          parts.warn('the token route failed', error)
          send(response as NodeResponse, [500, ''])
        }
      }
      return new Response(null)
    }
    return Object.assign(handler, { fastify: { handler } })
  }
}

const HEADERS = { 'cache-control': 'no-store' }

function send(response: NodeResponse, [status, text, headers]: Reply): void {
  respond(
    response,
    status,
    { ...HEADERS, ...headers, 'content-type': 'text/plain; charset=utf-8' },
    text,
  )
}

function throttled(warn: Warn): Warn {
  const lastMs = new Map<string, number>()
  return (text, detail) => {
    if (monotonicMs() - (lastMs.get(text) ?? -Infinity) < REPEAT_MS) return
    lastMs.set(text, monotonicMs())
    warn(text, detail)
  }
}
