import { defineChannels } from 'respcast/backend'
import { z } from 'zod'
import { db } from './db.mjs'

export const channels = defineChannels({
  'room:{id}': {
    schema: z.object({ text: z.string().trim().min(1).max(500) }),
    subscribe: (user, { id }) => db.isMember(user, id),
    publish: (user, { id }) => db.isMember(user, id),
  },
})
