import { convertToModelMessages, streamText } from 'ai'
import { answerChannels, answerRoutes } from 'respcast/answers'
import { createApp, listen } from '../common/backend.js'
import { buildPage } from '../common/build-page.js'
import { openData } from '../common/data.js'
import { model } from './model.js'

// Your application takes the user from its session.
const user = () => 'demo'

const { db, folder } = openData('answer')
db.exec('CREATE TABLE IF NOT EXISTS chats (key TEXT PRIMARY KEY, messages TEXT)')
const select = db.prepare('SELECT messages FROM chats WHERE key = ?')
const replace = db.prepare('REPLACE INTO chats VALUES (?, ?)')

const { app, respcast } = await createApp(await buildPage(import.meta.dirname), folder)

// One grant covers every answer, so a new answer needs no new token.
app.post(
  '/token',
  respcast.tokenRoute({ user, grants: (id) => ({ subscribe: [answerChannels(id)] }) }).fastify,
)

const routes = answerRoutes(respcast, {
  user,
  answer: async ({ messages, abortSignal }) =>
    streamText({ model, messages: await convertToModelMessages(messages), abortSignal }),
  load: ({ key }) => JSON.parse(select.get(key)?.messages ?? '[]'),
  save: ({ key, messages }) => replace.run(key, JSON.stringify(messages)),
})
app.all('/api/chat*', routes.handler.fastify)

// Running answers finish before a restart.
await listen(app, () => routes.drain())
