import { readFileSync } from 'node:fs'
import express from 'express'
import { createBackend, defineChannels } from 'respcast/backend'
import { z } from 'zod'

const members = new Set(['ann', 'bob']) // your database
const isMember = (user, { id }) => id === '7' && members.has(user)

const channels = defineChannels({
  'room:{id}': {
    schema: z.object({ text: z.string().min(1).max(500) }),
    history: true,
    presence: true,
    subscribe: isMember,
    publish: isMember,
  },
})
const respcast = createBackend({ channels })
const app = express()

const page = readFileSync('index.html', 'utf8').replaceAll('RESPCAST_URL', process.env.RESPCAST_URL)
app.get('/', (request, response) => response.send(page))

// A real application takes the user from its session.
app.post('/token', respcast.tokenRoute({ user: (request) => request.query.user }))

// The hook needs the raw body, so keep it before any express.json().
app.post('/respcast/publish', respcast.hook(({ payload }) => {
  if (/turnip/i.test(JSON.parse(payload).text)) return { reject: 'That word is banned' }
}))

// A real application checks that the caller is a moderator.
app.delete('/members/:user', async ({ params: { user } }, response) => {
  members.delete(user) // first, so that no new token grants the room
  await respcast.recheck(user)
  await respcast.publish('room:7', { text: `${user} was removed` })
  response.sendStatus(204)
})

app.listen(3000, '127.0.0.1', () => console.log('Open http://127.0.0.1:3000/?user=ann'))
