import { convertToModelMessages, streamText } from 'ai'
import express from 'express'
import { publishStream } from 'respcast/stream'

// The running answer of each chat.
const running = new Map()
const keyOf = (user, chatId) => JSON.stringify([user, chatId])

async function forgetWhenDone(key, handle) {
  await handle.done.catch(console.error)
  if (running.get(key)?.handle === handle) running.delete(key)
}

app.use('/api/chat', requireUser, express.json())

app.post('/api/chat', async ({ user, body }, response) => {
  const controller = new AbortController()
  const prompt = await convertToModelMessages(body.messages, {
    ignoreIncompleteToolCalls: true,
  })
  const result = streamText({ model, prompt, abortSignal: controller.signal })

  const channel = `answer:${user}:${crypto.randomUUID()}`
  const handle = await publishStream(respcast, channel, result.toUIMessageStream())

  // The new answer replaces one that is still running.
  const key = keyOf(user, body.id)
  running.get(key)?.controller.abort()
  running.set(key, { handle, controller })
  void forgetWhenDone(key, handle)

  response.json(handle)
})

app.get('/api/chat/:id/stream', ({ user, params }, response) => {
  const answer = running.get(keyOf(user, params.id))

  if (answer) response.json(answer.handle)
  else response.sendStatus(204)
})

app.delete('/api/chat/:id/stream', ({ user, params }, response) => {
  running.get(keyOf(user, params.id))?.controller.abort()
  response.sendStatus(204)
})
