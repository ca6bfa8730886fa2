import { convertToModelMessages, streamText } from 'ai'
import { answerChannels, answerRoutes } from 'respcast/answers'
import { createApp, listen } from '../common/backend.js'
import { buildPage } from '../common/build-page.js'
import { model } from './model.js'

// Your application takes the user from its session, and keeps each user's chats in its database.
const user = () => 'demo'
const chats = new Map()

const { app, respcast } = await createApp(await buildPage(import.meta.dirname))

// One grant covers every answer, so a new answer needs no new token.
app.post(
  '/token',
  respcast.tokenRoute({ user, grants: (id) => ({ subscribe: [answerChannels(id)] }) }).fastify,
)

const routes = answerRoutes(respcast, {
  user,
  answer: async ({ messages, abortSignal }) =>
    streamText({ model, messages: await convertToModelMessages(messages), abortSignal }),
  load: ({ key }) => chats.get(key),
  save: ({ key, messages }) => chats.set(key, messages),
})
app.all('/api/chat*', routes.handler.fastify)

await listen(app)
