// The package's main entry point: the three ways to embed a server.

import { respcast } from './host/embedding/fastify-plugin.ts'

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

export { respcast }

export default respcast
