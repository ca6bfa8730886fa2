import assert from 'node:assert/strict'
import fastify from 'fastify'
import { respcast, type EmbedOptions, type RespcastHandle } from 'respcast'

const options: EmbedOptions = { directives: { port: '0', 'http-bind': '127.0.0.1' } }

const app = fastify()
await app.register(respcast, options)
const origin = await app.listen({ port: 0 })

let total = await app.respcast.publish('news', 'hello')
total += await app.respcast.spublish(Uint8Array.of(1), Uint8Array.of(2))
assert.ok(total === 0)

const pending: Promise<number> = app.respcast.publish('news', 'hello')
assert.ok(pending instanceof Promise)
assert.equal(await app.respcast.publish('news', 'hello').then((count) => count === 0), true)
await app.respcast.publish('news', 'hello').catch(assert.fail).finally(() => total++)
const counts: number[] = await Promise.all(['a', 'b'].map((name) => app.respcast.publish(name, '')))
assert.deepEqual([counts, total], [[0, 0], 1])

const result: ReturnType<RespcastHandle['publish']> = Promise.resolve(7)
const double: RespcastHandle = {
  publish: async (channel, payload) => channel.length + payload.length + (await result),
  spublish: (...args) => app.respcast.spublish(...args),
}
assert.equal(await fastify().decorate('respcast', double).respcast.publish('a', 'bc'), 10)

const init = { method: 'POST', headers: { connection: 'close' } }
assert.equal((await fetch(`${origin}/publish/news`, init)).status, 401)

await app.close()
console.log('done')
