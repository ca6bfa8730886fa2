import assert from 'node:assert/strict'
import fastify from 'fastify'
import { respcast, type RespcastDecorator, type RespcastHandle } from 'respcast'
import type { PublishHook, PublishHookAnswer, PublishHookMessage } from 'respcast'
import { connect } from 'respcast/client'
import { publishStream, readStream } from 'respcast/stream'
import { WebSocket } from 'ws'

const app = fastify()
await app.register(respcast, { file: 'respcast.conf', directives: { port: 0, 'publish-hook-timeout': 10_000 } })
const decorator = app.respcast
const handle: RespcastHandle = decorator

const answers: Record<string, PublishHookAnswer> = {
  drop: { drop: true },
  bytes: { payload: new TextEncoder().encode('a') },
  base64: { b64payload: btoa('b') },
}
const calls: PublishHookMessage[] = []
const hook: PublishHook = async (message) => {
  message.signal.throwIfAborted()
  calls.push(message)
  return answers[message.payload]
}
decorator.onPublish('room:*', hook)
const origin = await app.listen({ port: 0, host: '127.0.0.1' })

const client = connect(`${origin}/ws`, { token: process.env.TOKEN, WebSocket })
const from: Awaited<ReturnType<RespcastDecorator['position']>> = await decorator.position('room:1')
await assert.rejects(decorator.position('news'), { code: 'ERR_NO_POSITION' })
for (const text of ['drop', 'bytes', 'base64', 'c']) await client.publish('room:1', text, { retry: true })
await handle.publish('room:1', 'drop')
const seen: string[] = []
await client.subscribe('room:1', (message) => seen.push(message.text()), { from }).caughtUp
assert.deepEqual(seen, ['a', 'b', 'c', 'drop'])
const { channel, user, sub, issuer, info, id } = calls[0]
assert.deepEqual(
  [channel, user, sub, issuer, info?.name, typeof id],
  ['room:1', 'jwt:42', '42', 'https://accounts.example.com', 'Ann', 'string'],
)

const stream = readStream<number>(client, await publishStream(app.respcast, 'answer:1', [1, 2]))
let sum = 0
for await (const chunk of stream) sum += chunk
assert.equal(sum, 3)

client.close()
await app.close()
console.log('done')
