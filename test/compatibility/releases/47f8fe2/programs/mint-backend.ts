import { createBackend } from 'respcast/backend'

console.log(await createBackend().token('42', { roles: ['member'], channels: ['room:7'], claims: { org: 'acme' } }))
