import { randomUUID } from 'node:crypto'
import { defineChannels } from 'respcast/backend'
import * as v from 'valibot'
import { createApp, listen } from '../common/backend.js'
import { buildPage } from '../common/build-page.js'
import {
  addMember,
  findPerson,
  findRoom,
  folder,
  membersOf,
  messagesOf,
  people,
  removeMember,
  roomsOf,
  saveMessage,
} from './database.js'
import { MAX_LENGTH, schema, SHOWN_MESSAGES } from './page/messages.js'

const isMember = (user, { room }) => roomsOf(user).some(({ id }) => id === room)

const channels = defineChannels({
  'chat:{room}': { history: { count: 50, age: 86_400 }, subscribe: isMember, publish: isMember },
  // Presence has its own channel, so that counting unread messages does not make a user online.
  'here:{room}': { presence: true, subscribe: isMember },
  'inbox:{id}': { subscribe: (user, { id }) => user === id },
})

const { app, respcast } = await createApp(await buildPage(import.meta.dirname), folder, channels)

const channelOf = (room) => `chat:${room.id}`
const hereOf = (room) => `here:${room.id}`
const inboxOf = (personId) => `inbox:${personId}`

// Runs before a member's message is delivered. With RESPCAST_URL there is no plugin, and so no hook.
app.respcast?.onPublish('chat:*', ({ channel, payload, sub, id: publishId }) => {
  const { text, id = publishId ?? randomUUID() } = messageOf(payload)
  if (!text) return { reject: `A message needs 1 to ${MAX_LENGTH} characters.` }
  if (/https?:\/\//i.test(text)) return { reject: 'Links are not allowed in this chat.' }
  // `sub` comes from the verified token. A retry has the same `id`, so it is stored once.
  saveMessage({ author: sub, id, channel, text })
  // Members get only what was checked.
  return { payload: JSON.stringify({ id, text }) }
})

// Public, because the demo's sign-in page lists everyone.
app.get('/people', () => people)

app.get('/rooms', (request) =>
  roomsOf(signedIn(request).id).map((room) => ({
    ...room,
    members: membersOf(room),
    isStored: Boolean(app.respcast),
    channel: channelOf(room),
    here: hereOf(room),
  })),
)

app.get('/rooms/:room/messages', (request) => {
  const room = roomsOf(signedIn(request).id).find(({ id }) => id === request.params.room)
  return messagesOf(channelOf(room ?? fail(404, 'No such room')), SHOWN_MESSAGES)
})

app.post(
  '/token',
  respcast.tokenRoute({
    user: (request) => findPerson(request.headers['x-demo-user'])?.id,
    grants: (user) => ({ info: { name: findPerson(user).name } }),
  }).fastify,
)

app.put('/rooms/:room/members/:person', async (request, reply) => {
  const { room, person } = membershipToEdit(request)
  addMember(room, person.id)
  await respcast.recheck(person.id)
  await notify(membersOf(room))
  return reply.code(204).send()
})

app.delete('/rooms/:room/members/:person', async (request, reply) => {
  const { room, person } = membershipToEdit(request)
  removeMember(room, person.id)
  await respcast.recheck(person.id)
  await notify([...membersOf(room), person.id])
  return reply.code(204).send()
})

/** Returns no text for a malformed payload. A hook that throws would make the page retry. */
function messageOf(payload) {
  try {
    const { id, text } = v.parse(schema, JSON.parse(payload))
    return { id, text: text.trim() }
  } catch {
    return {}
  }
}

/** This demo believes a header. Your application takes the user from its session. */
function signedIn(request) {
  return findPerson(request.headers['x-demo-user']) ?? fail(401, 'Sign in first')
}

/** Finds the room and the person of a request, which must come from the room's owner. */
function membershipToEdit(request) {
  const { id } = signedIn(request)
  const room = findRoom(request.params.room) ?? fail(404, 'No such room')
  if (room.owner !== id) fail(403, 'Only the owner can invite and remove members')
  const person = findPerson(request.params.person) ?? fail(404, 'No such person')
  if (person.id === id) fail(400, 'The owner is always a member')
  return { room, person }
}

/** Tells the pages of these people to load their rooms again. */
function notify(personIds) {
  return Promise.all(personIds.map((id) => respcast.publish(inboxOf(id), 'rooms changed')))
}

function fail(statusCode, message) {
  throw Object.assign(new Error(message), { statusCode })
}

await listen(app)
