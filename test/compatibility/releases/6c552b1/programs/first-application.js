import { readFileSync } from 'node:fs'
import express from 'express'
import { createBackend, defineChannels } from 'respcast/backend'
import { z } from 'zod'

// This stands in for your database.
const members = new Set(['ann', 'bob'])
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

function moderate({ payload }) {
  const { text } = JSON.parse(payload)
  if (/turnip/i.test(text)) return { reject: 'That word is banned' }
}

const respcast = createBackend({ channels })
const app = express()

app.get('/', (request, response) => {
  const page = readFileSync('index.html', 'utf8')
  response.send(page.replaceAll('RESPCAST_URL', process.env.RESPCAST_URL))
})

// A real application takes the user from its session.
app.post('/token', respcast.tokenRoute({ user: (request) => request.query.user }))

// The hook needs the raw body, so keep it before any express.json().
app.post('/respcast/publish', respcast.hook(moderate))

// A real application checks that the caller is a moderator.
app.delete('/members/:user', async (request, response) => {
  const { user } = request.params

  // Delete first, so that no new token grants the room.
  members.delete(user)
  await respcast.recheck(user)

  await respcast.publish('room:7', { text: `${user} was removed` })
  response.sendStatus(204)
})

app.listen(3000, '127.0.0.1', () => {
  console.log('Open http://127.0.0.1:3000/?user=ann')
})
