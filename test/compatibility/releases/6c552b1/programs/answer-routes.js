import { convertToModelMessages, streamText } from 'ai'
import { answerRoutes } from 'respcast/answers'

// This stands in for your database.
const chats = new Map()

const routes = answerRoutes(respcast, {
  user: (request) => userIdOf(request),
  answer: async ({ messages, abortSignal }) =>
    streamText({
      model,
      messages: await convertToModelMessages(messages),
      abortSignal,
    }),
  load: ({ key }) => chats.get(key),
  save: ({ key, messages }) => chats.set(key, messages),
})
