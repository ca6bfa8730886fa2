import { createBackend } from 'respcast/backend'

const respcast = createBackend() // node --env-file=backend.env
await respcast.publish('room:7', 'hello')
await respcast.ban('42', { seconds: 3600 })
