import { defineChannels } from 'respcast/backend'

export const channels = defineChannels({
  'answer:{owner}:{id}': {
    history: { count: 20_000, age: 600, bytes: 4 * 1024 * 1024 },
    subscribe: (user, { owner }) => user === owner,
  },
})
