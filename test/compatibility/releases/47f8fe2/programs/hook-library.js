import fastify from 'fastify'
import pg from 'pg'
import { createBackend } from 'respcast/backend'

const respcast = createBackend()
const db = new pg.Pool({ connectionString: process.env.DATABASE_URL }).on('error', console.error)
await db.query(`CREATE TABLE IF NOT EXISTS messages
  (seq serial PRIMARY KEY, author text, id text, room text, text text, UNIQUE (author, id))`)

const handler = respcast.hook(async (message) => {
  const text = message.payload.trim()
  if (!text || text.length > 500) return { reject: 'write 1 to 500 characters' }
  if (text.includes('\0')) return { reject: 'remove the NUL character' } // PostgreSQL cannot store it
  // The update changes nothing. It makes a repeat return the first row.
  const { rows } = await db.query(
    `INSERT INTO messages (author, id, room, text) VALUES ($1, $2, $3, $4)
     ON CONFLICT (author, id) DO UPDATE SET id = excluded.id RETURNING seq, author, text`,
    [message.user, message.id, message.channel, text],
  )
  return { payload: JSON.stringify(rows[0]) }
})

const app = fastify()
app.post('/respcast/publish', handler.fastify)
console.log(await app.listen({ host: '127.0.0.1', port: 3000 }))
