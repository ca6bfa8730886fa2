import { useQuery, useQueryClient } from '@tanstack/react-query'
import { useEffect } from 'react'
import { useSubscription } from 'respcast/react'
import { request } from '../../common/page/request.ts'
import type { Order } from '../db.ts'

interface Loaded {
  rows: Order[]
  pages: number
  owner: string
  members: string[]
}

/** Keeps a page of an organization's orders equal to the database. */
export function useOrders(org: string, page: number) {
  const queries = useQueryClient()
  const query = useQuery({
    queryKey: ['orders', org, page],
    queryFn: () => request<Loaded>('GET', `/api/orgs/${org}/orders?page=${page}`),
    // A query fails at once, also while offline. The subscription repeats it, and is `pending` meanwhile.
    retry: false,
    networkMode: 'always',
    // The cached rows of another page may have changed.
    gcTime: 0,
  })

  const { status, error, reload } = useSubscription(`org:${org}:orders`, {
    async onChange() {
      const queryKey = ['orders', org]
      // A first load that is in flight would otherwise be kept, with its older rows.
      await queries.cancelQueries({ queryKey })
      await queries.invalidateQueries({ queryKey }, { throwOnError: true })
    },
  })

  // Hands a failed query for a new page to the subscription. Only while `live`, because `reload` skips the backoff.
  useEffect(() => {
    if (query.isError && status === 'live') reload()
  }, [query.isError, status, reload])

  const isLive = status === 'live' && query.isSuccess
  return { data: query.data, error, failure: query.error?.message, isLive }
}
