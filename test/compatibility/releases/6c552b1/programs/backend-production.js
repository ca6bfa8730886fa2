import { createBackend, defineChannels } from 'respcast/backend'
import { userIdOf } from './session.mjs'

const channels = defineChannels({
  'user:{id}:inbox': { subscribe: (user, { id }) => user === id },
})

export const respcast = createBackend({ channels })

// Mount this at POST /api/token.
export const tokenRoute = respcast.tokenRoute({ user: userIdOf })

export const notify = (user, text) => respcast.publish(`user:${user}:inbox`, { text })
export const logOut = (user) => respcast.signOut(user)
