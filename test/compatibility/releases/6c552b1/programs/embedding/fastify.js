import fastify from 'fastify'
import respcast from 'respcast'
import { channels } from './channels.mjs'

// Replace this with your session lookup. Return null if no user is signed in.
const userIdOf = (request) => '42'

const app = fastify()
await app.register(respcast, { channels, prefix: '/respcast' })

app.post('/api/token', app.respcast.tokenRoute({ user: userIdOf }).fastify)

app.post('/news', async (request) => {
  const receivers = await app.respcast.publish('news', { text: request.body.text })
  return { receivers }
})

await app.listen({ port: 3000, host: '127.0.0.1' })
