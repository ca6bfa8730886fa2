import { defineChannels } from 'respcast/backend'

export const channels = defineChannels({
  news: { subscribe: () => true },
})
