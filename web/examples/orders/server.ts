import { execFile } from 'node:child_process'
import { randomUUID } from 'node:crypto'
import { mkdtempSync, rmSync } from 'node:fs'
import { createServer } from 'node:http'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { promisify } from 'node:util'
import express, { type Request, type Response } from 'express'
import { attach } from 'respcast'
import { build } from 'vite'
import { z } from 'zod'
import { channels } from './channels.ts'
import { db } from './db.ts'

const { PORT = '3000', RESP_PORT = '6390' } = process.env
const app = express()
const server = createServer(app)

// Only the Python worker needs a RESP port and its password.
const directives = { port: RESP_PORT, requirepass: randomUUID() }
const respcast = await attach(server, { channels, directives })

// A stand-in for your sessions: any visitor can be any user.
const userOf = (request: Request) => /\buser=(\w+)/.exec(request.headers.cookie ?? '')?.[1]

// A page sends the same key when it retries a request.
const keyOf = (request: Request) =>
  z.uuid().safeParse(request.get('Idempotency-Key')).data ?? randomUUID()

const reject = (response: Response, status: number, message: string) =>
  void response.status(status).json({ message })

app.post('/api/token', respcast.tokenRoute({ user: userOf }))

app.use('/api/orgs/:org', async (request, response, next) => {
  if (await db.isMember(userOf(request) ?? '', request.params.org)) next()
  else reject(response, 403, 'You do not have access.')
})

app.get('/api/orgs/:org/orders', async ({ params: { org }, query }, response) => {
  const orders = await db.orders(org, Number(query.page ?? 1))
  response.json({ ...orders, owner: await db.owner(org), members: await db.members(org) })
})

app.post('/api/orgs/:org/orders', async (request, response) => {
  const { org } = request.params
  const { id } = await db.addOrder(org, keyOf(request))
  await respcast.publish(`org:${org}:orders`, { type: 'created', id })
  response.json({ id })
})

app.post('/api/orgs/:org/orders/:id/payment', async ({ params }, response) => {
  const [org, id] = [params.org, Number(params.id)]
  const previous = await db.payOrder(org, id)
  if (!previous) return reject(response, 404, 'There is no such order.')
  // Also for a repeat, because the first request's publish may have failed.
  await respcast.publish(`org:${org}:orders`, { type: 'paid', id })
  if (previous === 'paid') return reject(response, 409, `Order ${id} is already paid.`)
  for (const member of await db.members(org))
    await respcast.publish(`inbox:${member}`, { text: `Order ${id} was paid` })
  response.json({ id })
})

app.post('/api/orgs/:org/members/:user', express.json(), async (request, response) => {
  const { org, user } = request.params
  const isMember: unknown = request.body?.isMember
  const owner = await db.owner(org)
  if (userOf(request) !== owner) return reject(response, 403, 'Only the owner can change members.')
  if (user === owner) return reject(response, 400, 'The owner is always a member.')
  if (typeof isMember !== 'boolean') return reject(response, 400, 'isMember must be true or false.')
  if (!(await db.isUser(user))) return reject(response, 404, 'There is no such user.')
  await db.setMember(org, user, isMember)
  await respcast.recheck(user)
  await respcast.publish(`org:${org}:orders`, { type: 'members' })
  response.json({})
})

app.post('/api/orgs/:org/exports', async (request, response) => {
  const id = keyOf(request)
  if (await db.addJob(userOf(request) ?? '', id)) runJob(id).catch(console.error)
  response.json({ id })
})

async function runJob(id: string) {
  const env = {
    REDIS_URL: `redis://:${directives.requirepass}@127.0.0.1:${RESP_PORT}`,
    ...process.env,
  }
  try {
    await promisify(execFile)('python3', [join(import.meta.dirname, 'worker.py'), id], { env })
    await db.endJob(id)
  } catch (error) {
    console.error(`The export failed: ${(error as Error).message}`)
    await failJob(id)
  }
}

// Without this message, a page would show the last progress forever.
async function failJob(id: string) {
  await respcast.publish(`job:${id}`, { hasFailed: true })
  await db.endJob(id)
}

const site = mkdtempSync(join(tmpdir(), 'respcast-orders-'))
process.once('exit', () => rmSync(site, { recursive: true, force: true }))
await build({
  root: join(import.meta.dirname, 'page'),
  logLevel: 'error',
  build: { outDir: site },
})
app.use(express.static(site))

server.listen(Number(PORT), '127.0.0.1', () => console.log(`Open http://127.0.0.1:${PORT}`))
// A restart has ended these jobs.
for (const id of await db.runningJobs()) failJob(id).catch(console.error)

for (const signal of ['SIGINT', 'SIGTERM'])
  process.once(signal, () => {
    server.close(() => process.exit())
    // Node.js also waits for connections that a browser has opened and never used.
    setTimeout(() => server.closeAllConnections(), 5000)
  })
