// Stands in for your database. It is in memory, so a restart resets it.

/** Everyone with an account. */
export const people = [
  { id: 'ann', name: 'Ann Example' },
  { id: 'bob', name: 'Bob Example' },
  { id: 'cleo', name: 'Cleo Example' },
  { id: 'dev', name: 'Dev Example' },
]

const rooms = [
  { id: 'general', owner: 'ann', members: ['ann', 'bob', 'cleo', 'dev'] },
  { id: 'design', owner: 'ann', members: ['ann', 'bob'] },
  { id: 'launch', owner: 'bob', members: ['bob', 'cleo'] },
]

/** By author and ID, like a table with a unique key on both. */
const messages = new Map()

/** Finds a person by ID, or returns undefined. */
export function findPerson(id) {
  return people.find((person) => person.id === id)
}

/** Finds a room by ID, or returns undefined. */
export function findRoom(id) {
  return rooms.find((room) => room.id === id)
}

/** Lists the rooms that a person is a member of. */
export function roomsOf(personId) {
  return rooms.filter((room) => room.members.includes(personId))
}

/** Adds a person to a room, unless they are a member already. */
export function addMember(room, personId) {
  if (!room.members.includes(personId)) room.members.push(personId)
}

/** Removes a person from a room. */
export function removeMember(room, personId) {
  room.members = room.members.filter((member) => member !== personId)
}

/** Stores a message, unless its author has used its ID before. IDs of different authors may be equal. */
export function saveMessage(message) {
  const key = JSON.stringify([message.author, message.id])
  if (!messages.has(key)) messages.set(key, message)
}

/** Lists the messages of a channel, oldest first. */
export function messagesOf(channel) {
  return [...messages.values()].filter((message) => message.channel === channel)
}
