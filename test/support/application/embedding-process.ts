// An application in a process of its own, for each way to embed Respcast. Its module serves the site, and its jobs import it too.

import { readdirSync, symlinkSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { pathToFileURL } from 'node:url'
import { vi } from 'vitest'
import { connectBrowser } from '../client/browser-client.ts'
import { folderWith } from '../folder.ts'
import { respcast as run, ROOT } from '../process.ts'

const built = (name) => pathToFileURL(join(ROOT, 'dist/server', name)).href

/** Each defines `respcast`, `server`, `listen` and `close`. */
const SETUPS = {
  attach: `
    const server = createServer(handle)
    const respcast = await attach(server, options)
    const listen = () => once(server.listen(address), 'listening')
    const close = () => server.close()`,
  embed: `
    const server = createServer(handle)
    const respcast = embed(options)
    const listen = () => once(server.listen(address), 'listening')
    const close = () => server.close()`,
  plugin: `
    const app = (await import('fastify')).default()
    await app.register(plugin, { ...options, prefix: '/respcast' })
    app.removeAllContentTypeParsers()
    app.addContentTypeParser('*', (_request, _body, done) => done())
    app.all('/:name', (request, reply) => handle(request.raw, reply.hijack().raw))
    const { server } = app
    const respcast = { ...app.respcast, close: () => app.close() }
    const listen = () => app.listen(address)
    const close = () => app.close()`,
}

export const WAYS = Object.keys(SETUPS)

const sourceOf = (way, program) => `
  import { once } from 'node:events'
  import { createServer } from 'node:http'
  import { json } from 'node:stream/consumers'
  import { setTimeout as sleep } from 'node:timers/promises'
  import plugin, { attach, embed } from '${built('embed.js')}'
  import { createBackend, defineChannels } from '${built('backend.js')}'

  const channels = defineChannels({ 'room:{id}': { history: true, subscribe: (user, { id }) => id !== 'secret' } })
  const options = { channels, directives: JSON.parse(process.env.DIRECTIVES) }
  const address = { port: Number(process.env.PORT ?? 0), host: '127.0.0.1', reusePort: 'PORT' in process.env }
  const outcomeOf = (call) => call.catch(({ code, retry, message }) => ({ code, retry, message }))
  const print = (value) => console.log(JSON.stringify(value))
  async function handle(request, response) {
    if (request.url === '/token') return respcast.tokenRoute({ user: () => 'ann' })(request, response)
    const args = await json(request)
    if (request.url === '/hang') return console.log('hangs')
    response.end(JSON.stringify((await outcomeOf(respcast[request.url.slice(1)](...args))) ?? null))
  }
  ${SETUPS[way]}
  ${program}`

/** Closes its server at SIGTERM, as most applications do. */
export const GRACEFUL = "process.once('SIGTERM', close)"

/** A working folder for the processes of one application. @param onEnd The test's own `onTestFinished`. */
export function project(way, onEnd) {
  const folder = folderWith({}, onEnd)
  symlinkSync(join(ROOT, 'node_modules'), join(folder, 'node_modules'), 'junction')
  let programs = 0

  function start(program, directives = {}, variables = {}) {
    const main = join(folder, `${++programs}.mjs`)
    writeFileSync(main, sourceOf(way, program))
    const env = { DIRECTIVES: JSON.stringify(directives), ...variables }
    const started = run({ onEnd }, [], { cwd: folder, main, env })
    let log = ''
    started.child.stderr.on('data', (chunk) => (log += chunk))
    return { ...started, log: () => log }
  }

  async function job(...args) {
    const { code, output, errors } = await start(...args).ended
    return {
      code,
      errors,
      printed: output.split('\n').flatMap((line) => (line ? [JSON.parse(line)] : [])),
    }
  }

  /** @param program Runs before it listens. */
  async function site(program = GRACEFUL, ...more) {
    const started = start(
      `${program}\n await listen(); console.log('port', server.address().port)`,
      ...more,
    )
    await started.says('port')
    const port = Number(/port (\d+)/.exec(started.output())[1])
    const origin = `http://127.0.0.1:${port}`
    const post = (path, body) =>
      fetch(origin + path, {
        method: 'POST',
        body: JSON.stringify(body),
        headers: { connection: 'close' },
      })
    const call = async (name, ...args) => (await post(`/${name}`, args)).json()
    async function page() {
      const client = connectBrowser(`${origin}/respcast`, { authorize: `${origin}/token` })
      client.on('error', () => undefined)
      onEnd(() => client.close())
      const state = { client, seen: [], loads: 0 }
      const onStale = () => state.loads++
      const room = client.subscribe('room:1', ({ data }) => void state.seen.push(data), { onStale })
      await vi.waitUntil(() => room.status === 'live', 30_000)
      return Object.assign(state, { room })
    }
    function stop(signal = 'SIGTERM') {
      started.child.kill(signal)
      return started.ended
    }
    return { ...started, port, origin, post, call, page, stop }
  }

  const files = () =>
    readdirSync(folder).filter((name) => name !== 'node_modules' && !name.endsWith('.mjs'))
  return { folder, start, job, site, files }
}
