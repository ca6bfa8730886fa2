import { createServer } from 'node:http'
import express from 'express'
import { attach } from 'respcast'
import { channels } from './channels.mjs'

// Replace this with your session lookup. Return null if no user is signed in.
const userIdOf = (request) => '42'

const app = express()
const server = createServer(app)
const respcast = await attach(server, { channels })

app.use(express.json())
app.post('/api/token', respcast.tokenRoute({ user: userIdOf }))

app.post('/news', async (request, response) => {
  const receivers = await respcast.publish('news', { text: request.body.text })
  response.json({ receivers })
})

server.listen(3000, '127.0.0.1')
