import { answerChannels } from 'respcast/answers'
import { db } from '../../../demo/db.js'
import { currentUser } from '../../../demo/session.js'
import { respcast, ROOM } from '../../backend.js'

export const POST = respcast.tokenRoute({
  user: currentUser,
  async grants(user) {
    const rooms = (await db.removals.get(user)) ? [] : [ROOM]
    return { channels: rooms, presence: rooms, subscribe: [answerChannels(user)] }
  },
})
