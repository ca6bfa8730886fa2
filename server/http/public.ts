import type { FastifyInstance, FastifyPluginAsync } from 'fastify'
import type { Core } from '../core.ts'
import type { KeepAlive } from '../transport/keep-alive.ts'
import type { ServerTls } from '../transport/tls.ts'
import type { WaitingSockets } from '../transport/waiting-sockets.ts'
import type { RespcastHandle } from './handle.ts'
import { openEventsRoute } from './events-route.ts'
import { serveOpenApi } from './openapi.ts'
import { openPublishRoute } from './publish/route.ts'
import { createHttpServer, serveFolder } from './server.ts'
import type { Tracing } from './tracing.ts'
import { openWebSocketRoute } from './websocket-route.ts'

/** Options of the plugin. */
interface RespcastPluginOptions {
  readonly core: Core
  readonly keepAlive: KeepAlive
  readonly waiting?: WaitingSockets
  readonly tracing?: Tracing | undefined
  /** The application is this project's own. */
  readonly isOwn?: boolean
}

/** The core as a Fastify plugin: the WebSocket at `ws-path`, streams of events, requests that publish, and `app.respcast`. */
export const respcastPlugin: FastifyPluginAsync<RespcastPluginOptions> = async (app, options) => {
  const { core, keepAlive, waiting, tracing, isOwn = false } = options
  app.decorate('respcast', handleOf(core, tracing))
  await openWebSocketRoute(app, {
    core,
    keepAlive,
    listener: 'public',
    path: core.config.text('ws-path'),
    waiting,
    isOwn,
  })
  const eventsPath = core.config.text('http-events-path')
  if (eventsPath !== '') {
    openEventsRoute(app, { core, keepAlive, listener: 'public', waiting, tracing }, eventsPath)
  }
  const publishPath = core.config.text('http-publish-path')
  if (publishPath !== '') {
    await openPublishRoute(app, { core, listener: 'public', waiting, tracing }, publishPath)
  }
}

// The decoration is for the whole application, not for a scope of its own (Fastify, "Encapsulation").
Object.defineProperty(respcastPlugin, Symbol.for('skip-override'), { value: true })

/** The client library is public: a page of any origin may load it, also one that is isolated (COEP). */
const OPEN_TO_ALL = {
  'access-control-allow-origin': '*',
  'cross-origin-resource-policy': 'cross-origin',
}

/** The public listener: the WebSocket, messages over HTTP and their OpenAPI document, the page at `/`, and the client bundle in `/client/`. */
export async function createPublicApp(
  core: Core,
  keepAlive: KeepAlive,
  waiting: WaitingSockets,
  tls: ServerTls | undefined,
  tracing?: Tracing,
): Promise<FastifyInstance> {
  const app = createHttpServer(core, 'public', waiting, tls)
  await serveOpenApi(app)
  await app.register(respcastPlugin, { core, keepAlive, waiting, tracing, isOwn: true })
  await serveFolder(app, 'page', '/')
  await serveFolder(app, 'client', '/client/', OPEN_TO_ALL)
  return app
}

/** `app.respcast` of a core. */
function handleOf(core: Core, tracing: Tracing | undefined): RespcastHandle {
  const method =
    (name: keyof RespcastHandle, space: 'channel' | 'shard'): RespcastHandle['publish'] =>
    (channel, payload) => {
      const message = { channel: bytesOf(channel), payload: bytesOf(payload) }
      const run = (): Promise<number> => core.publish(space, message.channel, message.payload)
      return tracing ? tracing.publish(name, message, undefined, run) : run()
    }
  return { publish: method('publish', 'channel'), spublish: method('spublish', 'shard') }
}

/** A copy, since the core keeps the bytes and the caller may change them. */
function bytesOf(value: string | Uint8Array): Buffer {
  return typeof value === 'string' ? Buffer.from(value, 'utf8') : Buffer.from(value)
}
