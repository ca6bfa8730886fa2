// Stands in for your database.
import { openData } from '../common/data.js'

const { db, folder } = openData('chat')
export { folder }

/** Everyone with an account. */
export const people = [
  { id: 'ann', name: 'Ann Example' },
  { id: 'bob', name: 'Bob Example' },
  { id: 'cleo', name: 'Cleo Example' },
  { id: 'dev', name: 'Dev Example' },
]

const rooms = [
  { id: 'general', owner: 'ann' },
  { id: 'design', owner: 'ann' },
  { id: 'launch', owner: 'bob' },
]

if (db.prepare('PRAGMA user_version').get().user_version === 0)
  db.exec(`BEGIN;
    CREATE TABLE members (room TEXT, person TEXT, UNIQUE (room, person));
    CREATE TABLE messages (author TEXT, id TEXT, channel TEXT, text TEXT, time INTEGER, UNIQUE (author, id));
    INSERT INTO members VALUES
      ('general', 'ann'), ('general', 'bob'), ('general', 'cleo'), ('general', 'dev'),
      ('design', 'ann'), ('design', 'bob'), ('launch', 'bob'), ('launch', 'cleo');
    PRAGMA user_version = 1;
    COMMIT`)

/** Finds a person by ID, or returns undefined. */
export function findPerson(id) {
  return people.find((person) => person.id === id)
}

/** Finds a room by ID, or returns undefined. */
export function findRoom(id) {
  return rooms.find((room) => room.id === id)
}

/** Lists the IDs of a room's members. */
export function membersOf(room) {
  const rows = db.prepare('SELECT person FROM members WHERE room = ?').all(room.id)
  return rows.map(({ person }) => person)
}

/** Lists the rooms that a person is a member of. */
export function roomsOf(personId) {
  return rooms.filter((room) => membersOf(room).includes(personId))
}

/** Adds a person to a room, unless they are a member already. */
export function addMember(room, personId) {
  db.prepare('INSERT OR IGNORE INTO members VALUES (?, ?)').run(room.id, personId)
}

/** Removes a person from a room. */
export function removeMember(room, personId) {
  db.prepare('DELETE FROM members WHERE room = ? AND person = ?').run(room.id, personId)
}

/** Stores a message, unless its author has used its ID before. IDs of different authors may be equal. */
export function saveMessage({ author, id, channel, text }) {
  const insert = db.prepare('INSERT OR IGNORE INTO messages VALUES (?, ?, ?, ?, ?)')
  insert.run(author, id, channel, text, Date.now())
}

/** Lists the last messages of a channel, oldest first. */
export function messagesOf(channel, count) {
  const select = db.prepare('SELECT * FROM messages WHERE channel = ? ORDER BY rowid DESC LIMIT ?')
  return select.all(channel, count).toReversed()
}
