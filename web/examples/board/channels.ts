import type { Request } from 'express'
import { defineChannels, payload, type CheckContext } from 'respcast/backend'
import { db } from './db.ts'
import { Card, Pointer } from './schemas.ts'

const mayOpen = (user: string | null, { id }: { id: string }, { request }: CheckContext<Request>) =>
  db.mayOpen(id, user, request.get('X-Share-Key'))

export const channels = defineChannels({
  // The backend's events. A page that may publish can send every event of a channel.
  'board:{id}:cards': {
    events: { cardSaved: Card },
    history: true,
    guests: true,
    subscribe: mayOpen,
  },
  // The pages' events. `count: 0` keeps none, but gives each its verified sender.
  // Conflation is per channel, so here it would let one tab's cursor replace another's.
  'board:{id}:pointers': {
    events: { pointerMoved: Pointer },
    history: { count: 0 },
    guests: true,
    subscribe: mayOpen,
    publish: mayOpen,
  },
  // Each message is the whole state, so one a second is enough, however busy the board is.
  'board:{id}:activity': {
    schema: payload<{ user: string | null; text: string }>(),
    history: { count: 1, age: 86400, conflate: 1000 },
    guests: true,
    subscribe: mayOpen,
  },
})
