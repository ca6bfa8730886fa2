import { useQuery, useQueryClient } from '@tanstack/react-query'
import { useSubscription } from 'respcast/react'
import { loadOrders, Table } from './orders.tsx'

export function Orders({ org, page }: { org: string; page: number }) {
  const queries = useQueryClient()
  const { data } = useQuery({
    queryKey: ['orders', org, page],
    queryFn: () => loadOrders(org, page),
  })

  async function reload() {
    // Otherwise TanStack Query keeps a first load that is in flight, with older rows.
    await queries.cancelQueries({ queryKey: ['orders', org] })
    await queries.invalidateQueries({ queryKey: ['orders', org] })
  }

  const { error } = useSubscription(`org:${org}:orders`, {
    onMessage: reload,
    onStale: reload,
  })

  return error ? <p>{error}</p> : <Table rows={data} />
}
