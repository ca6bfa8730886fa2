// Chat routes of its own, for a backend that has only a Redis client. Prefer answerRoutes: see docs/answers.md.
import { randomUUID } from 'node:crypto'
import { isDeepStrictEqual } from 'node:util'
import { convertToModelMessages, safeValidateUIMessages, streamText } from 'ai'
import { publishStream } from 'respcast/stream'
import { connectRedis, createBackend, listen } from '../common/backend.js'
import { buildPage } from '../common/build-page.js'
import { model } from './model.js'

// Your application takes the user from its session, and keeps each user's chats in its database.
const user = 'demo'
const chats = new Map()

const site = await buildPage(import.meta.dirname)
const { app, minter, redisUrl, gatewayUrl } = await createBackend(site)
const redis = await connectRedis(redisUrl)
// Positions come from a gateway, even if you publish to its upstream.
const gateway = await connectRedis(gatewayUrl)

// One grant covers every answer, so a new answer needs no new token.
app.post('/token', () => minter.mint({ sub: user, subscribe: [`answer:${user}:*`] }))

app.get('/api/chat/:id', ({ params }) => chats.get(params.id)?.messages ?? [])

const schema = {
  body: { type: 'object', required: ['id'], properties: { id: { type: 'string' } } },
}

app.post('/api/chat', { schema }, async ({ body, log }, reply) => {
  const { data: messages, error } = await safeValidateUIMessages({ messages: body.messages })
  if (error) return reply.code(400).send(error)
  const prompt = await convertToModelMessages(messages, { ignoreIncompleteToolCalls: true })

  // After a client-side tool call or an approval, each tab and each reload asks for the same continuation.
  const continued = messages.at(-1).role === 'assistant' ? messages.at(-1) : undefined
  const previous = chats.get(body.id)
  if (continued && previous?.handle && isDeepStrictEqual(continued, previous.continued))
    return previous.handle

  const chat = { messages, continued, abort: new AbortController() }
  // A new question, as from another tab, replaces the running answer.
  previous?.abort.abort()
  chats.set(body.id, chat)

  const chunks = streamText({ model, prompt, abortSignal: chat.abort.signal }).toUIMessageStream({
    originalMessages: messages,
    generateMessageId: randomUUID,
    onFinish: (finished) => (chat.messages = finished.messages),
  })
  chat.handle = publishStream(redis, `answer:${user}:${randomUUID()}`, chunks, { gateway })
  chat.handle
    .then(({ done }) => done)
    .catch((failure) => {
      log.error(failure)
      chat.abort.abort()
    })
    // A page that loaded the messages just before the end still needs the handle.
    .finally(() => setTimeout(() => delete chat.handle, 10_000))
  return chat.handle
})

app.get('/api/chat/:id/stream', async ({ params }, reply) => {
  const chat = chats.get(params.id)
  // A replay would replace the earlier parts of a continued message. See docs/streams.md.
  return chat?.handle && !chat.continued ? chat.handle : reply.code(204).send()
})

app.delete('/api/chat/:id/stream', async ({ params }, reply) => {
  chats.get(params.id)?.abort.abort()
  return reply.code(204).send()
})

await listen(app)
