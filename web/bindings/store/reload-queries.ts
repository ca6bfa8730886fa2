// `invalidateQueries` is no load: it resolves after a failure, a pause or a cancellation, keeps a fetch that began before the change, and
// cancels the next page of an infinite query. So this waits for each query's own fetch.

import { TIMEOUT_MS } from '../../client/subscription/loads.ts'

/** The members of a TanStack `Query` that are used here. */
interface Query {
  /** Of the fetch in flight. It rejects if that is cancelled, unlike the result of `fetch`. */
  readonly promise: Promise<unknown> | undefined
  readonly state: {
    readonly fetchStatus: string
    readonly fetchMeta: { readonly fetchMore?: unknown } | null
  }
  isDisabled(): boolean
  getObserversCount(): number
  invalidate(): void
  fetch(): Promise<unknown>
  cancel(options: { revert: boolean }): Promise<void>
}

/** The members of a TanStack `QueryClient` that are used here. */
export interface QueryClientLike {
  getQueryCache(): {
    findAll(filters: { queryKey: readonly unknown[] }): Query[]
    remove(query: never): void
  }
}

/** When each fetch was first waited for. */
const waitedSinceMs = new WeakMap<Promise<unknown>, number>()

/**
 * Returns an `onChange` that refetches the queries of TanStack Query whose key starts with `queryKey`. It fails unless each has fetched all
 * its pages since the call. Cached queries that no component uses are removed, because their rows may have changed.
 *
 * @example
 * useSubscription(`org:${org}:orders`, { onChange: reloadQueries(queryClient, ['orders', org]) })
 */
export function reloadQueries(
  client: QueryClientLike,
  queryKey: readonly unknown[],
): () => Promise<void> {
  if (!Array.isArray(queryKey))
    throw new TypeError("reloadQueries needs the start of a query key, such as ['orders', org]")
  return async () => {
    const cache = client.getQueryCache()
    const reloads = cache.findAll({ queryKey }).map(async (query) => {
      if (!('promise' in (query as object)))
        throw new TypeError('reloadQueries needs TanStack Query 5.40 or later')
      const isUnused = query.getObserversCount() === 0
      // A router or Suspense may be waiting for the fetch of a query without observers.
      if (isUnused && !fetchOf(query)) cache.remove(query as never)
      else if (!isUnused && query.isDisabled()) query.invalidate()
      else await reload(query)
    })
    await Promise.all(reloads)
  }
}

function fetchOf(query: Query): Promise<unknown> | undefined {
  return query.state.fetchStatus === 'idle' ? undefined : query.promise
}

async function reload(query: Query): Promise<void> {
  const wasUsed = query.getObserversCount() > 0
  const earlier = fetchOf(query)
  if (earlier) {
    // The last load has timed out on it.
    if (waitedMs(earlier) >= TIMEOUT_MS) await query.cancel({ revert: true })
    await Promise.allSettled([earlier])
    // The query's state follows its promise.
    await Promise.resolve()
  }
  // It joins a fetch that has begun meanwhile.
  const fetched = query.fetch()
  const own = query.promise ?? fetched
  const isWhole = !query.state.fetchMeta?.fetchMore
  waitedMs(own)
  try {
    await Promise.all([own, fetched])
    if (isWhole) return
  } catch (error) {
    // Its component is gone.
    if (wasUsed && query.getObserversCount() === 0) return query.invalidate()
    // Unless another fetch has taken its place, as for the next page.
    if ([undefined, own].includes(fetchOf(query))) throw error
  }
  return reload(query)
}

function waitedMs(fetch: Promise<unknown>): number {
  if (!waitedSinceMs.has(fetch)) waitedSinceMs.set(fetch, Date.now())
  return Date.now() - (waitedSinceMs.get(fetch) as number)
}
