import { createServer } from 'node:http'
import express from 'express'
import { attach } from 'respcast'

const app = express()
const server = createServer(app)
const respcast = await attach(server, {
  directives: {
    port: 0, // no port for Redis clients
    'jwt-issuer': 'my-app',
    'jwt-audience': 'my-app',
    'jwt-secret': process.env.JWT_SECRET,
  },
})

app.use(express.json())
app.post('/token', async (request, response) => {
  // Take the user's id from your session.
  response.send(await respcast.token('42', { subscribe: ['news'] }))
})
app.post('/news', async (request, response) => {
  response.json({ receivers: await respcast.publish('news', request.body.text) })
})

server.listen(3000, '127.0.0.1')
for (const signal of ['SIGINT', 'SIGTERM'])
  process.once(signal, () => server.close(() => process.exit()))
