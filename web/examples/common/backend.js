// The setup that chat and streamed-answer share. README.md lists the environment variables.
import { randomBytes } from 'node:crypto'
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import send from '@fastify/send'
import fastify from 'fastify'
import plugin from 'respcast'
import { createBackend } from 'respcast/backend'

const { env } = process

/**
 * Serves the page in `site`/public, and starts Respcast with its state in `folder`, unless RESPCAST_URL names a deployment.
 * Returns the web server and the backend API.
 */
export async function createApp(site, folder, channels) {
  const app = fastify({ logger: { level: 'warn' } })
  const { url, respcast } = env.RESPCAST_URL
    ? existingDeployment(channels)
    : await startRespcast(app, folder, channels)
  app.get('/*', async (request, reply) => {
    const [path] = request.url.split('?')
    const file = await send(request.raw, path, { root: join(site, 'public') })
    return reply.code(file.statusCode).headers(file.headers).send(file.stream)
  })
  app.get('/config.json', () => ({ url }))
  return { app, respcast }
}

/** Starts the web server on loopback, and prints its address. At a signal, the process waits for `drain`, and exits. */
export async function listen(app, drain = async () => {}) {
  for (const signal of ['SIGINT', 'SIGTERM'])
    process.once(signal, () => void drain().then(() => process.exit()))
  console.log(`Open ${await app.listen({ host: '127.0.0.1', port: Number(env.PORT ?? 3000) })}`)
}

function existingDeployment(channels) {
  return {
    url: (env.RESPCAST_PUBLIC_URL ?? env.RESPCAST_URL).replace(/\/$/, ''),
    respcast: createBackend({ channels }),
  }
}

async function startRespcast(app, folder, channels) {
  // A new `dir` would take over the state of another application in the working folder.
  process.chdir(folder)
  const port = env.RESP_PORT ?? '6390'
  await app.register(plugin, {
    channels,
    file: join(import.meta.dirname, '../history.conf'),
    prefix: '/respcast',
    routes: ['websocket'],
    directives: {
      port,
      dir: [[folder]],
      'jwt-issuer': 'respcast',
      'jwt-audience': 'respcast',
      'jwt-secret': randomBytes(32).toString('base64url'),
    },
  })
  return { url: '/respcast', respcast: app.respcast }
}

/** Makes a folder that is removed when the process ends. */
export function temporaryFolder() {
  const folder = mkdtempSync(join(tmpdir(), 'respcast-example-'))
  process.once('exit', () => rmSync(folder, { recursive: true, force: true }))
  return folder
}
