import fastify from 'fastify'
import { respcast } from 'respcast'

const app = fastify({ logger: true })
await app.register(respcast, { file: 'respcast.conf' })
app.respcast.onPublish('room:*', ({ payload, sub }) => {
  const text = payload.trim()
  if (text === '' || text.length > 500) return { reject: 'write 1 to 500 characters' }
  return { payload: JSON.stringify({ author: sub, text }) }
})
await app.listen({ port: 8080 })
