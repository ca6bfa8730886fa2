import { mkdtempSync, rmSync } from 'node:fs'
import { createServer } from 'node:http'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import express, { type Request } from 'express'
import { attach } from 'respcast'
import { createBackend } from 'respcast/backend'
import { build } from 'vite'
import { channels } from './channels.ts'
import { db } from './db.ts'
import { Card } from './schemas.ts'

const { PORT = '3000', RESPCAST_URL } = process.env
const app = express()
const server = createServer(app)
const respcast = RESPCAST_URL ? createBackend({ channels }) : await attach(server, { channels })

// Gateways have the pages' events validated here. An embedded server does that by itself.
if (RESPCAST_URL) app.post('/api/hook', respcast.hook())

// A stand-in for your sessions: any visitor can be any user.
const userOf = (request: Request) => request.get('X-User') ?? null

app.post('/api/token', respcast.tokenRoute({ user: userOf }))

app.use('/api/boards/:id', async (request, response, next) => {
  if (await db.mayOpen(request.params.id, userOf(request), request.get('X-Share-Key'))) next()
  else response.status(403).json({ message: 'You do not have access.' })
})

app.get('/api/boards/:id', async ({ params }, response) => {
  response.json(await db.board(params.id))
})

app.post('/api/boards/:id/cards', express.json(), async (request, response) => {
  const { id } = request.params
  const { data } = Card.safeParse(request.body)
  if (!data) return void response.status(400).json({ message: 'The card is invalid.' })
  const saved = await db.saveCard(id, data)
  if (!saved) return void response.status(409).json({ message: 'The board is full.' })

  // Emit an unchanged card too: this may be the repeat of a request whose emit failed.
  const { card, isChanged } = saved
  const except = request.get('X-Socket-ID')
  await respcast.emit(`board:${id}:cards`, 'cardSaved', card, { except })
  if (isChanged)
    await respcast.publish(`board:${id}:activity`, { user: userOf(request), text: card.text })
  response.json(card)
})

const site = mkdtempSync(join(tmpdir(), 'respcast-board-'))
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
