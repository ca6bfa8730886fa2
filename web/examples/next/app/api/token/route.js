import { answerChannels } from 'respcast/answers'
import { db } from '../../../demo/db.js'
import { currentUser } from '../../../demo/session.js'
import { respcast, ROOM } from '../../backend.js'

export async function POST() {
  const user = await currentUser()
  if (!user) return new Response(null, { status: 401 })
  const token = await respcast.token(user, async () => {
    if (!(await currentUser())) return {} // signed out meanwhile
    const rooms = (await db.removals.get(user)) ? [] : [ROOM]
    return { channels: rooms, presence: rooms, subscribe: [answerChannels(user)] }
  })
  return new Response(token)
}
