import { badArgument } from '../../../shared/operations/error.ts'
import { handlerOf } from '../http/handler.ts'
import { checkOptions } from '../checks.ts'
import { throttled } from '../throttled.ts'
import type { TokenRouteMethod } from '../token.ts'
import { answer, type Route } from './answer.ts'
import { noteArrivals } from '../http/incoming.ts'

/** Builds `tokenRoute`. */
export function tokenRouteMethod({
  issuer,
  warn,
  templates,
}: Omit<Route, 'options'>): TokenRouteMethod {
  const parts = { issuer, warn: throttled(warn), templates }
  return (given) => {
    const options = given as Route['options']
    checkRouteOptions(options, templates)
    noteArrivals()
    return handlerOf({
      async answer(request) {
        const [status, text, headers] = await answer({ ...parts, options }, request)
        return [status, text, { ...HEADERS, ...headers }]
      },
      report: (error) => parts.warn('the token route failed', error),
    })
  }
}

/** Checks the argument of `tokenRoute`. @throws {BackendError} */
export function checkRouteOptions(
  options: Partial<Record<keyof Route['options'], unknown>>,
  templates: Route['templates'],
): void {
  checkOptions(options, {
    user: 'a function',
    grants: 'a function',
    concurrency: "a positive number or 'auto'",
  })
  for (const name of templates ? (['user'] as const) : (['user', 'grants'] as const))
    if (!options[name]) throw badArgument(name, 'is required')
  if (options.concurrency && !templates) throw badArgument('concurrency', 'needs declared channels')
}

const HEADERS = { 'cache-control': 'no-store', 'content-type': 'text/plain; charset=utf-8' }
