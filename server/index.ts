import type { FastifyInstance, FastifyPluginAsync } from 'fastify'
import { fastifyPlugin } from 'fastify-plugin'
import { watchForServer } from './host/embedding/host/fastify-server.ts'
import { failServer } from './host/embedding/host/listener.ts'
import { failStart } from './host/embedding/host/pm2.ts'
import { mount } from './host/embedding/mount.ts'
import type { EmbedOptions } from './host/embedding/options.ts'

export type {
  PublishHook,
  PublishHookAnswer,
  PublishHookMessage,
} from '../shared/protocol/hook/publish-hook.ts'
export { BackendError } from '../shared/operations/error.ts'
export { RespcastError } from './foundation/base/errors.ts'
export type {
  FastifyRespcast,
  Register,
  RespcastDecorator,
  RespcastHandle,
  RespcastMethods,
} from './host/embedding/handle.ts'
export type { RespcastRoute } from './net/http/route-names.ts'
export {
  attach,
  type AttachedRespcast,
  type AttachedWithChannels,
} from './host/embedding/attach.ts'
export { embed, type EmbeddedRespcast } from './host/embedding/framework/embed.ts'
export type { EmbeddedRouteOptions } from './host/embedding/framework/methods.ts'
export type { AttachOptions, EmbeddedOptions, EmbedOptions } from './host/embedding/options.ts'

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

export default respcast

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
