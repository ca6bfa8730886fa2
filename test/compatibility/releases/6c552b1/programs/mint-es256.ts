import { readFileSync } from 'node:fs'
import { createBackend } from 'respcast/backend'

const privateKey = readFileSync('accounts-private.pem')
const respcast = createBackend({ jwt: { privateKey, algorithm: 'ES256' } })

const token = await respcast.token('42', { roles: ['member'] })
console.log(token)
