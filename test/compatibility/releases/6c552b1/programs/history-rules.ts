import { defineChannels } from 'respcast/backend'

async function isMember(user: string, { id }: { id: string }) {
  const rooms = await db.roomsOf(user)
  return rooms.includes(id)
}

export const channels = defineChannels({
  'room:{id}': {
    history: { count: 200, age: 600 },
    subscribe: isMember,
    publish: isMember,
  },
  'ticker:{symbol}': {
    history: { count: 1, age: 86400, conflate: 100 },
    subscribe: () => true,
  },
})
