import { execFile } from 'node:child_process'
import { randomUUID } from 'node:crypto'
import { mkdtempSync, rmSync } from 'node:fs'
import { createServer } from 'node:http'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import express, { type Request } from 'express'
import { attach } from 'respcast'
import { build } from 'vite'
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

app.post('/api/token', respcast.tokenRoute({ user: userOf }))

app.use('/api/orgs/:org', async (request, response, next) => {
  if (await db.isMember(userOf(request) ?? '', request.params.org)) next()
  else response.sendStatus(403)
})

app.get('/api/orgs/:org/orders', async ({ params, query }, response) => {
  response.json(await db.orders(params.org, Number(query.page ?? 1)))
})

app.post('/api/orgs/:org/orders', async ({ params: { org } }, response) => {
  const { id } = await db.addOrder(org)
  await respcast.publish(`org:${org}:orders`, { type: 'created', id })
  response.json({ id })
})

app.post('/api/orgs/:org/orders/:id/payment', async ({ params: { org, id } }, response) => {
  const order = await db.payOrder(org, Number(id))
  if (!order) return void response.sendStatus(404)
  await respcast.publish(`org:${org}:orders`, { type: 'paid', id: order.id })
  for (const member of await db.members(org))
    await respcast.publish(`inbox:${member}`, { text: `Order ${id} was paid` })
  response.json(order)
})

app.post('/api/orgs/:org/members/:user', express.json(), async ({ params, body }, response) => {
  await db.setMember(params.org, params.user, body.isMember === true)
  await respcast.recheck(params.user)
  response.json({})
})

app.post('/api/orgs/:org/exports', async (request, response) => {
  const id = await db.addJob(userOf(request) ?? '')
  const env = {
    REDIS_URL: `redis://:${directives.requirepass}@127.0.0.1:${RESP_PORT}`,
    ...process.env,
  }
  execFile('python3', [join(import.meta.dirname, 'worker.py'), id], { env }, (error) => {
    if (error) console.error(`The export failed: ${error.message}`)
  })
  response.json({ id })
})

const site = mkdtempSync(join(tmpdir(), 'respcast-orders-'))
process.once('exit', () => rmSync(site, { recursive: true, force: true }))
await build({
  root: join(import.meta.dirname, 'page'),
  logLevel: 'error',
  build: { outDir: site },
})
app.use(express.static(site))

server.listen(Number(PORT), '127.0.0.1', () => console.log(`Open http://127.0.0.1:${PORT}`))
for (const signal of ['SIGINT', 'SIGTERM'])
  process.once(signal, () => {
    server.close(() => process.exit())
    // Node.js also waits for connections that a browser has opened and never used.
    setTimeout(() => server.closeAllConnections(), 5000)
  })
