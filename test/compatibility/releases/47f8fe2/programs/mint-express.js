import express from 'express'
import { createBackend } from 'respcast/backend'
import { userIdOf } from './users.mjs'

const app = express()
app.post('/token', createBackend().tokenRoute({ user: userIdOf, grants: () => ({ roles: ['member'] }) }))
app.listen(Number(process.env.PORT ?? 3000))
