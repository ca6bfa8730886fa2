import { createServer } from 'node:http'
import express from 'express'
import { attach } from 'respcast'

export async function createApp({ secret, testing }) {
  const app = express().use(express.json())
  const server = createServer(app)
  const respcast = await attach(server, {
    testing,
    directives: { 'jwt-issuer': 'my-app', 'jwt-audience': 'my-app', 'jwt-secret': secret, history: 'news' },
  })
  app.post('/news', async (request, response) => {
    response.json({ receivers: await respcast.publish('news', request.body.text) })
  })
  return { server, respcast }
}
