import { useLive } from 'respcast/react'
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
  const { data, status, error, paused } = useLive(
    `org:${org}:orders`,
    // `request` throws if it fails. The client repeats it, and is `pending` meanwhile.
    () => request<Loaded>('GET', `/api/orgs/${org}/orders?page=${page}`),
    [page],
  )

  const failure = paused?.cause instanceof Error ? paused.cause.message : undefined
  return { data, error, failure, isLive: status === 'live' }
}
