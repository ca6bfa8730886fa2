import { randomUUID } from 'node:crypto'
import * as v from 'valibot'
import { connectRedis, createBackend, listen } from '../common/backend.js'
import { buildPage } from '../common/build-page.js'
import {
  addMember,
  findPerson,
  findRoom,
  messagesOf,
  people,
  removeMember,
  roomsOf,
  saveMessage,
} from './database.js'
import { MAX_LENGTH, schema } from './page/messages.js'

const site = await buildPage(import.meta.dirname)
const { app, minter, redisUrl, gatewayUrl } = await createBackend(site)
const redis = await connectRedis(redisUrl)
// TOKEN REVOKE is a command of Respcast, so it goes to a gateway even if you publish to Redis.
const gateway = await connectRedis(gatewayUrl)

const channelOf = (room) => `chat:${room.id}`
// Presence has its own channel, so that counting unread messages does not make a user online.
const hereOf = (room) => `here:${room.id}`
const inboxOf = (personId) => `inbox:${personId}`

// Runs before a member's message is delivered. With RESPCAST_URL there is no plugin, and so no hook.
app.respcast?.onPublish('chat:*', ({ channel, payload, user, id = randomUUID() }) => {
  const text = textOf(payload)
  if (!text) return { reject: `A message needs 1 to ${MAX_LENGTH} characters.` }
  if (/https?:\/\//i.test(text)) return { reject: 'Links are not allowed in this chat.' }
  // `user` comes from the verified token. A retry has the same `id`, so it is stored once.
  saveMessage({ author: user, id, channel, text })
  // Members get only what was checked.
  return { payload: JSON.stringify({ text }) }
})

app.get('/people', () => people)

app.get('/rooms', (request) =>
  roomsOf(signedIn(request).id).map((room) => ({
    ...room,
    channel: channelOf(room),
    here: hereOf(room),
  })),
)

app.get('/rooms/:room/messages', (request) => {
  const room = roomsOf(signedIn(request).id).find(({ id }) => id === request.params.room)
  return messagesOf(channelOf(room ?? fail(404, 'No such room')))
})

const wantedChannels = { body: { type: 'array', items: { type: 'string' } } }

app.post('/token', { schema: wantedChannels }, (request, reply) => {
  const { id, name } = signedIn(request)
  // Take the time before the query, so that a removal in between also revokes this token.
  const issuedAtMs = Date.now()
  // The page chooses the names, so grant only those that are in the database.
  const rooms = roomsOf(id).filter((room) => request.body.includes(channelOf(room)))
  reply.header('Cache-Control', 'no-store')
  return minter.mint({
    sub: id,
    info: { name },
    subscribe: [inboxOf(id), ...rooms.map(hereOf)],
    channels: rooms.map(channelOf),
    presence: rooms.map(hereOf),
    issuedAtMs,
  })
})

app.put('/rooms/:room/members/:person', async (request, reply) => {
  const { room, person } = membershipToEdit(request)
  addMember(room, person.id)
  await notify(room.members)
  return reply.code(204).send()
})

app.delete('/rooms/:room/members/:person', async (request, reply) => {
  const { room, person } = membershipToEdit(request)
  removeMember(room, person.id)
  await Promise.all([channelOf(room), hereOf(room)].map((channel) => revoke(channel, person.id)))
  await notify([...room.members, person.id])
  return reply.code(204).send()
})

/** Returns undefined for a malformed payload. A hook that throws would make the page retry. */
function textOf(payload) {
  try {
    return v.parse(schema, JSON.parse(payload)).text.trim()
  } catch {
    return undefined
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

/** Only tokens issued until now lose the channel, so a later invitation works at once. */
async function revoke(channel, personId) {
  const tokens = ['FOR', 'SUB', personId, 'BEFORE', String(Date.now())]
  try {
    await gateway.sendCommand(['TOKEN', 'REVOKE', 'CHANNEL', channel, ...tokens])
  } catch (error) {
    // The revocation holds, although another gateway is down or late.
    if (!error.message.startsWith('NOREPLICAS durable,')) throw error
  }
}

/** Tells the pages of these people to load their rooms again. */
function notify(personIds) {
  return Promise.all(personIds.map((id) => redis.publish(inboxOf(id), 'rooms changed')))
}

function fail(statusCode, message) {
  throw Object.assign(new Error(message), { statusCode })
}

await listen(app)
