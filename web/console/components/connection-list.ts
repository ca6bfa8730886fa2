import { useState } from 'preact/hooks'
import type { ConnectionRow } from '../model/client-list.ts'
import { readSearch, searchCommand } from '../model/connection-search.ts'
import type { Resource } from '../model/resource.ts'
import { useSession } from '../model/session.ts'
import { useSettled } from '../model/settled.ts'
import { useFleetResource } from './fleet-bar.tsx'

/** Rows that are loaded at first, and the factor by which *Load more* raises that. */
const FIRST_ROWS = 2_000
const MORE = 5

/** A longer list is reloaded less often. */
const REFRESH_MS = 3_000
const SLOW_REFRESH_MS = 15_000

/** The list of connections. If it is too long to load, the gateways search for the words. */
export function useConnections(words: string): {
  readonly resource: Resource<readonly ConnectionRow[]>
  readonly unloaded: number
  readonly loadMore: () => void
} {
  const { fleet } = useSession()
  const [limit, setLimit] = useState(FIRST_ROWS)
  const [isTruncated, setIsTruncated] = useState(false)
  const settled = useSettled(words)
  const asked = isTruncated ? settled : ''
  const resource = useFleetResource(
    async (source) => {
      const list = readSearch(await fleet.ask(searchCommand(asked, limit, fleet.size), source))
      if (asked === '') setIsTruncated(list.total > list.rows.length)
      return list
    },
    `${limit} ${asked}`,
    limit > FIRST_ROWS ? SLOW_REFRESH_MS : REFRESH_MS,
  )
  const list = resource.value
  const isTyping = isTruncated && words !== settled
  return {
    resource: { ...resource, value: list?.rows, loading: resource.loading || isTyping },
    unloaded: list ? list.total - list.rows.length : 0,
    loadMore: () => setLimit(limit * MORE),
  }
}
