import { request, type RequestError } from '../../common/page/request.ts'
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

export const loadBoard = (id: string) => request<Board>('GET', `/api/boards/${id}`, credentials)

/** Returns the stored card. Repeats the request through an outage, and throws if it is rejected. */
export async function saveCard(id: string, card: Card, socketId: string): Promise<Card> {
  const headers = { ...credentials, 'X-Socket-ID': socketId }
  for (let waitMs = 500; ; waitMs = Math.min(waitMs * 2, 5000)) {
    try {
      return await request<Card>('POST', `/api/boards/${id}/cards`, headers, card)
    } catch (error) {
      if ((error as RequestError).isRejection) throw error
    }
    await new Promise((resolve) => setTimeout(resolve, waitMs * (0.5 + Math.random())))
  }
}
