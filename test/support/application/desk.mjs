// One instance of an application whose database is a folder. two-instances.ts forks it, and calls `commands` over IPC.
import { existsSync, readFileSync, writeFileSync } from 'node:fs'
import { createServer } from 'node:http'
import { setTimeout as sleep } from 'node:timers/promises'
import express from 'express'

const [root, upstream, port, options] = process.argv.slice(2)
const { history, directives } = JSON.parse(options)
const { attach } = await import(`${root}/dist/server/embed.js`)
const { defineChannels, sharedLoad } = await import(`${root}/dist/server/backend.js`)

const app = express()
const server = createServer(app)
const respcast = await attach(server, {
  channels: defineChannels({
    tickets: { history, subscribe: (user) => !existsSync(`removed-${user}`) },
  }),
  directives: { upstream, ...directives },
})
app.post('/token', respcast.tokenRoute({ user: (request) => request.query.user }))
app.get('/tickets', (_request, response) => response.send(readFileSync('tickets', 'utf8')))

let queries = 0
/** It reads first, so a write can overtake its response. */
const query = (tookMs) => (queries++, sleep(tookMs, readFileSync('tickets', 'utf8')))
for (const [name, load] of Object.entries({ own: query, shared: sharedLoad(query) }))
  app.get(`/${name}/:ms`, async ({ params }, response) =>
    response.send(await load(Number(params.ms))),
  )

const commands = {
  queries: () => queries,
  async store(text) {
    writeFileSync('tickets', text)
    await respcast.publish('tickets', 1).catch(() => undefined)
  },
  /** Commits, and dies before the publish and the recheck. */
  crash({ text, removed }) {
    writeFileSync('tickets', text)
    writeFileSync(`removed-${removed}`, '')
    process.kill(process.pid, 'SIGKILL')
  },
}
const run = async ([name, argument]) => process.send([await commands[name](argument)])
process.on('message', (message) => void run(message))
process.on('disconnect', () => process.exit())
process.on('SIGTERM', () => server.close(() => process.exit()))
// That call needs the upstream.
const ready = () => respcast.channels().then(() => process.send([]), ready)
if (port === 'none') await ready()
else server.listen(Number(port), '127.0.0.1', () => void ready())
