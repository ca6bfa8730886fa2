import { convertToModelMessages, streamText } from 'ai'
import { publishStream } from 'respcast/stream'

const running = new Map()
app.post('/api/chat', async ({ user, body: { id, messages } }) => {
  const abort = new AbortController(), key = `${user}:${id}`
  const prompt = await convertToModelMessages(messages, { ignoreIncompleteToolCalls: true })
  const result = streamText({ model, prompt, abortSignal: abort.signal })
  const handle = await publishStream(redis, `answer:${user}:${crypto.randomUUID()}`, result.toUIMessageStream())
  running.get(key)?.abort.abort()
  running.set(key, { handle, abort })
  handle.done.catch(console.error).then(() => running.get(key)?.handle === handle && running.delete(key))
  return handle
})
app.get('/api/chat/:id/stream', async ({ user, params }, reply) => running.get(`${user}:${params.id}`)?.handle ?? reply.code(204).send())
app.delete('/api/chat/:id/stream', async ({ user, params }) => running.get(`${user}:${params.id}`)?.abort.abort())
