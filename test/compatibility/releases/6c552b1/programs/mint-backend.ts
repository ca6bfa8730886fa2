import { createBackend } from 'respcast/backend'

const respcast = createBackend()

const token = await respcast.token('42', {
  roles: ['member'],
  channels: ['room:7'],
  claims: { org: 'acme' },
})
console.log(token)
