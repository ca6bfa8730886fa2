import { createServer } from 'node:http'
import express from 'express'
import { attach } from 'respcast'
import { defineChannels } from 'respcast/backend'

const channels = defineChannels({
  'user:{id}': { history: true, subscribe: (user, { id }) => user === id },
})

const app = express()
const server = createServer(app)
// The port is for Redis clients, and listens on loopback.
const respcast = await attach(server, { channels, directives: { port: 6380 } })

// A real application takes the user from its session.
app.post('/token', respcast.tokenRoute({ user: () => 'ann' }))
app.use('/client', express.static('node_modules/respcast/dist/client'))
app.get('/', (request, response) => response.sendFile('index.html', { root: '.' }))

server.listen(3000, '127.0.0.1', () => console.log('Open http://127.0.0.1:3000'))
