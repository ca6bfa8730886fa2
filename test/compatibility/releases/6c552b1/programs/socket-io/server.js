import { attach } from 'respcast'
import { defineChannels, payload } from 'respcast/backend'
import { app, isMember, server, userIdOf } from './app.mjs'

const channels = defineChannels({
  'room:{id}': {
    events: { message: payload() },
    history: true,
    subscribe: (user, { id }) => isMember(user, id),
  },
  'room:{id}:live': {
    events: { typing: payload() },
    // This keeps no events, but adds their verified sender.
    history: { count: 0 },
    subscribe: (user, { id }) => isMember(user, id),
    publish: (user, { id }) => isMember(user, id),
  },
})

const respcast = await attach(server, { channels })

app.post('/api/token', respcast.tokenRoute({ user: userIdOf }))

app.post('/rooms/:id', (request, response) => {
  respcast.emit(`room:${request.params.id}`, 'message', request.body)
  response.sendStatus(204)
})
