import assert from 'node:assert/strict'
import fastify from 'fastify'
import { respcast, type EmbedOptions, type RespcastRoute } from 'respcast'

const all: RespcastRoute[] = ['websocket', 'events', 'publish', 'history', 'presence']
const options: EmbedOptions = {
  prefix: '/rt',
  routes: all.filter((route) => route !== 'publish'),
  directives: {
    port: '0',
    'jwt-issuer': 'https://accounts.example.com',
    'jwt-audience': 'chat',
    'jwt-secret-file': 'jwt-secret',
    history: [['room:*', 'count', '10'], ['answer:*']],
    presence: 'room:*',
  },
}

const app = fastify()
await app.register(respcast, options)
const origin = await app.listen({ port: 0, host: '127.0.0.1' })
const headers = { authorization: `Bearer ${process.env.TOKEN}`, connection: 'close' }
const post = async (path: string): Promise<number> =>
  (await fetch(origin + path, { method: 'POST', headers: { connection: 'close' } })).status

await app.respcast.publish('room:1', 'hello')
const response = await fetch(`${origin}/rt/history/room:1?count=1`, { headers })
assert.equal(response.status, 200)
assert.match(await response.text(), /hello/)
assert.equal(await post('/rt/presence/room:1'), 401)
assert.equal(await post('/presence/room:1'), 404)
assert.equal(await post('/rt/publish/room:1'), 404)

await app.close()
console.log('done')
