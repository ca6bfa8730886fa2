import { createServer } from 'node:http'
import express from 'express'
import { attach } from 'respcast'
import { channels } from './channels.ts'
import { userIdOf } from './session.ts'

const app = express()
const server = createServer(app)
const respcast = await attach(server, { channels })

// userIdOf(request) is your own session lookup. Without a user, the route answers 401.
app.post('/api/token', respcast.tokenRoute({ user: userIdOf }))

server.listen(3000)
