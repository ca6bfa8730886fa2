import assert from 'node:assert/strict'
import fastify from 'fastify'
import { pino } from 'pino'
import { respcast, type EmbedOptions, type RespcastHandle } from 'respcast'

const options: EmbedOptions = {
  directives: { port: '0', 'http-port': '0', user: [['ops', 'on', '>secret', '+@all']] },
  log: pino({ level: 'silent' }),
  anyPort: false,
}

function announce(handle: RespcastHandle, text: string): number {
  return handle.publish('news', text)
}

const app = fastify()
app.get('/events', () => ['an event of the application'])
await app.register(respcast, options)
app.post<{ Reply: { receivers: number } }>('/publish', () => ({
  receivers: app.respcast.publish('news', Uint8Array.of(1)),
}))
app.post(
  '/publish/:topic',
  { schema: { response: { 200: { type: 'object', properties: { n: { type: 'integer' } } } } } },
  () => ({ n: app.respcast.spublish('news', 'hello') }),
)
const origin = await app.listen({ port: 0 })

async function request(method: string, path: string): Promise<string> {
  return (await fetch(origin + path, { method, headers: { connection: 'close' } })).text()
}
assert.equal(await request('GET', '/events'), '["an event of the application"]')
assert.equal(await request('POST', '/publish'), '{"receivers":0}')
assert.equal(await request('POST', '/publish/news'), '{"n":0}')

const receivers: number = app.respcast.publish('news', 'hello')
assert.deepEqual([receivers + 1, receivers > 0, `${receivers}`], [1, false, '0'])
assert.equal(announce(app.respcast, 'hello') * 2, 0)

const double: RespcastHandle = { publish: (_channel, text) => text.length, spublish: () => 0 }
assert.equal(announce(double, 'hello'), 5)

await app.close()
console.log('done')
