// An application whose channels are decided by PostgreSQL. bed.ts forks it with the directory of a build, and calls `commands` over IPC.
import { createServer } from 'node:http'
import { setTimeout as sleep } from 'node:timers/promises'
import express from 'express'
import { Client, Pool } from 'pg'

const [root, port] = process.argv.slice(2)
const { attach } = await import(`${root}/dist/server/embed.js`)
const { defineChannels } = await import(`${root}/dist/server/backend.js`)

const database = { host: process.cwd(), port, user: 'postgres', database: 'postgres' }
const pool = new Pool({ ...database, max: 10 })
const admin = new Client(database)
await admin.connect()
// The delay is in the database, so that the recovery also applies to queries that are already queued.
await admin.query('CREATE TABLE delay AS SELECT 0::float AS seconds')

const ZERO = { queries: 0, peakQueued: 0, requests: 0, shed: 0 }
const counts = { ...ZERO }
const ownQueries = []
let queued = 0

/** Ignores the callback's signal, as `pool.query` does. */
async function subscribe(user, { id }) {
  counts.queries++
  counts.peakQueued = Math.max(counts.peakQueued, ++queued)
  const client = await pool.connect()
  queued--
  const { rows } = await client
    .query('SELECT starts_with($1, $2) AS allowed, pg_sleep(seconds) FROM delay', [id, `${user}-`])
    .finally(() => client.release())
  return rows[0].allowed
}

/** A permission service that never queues. It hangs for one organization. */
let serviceMs = 0
const service = (_user, { org }) =>
  org.startsWith('hung') ? new Promise(() => {}) : sleep(serviceMs, true)

async function ownQuery() {
  const query = { startMs: performance.now() }
  ownQueries.push(query)
  await pool.query('SELECT 1')
  query.endMs = performance.now()
}
setInterval(() => void ownQuery(), 250)

const app = express()
const server = createServer(app)
const respcast = await attach(server, {
  channels: defineChannels({
    'user:{id}': { subscribe: (user, { id }) => user === id },
    'order:{id}': { subscribe },
    'doc:{id}': { subscribe },
    'room:{id}': { subscribe },
    'org:{org}': { subscribe: service },
    'org:{org}:doc:{id}': { subscribe: service },
  }),
  // All pages have one address.
  directives: {
    'ws-max-connections-per-ip': '0',
    'ws-max-unauthenticated-per-ip': '0',
    'http-connection-rate-per-ip': '0',
  },
})

/** Leaves out the users of the organization that hangs. */
function count(request, response, next) {
  if (request.query.user.startsWith('hung')) return next()
  counts.requests++
  response.once('finish', () => (counts.shed += Number(response.statusCode === 503)))
  next()
}
app.post('/token', count, respcast.tokenRoute({ user: (request) => request.query.user }))

const commands = {
  delay: async (seconds) => {
    await admin.query('UPDATE delay SET seconds = $1', [seconds])
  },
  serviceDelay: (seconds) => void (serviceMs = seconds * 1000),
  recheck: (users) => Promise.all(users.map((user) => respcast.recheck(user))),
  reset() {
    Object.assign(counts, ZERO)
    ownQueries.length = 0
  },
  counts: () => ({
    ...counts,
    ownMs: ownQueries.map(({ startMs, endMs = performance.now() }) => endMs - startMs),
  }),
  heapMb() {
    globalThis.gc()
    return process.memoryUsage().heapUsed / 2 ** 20
  },
}
const run = async ([name, argument]) => process.send([await commands[name](argument)])
process.on('message', (message) => void run(message))
process.on('disconnect', () => process.exit())
server.listen(0, '127.0.0.1', () => process.send([server.address().port]))
