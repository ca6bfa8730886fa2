'use server'
import { refresh } from 'next/cache'
import { db } from '../demo/db.js'
import { currentUser, isModerator, USERS } from '../demo/session.js'
import { respcast, ROOM } from './backend.js'

export async function deleteMessage(id) {
  await requireModerator()
  const message = await db.messages.get(id)
  if (!message) throw new Error('Unknown message')
  const { messages } = await respcast.history(ROOM, { count: 200 })
  for (const { payload, position } of messages) {
    if (JSON.parse(payload).id === id) await respcast.deleteMessage(ROOM, position)
  }
  const deleted = { ...message, text: null }
  await db.messages.set(id, deleted)
  await respcast.publish(ROOM, JSON.stringify(deleted))
}

export async function removeMember(user) {
  await requireModerator()
  if (!USERS.includes(user) || isModerator(user)) throw new Error('Cannot remove this user')
  const message = 'A moderator removed you from the lobby.'
  await db.removals.set(user, { user, message }) // first, so that no new token grants the room
  await respcast.removeMember(ROOM, user, { message })
  refresh()
}

async function requireModerator() {
  if (!isModerator(await currentUser())) throw new Error('Only moderators can do this')
}
