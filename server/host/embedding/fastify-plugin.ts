import type { FastifyInstance, FastifyPluginAsync } from 'fastify'
import { fastifyPlugin } from 'fastify-plugin'
import { watchForServer } from './host/fastify-server.ts'
import { failServer } from './host/listener.ts'
import { failStart } from './host/pm2.ts'
import { mount } from './mount.ts'
import type { EmbedOptions } from './options.ts'

const SLOW_CLOSE =
  "app.close() waits for the application's requests or close hooks. End your own streams in a preClose hook"

/**
 * Respcast within a Fastify application: the WebSocket at `ws-path` of its own listener, RESP on `port`, and
 * `app.respcast.publish(channel, payload)`. It ends with the application.
 *
 * ```ts
 * await app.register(respcast, { directives: { 'jwt-issuer': 'https://auth.example', ... } })
 * ```
 *
 * @throws RespcastError The configuration cannot be used, or a listener cannot be opened.
 */
export const respcast: FastifyPluginAsync<EmbedOptions> = fastifyPlugin(register, {
  name: 'respcast',
})

async function register(app: FastifyInstance, options: EmbedOptions): Promise<void> {
  const { endRegistration, starter } = await mount(app, options, SLOW_CLOSE).catch(failStart)
  watchForServer(app, () => starter.noteServer())
  await starter.attempted().catch(failStart)
  app.addHook('onReady', async () => {
    await starter.attempted().catch(failStart)
    starter.started.catch((error: unknown) => failServer(app.server, error))
    endRegistration()
  })
}
