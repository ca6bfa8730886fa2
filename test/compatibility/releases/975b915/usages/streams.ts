import assert from 'node:assert/strict'
import type { ChatTransport, UIMessage, UIMessageChunk } from 'ai'
import { RespcastChatTransport, type RespcastChatTransportOptions } from 'respcast/ai'
import { connect } from 'respcast/client'
import { publishStream, readStream, StreamError } from 'respcast/stream'
import type { ChunkStream, ReadStreamOptions, StreamClient, StreamErrorCode, StreamHandle } from 'respcast/stream'
import type { PublishedStream, PublishStreamOptions, StreamSource, StreamTarget } from 'respcast/stream'
import { TestServer } from 'respcast/testing'

const server = new TestServer({ history: { 'answer:*': { count: 100 } } })
const client = connect('ws://test/ws', { token: 'any', WebSocket: server.WebSocket })
const reader: StreamClient = client
const { signal } = new AbortController()

const upstream: StreamTarget = { publish: (channel, payload) => server.publish(channel, payload) }
const source: StreamSource = (async function* () {
  yield 'first'
  throw new Error('internal')
})()
const producing: PublishStreamOptions = { signal, gateway: server, errorMessage: () => 'Try again' }
const published: PublishedStream = await publishStream(upstream, 'answer:1', source, producing)
await assert.rejects(published.done, { message: 'internal' })

const handle: StreamHandle = { channel: published.channel, position: published.position }
const reading: ReadStreamOptions = { signal, timeoutMs: 20_000, offlineMs: 1000 }
const stream: ChunkStream<string> = readStream<string>(reader, handle, reading)
const chunks = stream.getReader()
assert.equal((await chunks.read()).value, 'first')
const code: StreamErrorCode = 'ERR_STREAM_FAILED'
await assert.rejects(chunks.read(), (error) => error instanceof StreamError && error.code === code && error.message === 'Try again')

const answer: UIMessageChunk[] = [{ type: 'start', messageId: 'm1' }, { type: 'finish' }]
const requests: string[] = []
const options: RespcastChatTransportOptions = {
  client,
  api: '/chat',
  headers: async () => ({ 'x-user': 'ann' }),
  body: { model: 'small' },
  credentials: 'include',
  timeoutMs: 20_000,
  async fetch(url, { method, headers, body, credentials }) {
    requests.push(`${method} ${url}`)
    assert.deepEqual([new Headers(headers).get('x-user'), credentials], ['ann', 'include'])
    if (method !== 'POST') return new Response(null, { status: 204 })
    assert.equal(JSON.parse(String(body)).model, 'small')
    return Response.json(await publishStream(server, 'answer:2', answer))
  },
}
const transport = new RespcastChatTransport(options)
const chat: ChatTransport<UIMessage> = transport
const received: UIMessageChunk[] = []
const sent = await chat.sendMessages({ chatId: '7', messages: [], messageId: undefined, trigger: 'submit-message', abortSignal: signal })
await sent.pipeTo(new WritableStream({ write: (chunk) => void received.push(chunk) }))
assert.deepEqual(received, answer)
assert.equal(await chat.reconnectToStream({ chatId: '7' }), null)
await transport.cancel('7')
assert.deepEqual(requests, ['POST /chat', 'GET /chat/7/stream', 'DELETE /chat/7/stream'])

client.close()
console.log('done')
