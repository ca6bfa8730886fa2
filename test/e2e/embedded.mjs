// An application that imports the built package by its name, and prints what its page receives.
import fastify from 'fastify'
import { respcast } from 'respcast'
import { connect } from 'respcast/client'
import { WebSocket } from 'ws'

const app = fastify()
await app.register(respcast, {
  directives: {
    port: 0,
    'jwt-issuer': 'app',
    'jwt-audience': 'app',
    'jwt-secret': crypto.randomUUID(),
  },
})
app.post('/token', () => app.respcast.token('ann', { subscribe: ['news'] }))
const origin = await app.listen({ host: '127.0.0.1', port: 0 })

const token = async () => (await fetch(`${origin}/token`, { method: 'POST' })).text()
const client = connect(`${origin}/ws`, { token, WebSocket })
const news = client.subscribe('news')
await news.ready
const receivers = await app.respcast.publish('news', 'hello')
for await (const message of news) {
  console.log(receivers, message.text())
  break
}
client.close()
await app.close()
