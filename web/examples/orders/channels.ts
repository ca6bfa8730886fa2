import { defineChannels, payload } from 'respcast/backend'
import { z } from 'zod'
import { db } from './db.ts'

export const channels = defineChannels({
  'inbox:{id}': {
    schema: z.object({ text: z.string() }),
    history: true,
    subscribe: (user, { id }) => user === id,
  },
  'org:{org}:orders': {
    schema: z.object({ type: z.enum(['created', 'paid', 'members']), id: z.number().optional() }),
    history: { count: 500 },
    subscribe: (user, { org }) => db.isMember(user, org),
  },
  'order:{id}': { presence: true, subscribe: (user, { id }) => db.mayRead(user, Number(id)) },
  'job:{id}': {
    schema: payload<{ percent: number } | { hasFailed: true }>(),
    history: { count: 1, age: 86_400 },
    subscribe: (user, { id }) => db.ownsJob(user, id),
  },
})
