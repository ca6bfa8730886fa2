import { useInsertionEffect, useMemo, useRef, useSyncExternalStore } from 'react'
import { keyOf, liveKey, LiveStore } from '../store/index.ts'
import type { LiveLoad, LiveOptions, LiveSnapshot } from '../store/live-store.ts'
import type { ChannelName, Hint, NameArgument } from '../store/register.ts'
import { useRespcast } from './hooks.ts'

/**
 * Keeps the result of a query current: it loads at first, after the channel's messages, and once a minute.
 *
 * @param name Undefined or null: not known yet. Nothing is loaded, and the status is `pending`.
 * @param args What the query depends on besides the name. A change drops `data`, and aborts the running load.
 * @example
 * const { data, status, error } = useLive(
 *   `org:${org}:orders`,
 *   (signal) => loadOrders(org, filter, page, signal),
 *   [filter, page],
 * )
 */
export function useLive<Data, Name extends ChannelName = ChannelName>(
  name: NameArgument<Name> | Hint,
  load: LiveLoad<Data>,
  args: readonly unknown[] = [],
  options: LiveOptions<NoInfer<Data>> = {},
): LiveSnapshot<Data> {
  const client = useRespcast()
  const wanted = options.enabled === false ? undefined : name
  const query = { ...options, load, key: liveKey(args) }
  const committed = useRef<LiveStore<Data>>(undefined)
  const store = useMemo(
    () => new LiveStore(client, wanted, query, committed.current),
    // Both count by their content.
    [client, keyOf(wanted), query.key],
  )
  useInsertionEffect(() => {
    committed.current = store
    store.query = query
  })
  return useSyncExternalStore(store.subscribe, store.snapshot, store.snapshot)
}
