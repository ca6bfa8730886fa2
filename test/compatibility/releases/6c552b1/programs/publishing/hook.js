import fastify from 'fastify'
import pg from 'pg'
import { createBackend } from 'respcast/backend'
import { channels } from './channels.mjs'

const pool = new pg.Pool({ connectionString: process.env.DATABASE_URL })
pool.on('error', console.error)

await pool.query(`CREATE TABLE IF NOT EXISTS messages (
  seq serial PRIMARY KEY, author text, id text, room text, text text,
  UNIQUE (author, id)
)`)

// The update changes nothing. It makes a repeat return the first row.
const INSERT = `INSERT INTO messages (author, id, room, text) VALUES ($1, $2, $3, $4)
  ON CONFLICT (author, id) DO UPDATE SET id = excluded.id
  RETURNING seq, author, text`

async function store({ user, id, channel, payload }) {
  const { text } = JSON.parse(payload)
  if (text.includes('://')) return { reject: 'Links are not allowed' }

  // PostgreSQL cannot store this character.
  if (text.includes('\0')) return { reject: 'Remove the NUL character' }

  const { rows } = await pool.query(INSERT, [user, id, channel, text])
  return { payload: JSON.stringify(rows[0]) }
}

const respcast = createBackend({ channels })
const app = fastify()
app.post('/respcast/publish', respcast.hook(store).fastify)

console.log(await app.listen({ host: '127.0.0.1', port: 3000 }))
