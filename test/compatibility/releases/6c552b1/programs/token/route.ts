import { createBackend } from 'respcast/backend'
import { userIdOf } from '../users'

const respcast = createBackend()

export const POST = respcast.tokenRoute({
  user: userIdOf,
  grants: () => ({ roles: ['member'] }),
})
