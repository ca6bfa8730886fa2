// The setup that chat, streamed-answer and price-board share. README.md lists the environment variables.
import { randomBytes } from 'node:crypto'
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'
import fastifyStatic from '@fastify/static'
import { createClient } from '@redis/client'
import fastify from 'fastify'
import plugin from 'respcast'
import { createBackend } from 'respcast/backend'

const { env } = process

/**
 * Serves the page in `folder`/public, and starts Respcast unless RESPCAST_URL names a deployment.
 * Returns the web server, the backend API, and a URL for Redis clients.
 */
export async function createApp(folder, channels) {
  const app = fastify({ logger: { level: 'warn' } })
  const { url, ...backend } = env.RESPCAST_URL
    ? existingDeployment(channels)
    : await startRespcast(app, channels)
  const library = fileURLToPath(new URL('.', import.meta.resolve('respcast/client')))
  await app.register(fastifyStatic, {
    root: [join(folder, 'public'), join(import.meta.dirname, 'public'), library],
  })
  app.get('/config.json', () => ({ url }))
  return { app, ...backend }
}

/** Connects a stock Redis client, which reconnects by itself. */
export function connectRedis(url) {
  if (!url) throw new Error('REDIS_URL is required when RESPCAST_URL is set')
  return createClient({ url })
    .on('error', (error) => console.error(`Redis: ${error.message}`))
    .connect()
}

/** Starts the web server on loopback, and prints its address. */
export async function listen(app) {
  console.log(`Open ${await app.listen({ host: '127.0.0.1', port: Number(env.PORT ?? 3000) })}`)
}

function existingDeployment(channels) {
  return {
    url: (env.RESPCAST_PUBLIC_URL ?? env.RESPCAST_URL).replace(/\/$/, ''),
    respcast: createBackend({ channels }),
    redisUrl: env.REDIS_URL,
  }
}

async function startRespcast(app, channels) {
  const port = env.RESP_PORT ?? '6390'
  await app.register(plugin, {
    channels,
    file: join(import.meta.dirname, '../history.conf'),
    prefix: '/respcast',
    routes: ['websocket'],
    directives: {
      port,
      dir: [[temporaryFolder()]],
      'history-save': false,
      'jwt-issuer': 'respcast',
      'jwt-audience': 'respcast',
      'jwt-secret': randomBytes(32).toString('base64url'),
    },
  })
  return { url: '/respcast', respcast: app.respcast, redisUrl: `redis://127.0.0.1:${port}` }
}

/** Makes a folder that is removed when the process ends. */
export function temporaryFolder() {
  const folder = mkdtempSync(join(tmpdir(), 'respcast-example-'))
  process.once('exit', () => rmSync(folder, { recursive: true, force: true }))
  for (const signal of ['SIGINT', 'SIGTERM']) process.once(signal, () => process.exit())
  return folder
}
