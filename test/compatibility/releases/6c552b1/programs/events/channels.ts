import { defineChannels, payload } from 'respcast/backend'
import { z } from 'zod'
import { db, type Card } from './db.ts'

export const channels = defineChannels({
  'board:{id}': {
    events: {
      cardMoved: payload<Card>(),
      cardDeleted: payload<{ id: number }>(),
    },
    history: true,
    subscribe: (user, { id }) => db.isMember(user, id),
  },
  'board:{id}:live': {
    events: {
      cursor: z.object({ x: z.number(), y: z.number() }),
      wave: z.void(),
    },
    history: { count: 0 },
    subscribe: (user, { id }) => db.isMember(user, id),
    publish: (user, { id }) => db.isMember(user, id),
  },
})
