import assert from 'node:assert/strict'
import { createServer } from 'node:http'
import fastify, { type FastifyRequest } from 'fastify'
import plugin, { attach, RespcastError, type EmbedOptions } from 'respcast'
import { createBackend, defineChannels, payload } from 'respcast/backend'
import { connect, type TokenHeaders } from 'respcast/client'
import { WebSocket } from 'ws'

const channels = defineChannels({
  'inbox:{id}': { schema: payload<{ at: Date }>(), history: true, subscribe: (user, { id }) => user === id },
})
const options: EmbedOptions = { channels, prefix: '/respcast', testing: true, signals: false, directives: { 'jwt-leeway': '5s' } }
const app = fastify({ forceCloseConnections: true })
await app.register(plugin, options)
assert.ok(app.hasPlugin('respcast'))
const user = (request: FastifyRequest) => (request.headers['x-csrf-token'] === 'valid' ? 42n : undefined)
app.post('/token', createBackend({ channels }).tokenRoute({ user }).fastify)
const origin = await app.listen({ host: '127.0.0.1', port: 0 })

const forms: TokenHeaders[] = [{ 'X-CSRF-Token': 'valid', 'X-Unset': null }, async () => ({ 'X-CSRF-Token': 'valid' })]
for (const tokenHeaders of forms) {
  const client = connect<typeof channels>(`${origin}/respcast`, { authorize: `${origin}/token`, tokenHeaders, WebSocket })
  await client.subscribe('inbox:42', ({ data }) => data.at satisfies string).ready
  client.close()
}
await app.close()

const attached = await attach(createServer(), { channels, testing: true })
await attached.publish('inbox:42', { at: new Date(0) })
assert.equal((await attached.history('inbox:42')).messages[0].payload, '{"at":"1970-01-01T00:00:00.000Z"}')
await attached.close()

await assert.rejects(
  attach(createServer(), { testing: true, directives: { maxclients: 'many' } }),
  (error) => error instanceof RespcastError && error.code === 'ERR_CONFIG' && !error.retry,
)

console.log('done')
