import fastify from 'fastify'
import respcast from 'respcast'

const app = fastify()
await app.register(respcast, {
  prefix: '/rt',
  routes: ['websocket', 'events'],
  directives: {
    port: 6380,
    'jwt-issuer': 'respcast',
    'jwt-audience': 'respcast',
    'jwt-secret-file': 'jwt-secret',
  },
})
app.post('/news', async (request) => ({
  receivers: await app.respcast.publish('news', JSON.stringify(request.body)),
}))
await app.listen({ port: 3000 })
