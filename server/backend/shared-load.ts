// After a message, every page asks for the same list. A cache would give some of them rows from before the change, and no later message
// would correct that. So a call shares only a query that starts after the call was made.

import { argumentKey } from '../../shared/base/argument-key.ts'
import { monotonicMs, sleep } from '../../shared/base/clock.ts'
import { isRequestScoped } from './requests/runtime.ts'

/** While calls crowd, queries of one key start this far apart, however quick they are. */
const INTERVAL_MS = 125

/** A query that takes longer may hang, so the next one starts beside it. */
const MAX_WAIT_MS = 1000

/**
 * Runs a function in the async context of this library's import, which is the earliest that it knows. That of the call of `sharedLoad` would
 * not do: a framework imports a route's module during its first request, and so in the context of that user.
 */
const atStartup = isRequestScoped()
  ? undefined
  : // The bundlers of edge runtimes reject a bare `process`, and an import of a built-in module.
    (globalThis as Partial<typeof globalThis>).process
      ?.getBuiltinModule?.('node:async_hooks')
      .AsyncLocalStorage.snapshot()

/** The calls that wait for the next query of a key. */
interface Batch<Result> {
  readonly result: PromiseWithResolvers<Result>
  callers: number
}

/**
 * Makes a function whose calls with equal arguments share a query, and still see every change that was committed before them.
 *
 * Check permissions outside `load`, which must depend on nothing but its arguments.
 *
 * @param load Takes primitives, arrays and plain objects, and returns plain data. It does not run in a caller's async context.
 * @returns Gives each caller its own copy of the result. It rejects with a `TypeError` for other arguments or results.
 * @example
 * const ordersOf = sharedLoad((org: string, page: number) => db.orders(org, page))
 */
export function sharedLoad<Args extends readonly unknown[], Result>(
  load: (...args: Args) => Result | PromiseLike<Result>,
): (...args: Args) => Promise<Result> {
  /** For each key with a query in flight, the calls that have come since it began. */
  const waiting = new Map<string, Batch<Result>>()
  const newBatch = (): Batch<Result> => ({ result: Promise.withResolvers(), callers: 0 })
  // The query gets a copy, so that it cannot change the arguments of the next.
  const query = async (args: Args): Promise<Result> => checked(await load(...structuredClone(args)))

  /** Runs the queries of a key until no call waits. */
  async function serve(key: string, args: Args, first: Batch<Result>): Promise<void> {
    for (let batch = first; batch.callers > 0;) {
      const next = newBatch()
      waiting.set(key, next)
      const startMs = monotonicMs()
      const result = query(args)
      batch.result.resolve(result)
      const settled = new AbortController()
      void Promise.allSettled([result]).then(() => settled.abort())
      await sleep(MAX_WAIT_MS, settled.signal)
      const restMs = startMs + INTERVAL_MS - monotonicMs()
      if (batch.callers + next.callers > 1 && restMs > 0) await sleep(restMs)
      batch = next
    }
    waiting.delete(key)
  }

  return async (...args) => {
    const key = argumentKey(args, rejectArgument)
    if (!atStartup || isRequestScoped()) return structuredClone(await query(args))
    const batch = waiting.get(key) ?? newBatch()
    batch.callers++
    if (!waiting.has(key)) void atStartup(serve, key, structuredClone(args), batch)
    return structuredClone(await batch.result.promise)
  }
}

function rejectArgument(value: WeakKey, path: string): never {
  throw new TypeError(
    `sharedLoad takes primitives, arrays and plain objects, but got ${nameOf(value)} at ${path}`,
  )
}

/** A copy of a `Buffer` or a `Decimal` lacks its `toJSON`, so the response would silently have other JSON. */
function checked<Result>(result: Result): Result {
  JSON.stringify(result, function (this: Record<string, unknown>, key, value: unknown) {
    const given = this[key]
    if (
      typeof given === 'object' &&
      given !== null &&
      'toJSON' in given &&
      nameOf(given) !== 'Date'
    )
      throw new TypeError(
        `sharedLoad cannot copy the ${nameOf(given)}${key && ` in "${key}"`}. Convert it to plain data in your function`,
      )
    return typeof value === 'bigint' ? null : value
  })
  return result
}

function nameOf(value: WeakKey): string {
  return (Object(value) as { constructor?: { name: string } }).constructor?.name ?? 'an object'
}
