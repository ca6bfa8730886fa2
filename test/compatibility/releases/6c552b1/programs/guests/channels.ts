import type { Request } from 'express'
import { defineChannels, type CheckContext } from 'respcast/backend'
import { db } from './db.ts'

export const channels = defineChannels({
  scores: {
    guests: true,
    subscribe: () => true,
  },
  'doc:{id}': {
    guests: true,
    subscribe(user, { id }, { request, signal }: CheckContext<Request>) {
      const shareKey = request.get('X-Share-Key')
      return db.mayRead(user, id, shareKey, signal)
    },
  },
})
