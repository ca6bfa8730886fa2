import { readFileSync } from 'node:fs'
import { createBackend } from 'respcast/backend'

const respcast = createBackend({ jwt: { privateKey: readFileSync('accounts-private.pem'), algorithm: 'ES256' } })
console.log(await respcast.token('42', { roles: ['member'] }))
