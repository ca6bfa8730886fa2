'use server'

import { refresh } from 'next/cache'
import { db } from '../demo/db.js'
import { currentUser, isModerator, USERS } from '../demo/session.js'
import { MEMBERS, respcast, ROOM } from './backend.js'

export async function deleteMessage(id) {
  await requireModerator()
  const message = await db.messages.get(id)
  if (!message) throw new Error('Unknown message')

  // Take the text out of the channel's history.
  const { messages } = await respcast.history(ROOM, { count: 200 })
  for (const { payload, position } of messages) {
    if (JSON.parse(payload).id === id) await respcast.deleteMessage(ROOM, position)
  }

  // Replace it in the database and in open pages.
  const deleted = { ...message, text: null }
  await db.messages.set(id, deleted)
  await respcast.raw.publish(ROOM, JSON.stringify(deleted))
}

export async function removeMember(user) {
  await requireModerator()
  if (!USERS.includes(user) || isModerator(user)) {
    throw new Error('Cannot remove this user')
  }

  // Store the removal first, so that no new token grants the room.
  const message = 'A moderator removed you from the lobby.'
  await db.removals.set(user, { user, message })
  await membersChanged(user)
}

export async function readmitMember(user) {
  await requireModerator()

  await db.removals.delete(user)
  await membersChanged(user)
}

async function membersChanged(user) {
  await respcast.recheck(user)
  await respcast.publish(MEMBERS, {})
  refresh()
}

async function requireModerator() {
  const user = await currentUser()
  if (!isModerator(user)) throw new Error('Only moderators can do this')
}
