import express from 'express'
import { createBackend } from 'respcast/backend'
import { userIdOf } from './users.mjs'

const respcast = createBackend()
const tokenRoute = respcast.tokenRoute({
  user: userIdOf,
  grants: () => ({ roles: ['member'] }),
})

const app = express()
app.post('/token', tokenRoute)
app.listen(Number(process.env.PORT ?? 3000))
