import { createServer } from 'node:http'
import express from 'express'
import { attach } from 'respcast'
import { defineChannels } from 'respcast/backend'

const channels = defineChannels({
  'user:{id}': { history: true, subscribe: (user, { id }) => user === id },
})
const app = express()
const server = createServer(app)
const respcast = await attach(server, { channels })

app.post('/token', respcast.tokenRoute({ user: () => 'ann' })) // take the user from your session
app.post('/ship', async (request, response) => response.json(await respcast.publish('user:ann', { text: 'Shipped' })))
app.use('/client', express.static('node_modules/respcast/dist/client')) // or bundle respcast/client
app.get('/', (request, response) => response.sendFile('index.html', { root: '.' }))
server.listen(3000, '127.0.0.1', () => console.log('Open http://127.0.0.1:3000'))
