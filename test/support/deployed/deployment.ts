import { appendFileSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { createSecureContext } from 'node:tls'
import { parseEnv } from 'node:util'
import { Agent, fetch } from 'undici'
import { WebSocket } from 'ws'
import { createBackend } from '../../../server/backend/index.ts'
import { adaptWebSocket } from '../../../web/client/connection/web-socket.ts'
import { connect } from '../../../web/client/index.ts'
import { ENVIRONMENT } from '../client/browser-client.ts'
import { makeCertificates } from '../network/certificates.ts'
import { folderWith } from '../folder.ts'
import { freePort } from '../network/free-port.ts'
import { namedBlock } from '../manual/named-blocks.ts'
import { respcast } from '../process.ts'
import { nginx, snippetsOf } from '../network/proxies.ts'
import { waitUntil } from '../topologies/ask-node.ts'

/** The server of the Next.js guide behind the nginx of the proxy guide, with the public limits on. */
export async function deploy(onEnd, directives: string[] = [], timeoutMs?: number) {
  const cwd = folderWith({}, onEnd)
  const [command] = /(?<=npx respcast )(.*\\\n)*.*/.exec(
    namedBlock('docs/start/nextjs.md', 'configure'),
  )
  const words = command.match(/'.*?'|[^\s\\]+/g).map((word) => word.replaceAll("'", ''))
  const { code, errors } = await respcast({ onEnd }, words, { cwd }).ended
  if (code !== 0) throw new Error(errors)
  const [respPort, httpPort, adminPort] = [await freePort(), await freePort(), await freePort()]
  const file = join(cwd, 'realtime/respcast.conf')
  const ports = [`port ${respPort}`, `http-port ${httpPort}`, `admin-port ${adminPort}`]
  appendFileSync(file, ['', snippetsOf('conf')[0], ...ports, ...directives, ''].join('\n'))
  const server = respcast({ onEnd }, [file], { cwd: join(cwd, 'realtime') })
  const isReady = () =>
    fetch(`http://127.0.0.1:${adminPort}/readyz`).then(
      ({ ok }) => ok,
      () => false,
    )
  const ended = await Promise.race([
    server.ended,
    waitUntil('the server is ready', isReady, 60_000),
  ])
  if (ended) throw new Error(ended.errors)

  const certificates = await makeCertificates()
  onEnd(() => certificates.remove())
  const proxy = await nginx.start({
    httpPort,
    adminPort,
    respPort,
    certificate: certificates.server,
    folder: folderWith({}, onEnd),
  })
  onEnd(() => proxy.stop())
  const [secureContext, host] = [
    createSecureContext({ ca: readFileSync(certificates.ca) }),
    `127.0.0.1:${proxy.httpsPort}`,
  ]
  // The proxy's own address has no limits.
  const dispatcher = new Agent({ connect: { secureContext }, localAddress: '127.0.1.1' })
  onEnd(() => dispatcher.destroy())
  const responses: { name: string; status: number }[] = []
  const options = {
    env: parseEnv(readFileSync(join(cwd, 'realtime/backend.env'), 'utf8')),
    url: `https://${host}`,
    timeoutMs,
    async fetch(url, init) {
      const response = await fetch(url, { ...init, dispatcher })
      if (init.method === 'POST')
        responses.push({ name: url.split('/').at(-1), status: response.status })
      return response
    },
  }
  const backend = createBackend(options)

  let pages = 0
  /** Connects a page from an address of its own. */
  async function openPage(user: string, grants) {
    const socket = {
      secureContext,
      localAddress: `127.0.2.${1 + (pages++ % 250)}`,
      origin: 'https://app.example.com',
    }
    const openSocket = (url, protocols, listener) =>
      adaptWebSocket(new WebSocket(url, protocols, socket), listener)
    const client = connect(
      `wss://${host}/ws`,
      { token: () => backend.token(user, grants) },
      { ...ENVIRONMENT, openSocket },
    )
    onEnd(() => client.close())
    await waitUntil('the page is online', () => client.state.status === 'online', 60_000)
    return client
  }
  return { backend, options, openPage, responses, pid: server.child.pid }
}
