import assert from 'node:assert/strict'
import { mkdtempSync } from 'node:fs'
import { createServer } from 'node:http'
import fastify from 'fastify'
import { attach, BackendError, respcast } from 'respcast'
import type { AttachedRespcast, AttachOptions, RespcastHandle, RespcastMethods } from 'respcast'
import { BackendError as LibraryError } from 'respcast/backend'

assert.equal(BackendError, LibraryError)

const options: AttachOptions = {
  prefix: '/realtime',
  directives: {
    dir: mkdtempSync('state-'),
    port: 0,
    'http-bind': '127.0.0.1',
    'jwt-issuer': 'my-app',
    'jwt-audience': 'my-app',
    'jwt-secret': process.env.RESPCAST_JWT_SECRET ?? '',
    history: [['room:*']],
    'history-save': 'yes',
  },
}

const server = createServer().listen(0, '127.0.0.1')
const attached: AttachedRespcast = await attach(server, options)
const methods: RespcastMethods = attached
const start = await methods.position('room:1')
for (const _ of [1, 2]) assert.equal(await methods.publish('room:1', 'once', { id: 'a' }), 0)
await methods.publish(Buffer.from('room:1'), Buffer.from('bytes'))
assert.equal((await methods.ban('42', { seconds: 600 })).user, 'jwt:42')
await assert.rejects(methods.history('news'), (error) => error instanceof BackendError && error.code === 'NOHISTORY')
await attached.close()
assert.equal(server.listening, true)
server.close()

// The plugin continues on the same files.
const app = fastify()
await app.register(respcast, options)
await app.listen({ host: '127.0.0.1', port: 0 })
assert.deepEqual((await app.respcast.read({ 'room:1': start })).messages.map(({ payload }) => payload), ['once', 'bytes'])
assert.equal((await app.respcast.unban('42')).lifted, 1)
const token: string = await app.respcast.token('42', async () => ({ subscribe: ['room:1'] }))
assert.equal((await app.respcast.explain({ token, channel: 'room:1' })).allowed, true)
export const handle: RespcastHandle = app.respcast
await app.close()

console.log('done')
