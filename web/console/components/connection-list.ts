import { useState } from 'preact/hooks'
import { readClients, type ConnectionRow } from '../model/client-list.ts'
import { readSearch, searchCommand } from '../model/connection-search.ts'
import { tokenUserOf } from '../model/names.ts'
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
      if (!/^\S+$/.test(asked) || list.total === list.rows.length) return list
      // Ports and IDs that contain a number must not crowd out the user of that name.
      const named = await fleet.ask(['RESPCAST', 'CLIENTS', 'USER', tokenUserOf(asked)], source)
      const rows = new Map([...list.rows, ...readClients(named)].map((row) => [row.id, row]))
      return { ...list, rows: [...rows.values()] }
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
