import { defineChannels } from 'respcast/backend'
import { z } from 'zod'
import { db } from '../demo/db.js'

async function isMember(user, { id }) {
  const removal = await db.removals.get(user)
  return id === 'lobby' && !removal
}

export const channels = defineChannels({
  'room:{id}': {
    schema: z.object({ text: z.string() }),
    history: true,
    presence: true,
    subscribe: isMember,
    publish: isMember,
  },
  // A message says that the members have changed. Removed users get it too.
  'room:{id}:members': {
    history: true,
    subscribe: (user, { id }) => id === 'lobby',
  },
  'answer:{owner}:{id}': {
    history: true,
    subscribe: (user, { owner }) => user === owner,
  },
})
