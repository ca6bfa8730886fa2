import type { Board } from '../db.ts'
import type { Card } from '../schemas.ts'

const query = new URLSearchParams(location.search)
// The key is in the link's fragment, which stays out of access logs.
const shareKey = location.hash.slice(1)

export const boardId = query.get('board') ?? 'launch'

// A stand-in for your sign-in. A visitor with a share link is a guest.
export const user = shareKey ? null : (query.get('user') ?? 'ann')
export const credentials: Record<string, string> = user
  ? { 'X-User': user }
  : { 'X-Share-Key': shareKey }

export async function loadBoard(id: string): Promise<Board> {
  const response = await fetch(`/api/boards/${id}`, {
    headers: credentials,
    cache: 'no-store',
    signal: AbortSignal.timeout(10_000),
  })
  if (!response.ok) throw new Error(`The request failed with status ${response.status}`)
  return response.json()
}

/** Returns the stored card. Repeats the request through an outage, and throws if it is rejected. */
export async function saveCard(id: string, card: Card, socketId: string): Promise<Card> {
  for (let waitMs = 500; ; waitMs = Math.min(waitMs * 2, 5000)) {
    const answer = await fetch(`/api/boards/${id}/cards`, {
      method: 'POST',
      headers: { ...credentials, 'Content-Type': 'application/json', 'X-Socket-ID': socketId },
      body: JSON.stringify(card),
      signal: AbortSignal.timeout(10_000),
    })
      .then(async (response) => ({ status: response.status, text: await response.text() }))
      .catch(() => undefined)
    if (answer?.status === 200) return JSON.parse(answer.text)
    if (answer && answer.status < 500) throw new Error(answer.text)
    await new Promise((resolve) => setTimeout(resolve, waitMs * (0.5 + Math.random())))
  }
}
