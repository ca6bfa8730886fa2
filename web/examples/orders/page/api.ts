/** Sends a GET, or with a body a POST. */
export async function api<Result>(path: string, body?: object): Promise<Result> {
  const post = { method: 'POST', headers: { 'content-type': 'application/json' } }
  const response = await fetch(`/api/${path}`, body && { ...post, body: JSON.stringify(body) })
  if (!response.ok) throw new Error(`The request failed with status ${response.status}`)
  return response.json()
}
