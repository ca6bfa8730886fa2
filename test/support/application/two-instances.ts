import { fork } from 'node:child_process'
import { once } from 'node:events'
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { WebSocket } from 'ws'
import { freePort } from '../network/free-port.ts'
import { Node } from '../topologies/node.ts'

const ROOT = join(import.meta.dirname, '../../..')

/** Starts two instances of `desk.mjs` on a Valkey, from the build. @param onEnd Gets what to clean up. */
export async function startDesk(onEnd, { history = true, directives = {} } = {}) {
  const { connect } = await import(join(ROOT, 'dist/client/client.js'))
  const valkey = await Node.start()
  onEnd(() => valkey.stop())
  const cwd = mkdtempSync(join(tmpdir(), 'respcast-desk-'))
  onEnd(() => rmSync(cwd, { recursive: true, force: true }))
  writeFileSync(join(cwd, 'tickets'), 'first')
  const serving = new Set()

  /** @param port `none` for a script. */
  async function start(port, upstreamPort = valkey.port) {
    const dir = join(cwd, `state-${port}`)
    mkdirSync(dir, { recursive: true })
    const args = [
      ROOT,
      `redis://127.0.0.1:${upstreamPort}`,
      port,
      JSON.stringify({ history, directives: { ...directives, dir } }),
    ]
    const child = fork(join(import.meta.dirname, 'desk.mjs'), args, {
      cwd,
      env: { RESPCAST_JWT_SECRET: 'k7Qw2Zr9Lm4Xc8Vb1Nh6Ty3Ps5Df0GjU' },
      execArgv: ['--disable-warning=RespcastWarning'],
    })
    const ended = once(child, 'exit').then(() => serving.delete(port))
    onEnd(() => (child.kill('SIGKILL'), ended))
    const [code] = await Promise.race([once(child, 'message'), once(child, 'exit')])
    if (!Array.isArray(code)) throw new Error(`the instance exited with ${code}`)
    if (port !== 'none') serving.add(port)
    return {
      port,
      store: (text) => (child.send(['store', text]), once(child, 'message')),
      queries: async () => (child.send(['queries']), (await once(child, 'message'))[0][0]),
      crash: (change) => (child.send(['crash', change]), ended),
      stop: (signal) => (serving.delete(port), child.kill(signal), ended),
    }
  }

  /** A page with a live list. The load balancer sends it to its `home` port while that serves. */
  function open(user, home, { path = '/tickets', maxAgeMs = Infinity } = {}) {
    const host = () => `127.0.0.1:${serving.has(home) ? home : [...serving][0]}`
    const page = { shown: undefined, loadsMs: [], tokensMs: [] }
    async function request(url, init) {
      const response = await fetch(`http://${host()}${url}`, init)
      if (!response.ok) throw new Error(`${url} answered ${response.status}`)
      return response.text()
    }
    const client = connect('ws://desk/respcast/ws', {
      authorize({ reason: _reason, signal, ...fields }) {
        page.tokensMs.push(performance.now())
        const headers = { 'content-type': 'application/json' }
        return request(`/token?user=${user}`, {
          method: 'POST',
          headers,
          body: JSON.stringify(fields),
          signal,
        })
      },
      WebSocket: class extends WebSocket {
        constructor(url, protocols) {
          super(url.replace('desk', host()), protocols)
        }
      },
    })
    onEnd(() => client.close())
    for (const event of ['error', 'denied']) client.on(event, () => undefined)
    const list = client.subscribe('tickets', {
      maxAgeMs,
      async onChange() {
        page.loadsMs.push(performance.now())
        page.shown = await request(path)
      },
    })
    return Object.assign(page, { list, close: client.close })
  }

  const instances = [await start(await freePort()), await start(await freePort())]
  return { valkey, instances, start, open }
}
