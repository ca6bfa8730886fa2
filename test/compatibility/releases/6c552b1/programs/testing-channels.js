import { createServer } from 'node:http'
import express from 'express'
import { attach } from 'respcast'
import { defineChannels } from 'respcast/backend'

const channels = defineChannels({
  'inbox:{id}': { history: true, subscribe: (user, { id }) => user === id },
})

export async function createApp({ userIdOf, testing }) {
  const app = express()
  const server = createServer(app)
  const respcast = await attach(server, { channels, testing })

  app.use(express.json())
  app.post('/api/token', respcast.tokenRoute({ user: userIdOf }))

  app.post('/notify/:user', async ({ params, body }, response) => {
    await respcast.publish(`inbox:${params.user}`, { text: body.text })
    response.sendStatus(204)
  })

  return { server, respcast }
}
