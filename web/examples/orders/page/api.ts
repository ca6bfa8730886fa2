import { QueryClient, type QueryKey } from '@tanstack/react-query'

export const queries = new QueryClient()

/** Loads a query again. It cancels first, because a first load that is in flight would otherwise be kept, with its older rows. */
export async function reload(queryKey: QueryKey): Promise<void> {
  await queries.cancelQueries({ queryKey })
  await queries.invalidateQueries({ queryKey })
}

/** Sends a GET, or with a body a POST. */
export async function api<Result>(path: string, body?: object): Promise<Result> {
  const post = { method: 'POST', headers: { 'content-type': 'application/json' } }
  const response = await fetch(`/api/${path}`, body && { ...post, body: JSON.stringify(body) })
  if (!response.ok) throw new Error(`The request failed with status ${response.status}`)
  return response.json()
}
