// The setup that chat, streamed-answer and price-board share. README.md lists the environment variables.
import { randomBytes } from 'node:crypto'
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'
import fastifyStatic from '@fastify/static'
import { createClient } from '@redis/client'
import fastify from 'fastify'
import { respcast } from 'respcast'
import { tokenMinter } from 'respcast/token'

const { env } = process
const issuer = env.RESPCAST_JWT_ISSUER ?? 'examples'
const audience = env.RESPCAST_JWT_AUDIENCE ?? 'examples'
// All that the backends need. They have no administrator rights.
const BACKEND_RULES = [
  '&*',
  '+hello',
  '+client|setinfo',
  '+publish',
  '+xposition',
  '+xrevrange',
  '+token|revoke|channel',
]

/**
 * Serves the page in `folder`/public, and starts Respcast unless RESPCAST_URL names a deployment.
 * Returns the web server, a token minter, and the Redis URLs of the publishing target and of a gateway.
 */
export async function createBackend(folder) {
  const app = fastify({ logger: { level: 'warn' } })
  const { url, secret, redisUrl, gatewayUrl } = env.RESPCAST_URL
    ? existingDeployment()
    : await startRespcast(app)
  const library = fileURLToPath(new URL('.', import.meta.resolve('respcast/client')))
  await app.register(fastifyStatic, {
    root: [join(folder, 'public'), join(import.meta.dirname, 'public'), library],
  })
  app.get('/config.json', () => ({ url }))
  return { app, minter: tokenMinter({ issuer, audience, secret }), redisUrl, gatewayUrl }
}

/** Connects a stock Redis client, which reconnects by itself. */
export function connectRedis(url) {
  return createClient({ url })
    .on('error', (error) => console.error(`Redis: ${error.message}`))
    .connect()
}

/** Starts the web server on loopback, and prints its address. */
export async function listen(app) {
  console.log(`Open ${await app.listen({ host: '127.0.0.1', port: Number(env.PORT ?? 3000) })}`)
}

function existingDeployment() {
  for (const name of ['REDIS_URL', 'RESPCAST_JWT_SECRET']) {
    if (!env[name]) throw new Error(`${name} is required when RESPCAST_URL is set`)
  }
  return {
    url: `${env.RESPCAST_URL.replace(/^http/, 'ws').replace(/\/$/, '')}/ws`,
    secret: env.RESPCAST_JWT_SECRET,
    redisUrl: env.REDIS_URL,
    gatewayUrl: env.RESPCAST_REDIS_URL ?? env.REDIS_URL,
  }
}

async function startRespcast(app) {
  const port = env.RESP_PORT ?? '6390'
  const secret = randomBytes(32).toString('base64url')
  const password = randomBytes(32).toString('base64url')
  // Respcast reads secrets only from files and the environment.
  env.RESPCAST_CONF_JWT_SECRET = secret
  await app.register(respcast, {
    file: join(import.meta.dirname, '../history.conf'),
    routes: ['websocket'],
    directives: {
      port,
      dir: [[temporaryFolder()]],
      'jwt-issuer': issuer,
      'jwt-audience': audience,
      user: [['backend', 'on', `>${password}`, ...BACKEND_RULES]],
    },
  })
  const redisUrl = `redis://backend:${password}@127.0.0.1:${port}`
  return { url: '/ws', secret, redisUrl, gatewayUrl: redisUrl }
}

/** Makes a folder that is removed when the process ends. */
export function temporaryFolder() {
  const folder = mkdtempSync(join(tmpdir(), 'respcast-example-'))
  process.once('exit', () => rmSync(folder, { recursive: true, force: true }))
  for (const signal of ['SIGINT', 'SIGTERM']) process.once(signal, () => process.exit())
  return folder
}
