import type { AddressInfo } from 'node:net'
import { fastify, type FastifyInstance, type FastifyServerOptions } from 'fastify'
import { onTestFinished } from 'vitest'
import { systemClock } from '../../../server/foundation/base/clock.ts'
import { respcast, type EmbedOptions } from '../../../server/index.ts'
import { mintToken } from '../../../server/access/token/mint.ts'
import { folderWith } from '../folder.ts'
import { HttpClient } from '../wire/http-client.ts'
import { connectWebSocket, type RawWebSocket } from '../wire/resp-client.ts'
import { TEST_AUDIENCE, TEST_ISSUER, TEST_SECRET } from '../server.ts'

/** A token that may publish and subscribe on every channel. */
export const TOKEN = await mintToken(
  TEST_SECRET,
  {
    iss: TEST_ISSUER,
    aud: TEST_AUDIENCE,
    sub: '42',
    claim: 'respcast',
    lifetimeSeconds: 3600,
    grants: { channels: ['*'] },
  },
  systemClock,
)

/** Request headers that log in with {@link TOKEN}. */
export const BEARER = { authorization: `Bearer ${TOKEN}` }

/** A Fastify application that is closed after the test. */
export function hostApplication(options: FastifyServerOptions = {}): FastifyInstance {
  const app = fastify({ forceCloseConnections: true, ...options })
  onTestFinished(() => app.close())
  return app
}

/** Directives with a new data directory and an issuer that accepts {@link TOKEN}. */
export function hostDirectives(): Record<string, string> {
  return {
    port: '0',
    dir: folderWith({ secret: TEST_SECRET.toString() }),
    'jwt-issuer': TEST_ISSUER,
    'jwt-audience': TEST_AUDIENCE,
    'jwt-secret-file': 'secret',
  }
}

/** Registers the plugin with {@link hostDirectives}. */
export async function embedIn(app: FastifyInstance, options: EmbedOptions = {}): Promise<void> {
  const directives = { ...hostDirectives(), ...options.directives }
  await app.register(respcast, { ...options, directives })
}

/** Clients of a listening application. They are closed after the test. */
interface Served {
  readonly port: number
  /** Sends {@link TOKEN} with each request. */
  readonly http: HttpClient
  /** Opens a WebSocket that is logged in and subscribed to a channel. */
  readonly subscriber: (path: string, channel: string) => Promise<RawWebSocket>
}

/** Makes an application listen on loopback. */
export async function serve(app: FastifyInstance): Promise<Served> {
  await app.listen({ port: 0, host: '127.0.0.1' })
  const { port } = app.server.address() as AddressInfo
  const http = new HttpClient(port, BEARER)
  onTestFinished(() => http.close())
  const subscriber = async (path: string, channel: string): Promise<RawWebSocket> => {
    const client = await connectWebSocket(`ws://127.0.0.1:${port}${path}`, { token: TOKEN })
    onTestFinished(() => client.destroy())
    await client.takeAccepted('jwt:42')
    await client.subscribe(channel)
    return client
  }
  return { port, http, subscriber }
}
