// Finds out whether a Fastify application serves requests. Its hooks cannot tell: `onReady` also runs in a script, and `onListen` is
// skipped by `app.server.listen()` and `app.inject()`.

import { subscribe, unsubscribe } from 'node:diagnostics_channel'
import type { Server } from 'node:http'
import type { FastifyInstance, FastifyRequest } from 'fastify'
import { BOUND } from './listener.ts'

/** Unlike a hook, it sees `inject` in every scope. */
const REQUESTS = 'tracing:fastify.request.handler:start'

/** By an application's server: resolves when its `listen` is called. */
const listenCalls = new WeakMap<Server, Promise<void>>()

// `listen` runs plugins and `onReady` hooks before it binds, and those may await a publish. So it is watched from the creation on.
subscribe('fastify.initialization', (message) => {
  const { fastify } = message as { readonly fastify: FastifyInstance }
  const { promise, resolve } = Promise.withResolvers<void>()
  listenCalls.set(fastify.server, promise)
  const listen = fastify.listen.bind(fastify)
  fastify.listen = ((...args: Parameters<typeof listen>) => {
    resolve()
    return listen(...args)
  }) as typeof listen
})

/** Calls `onServer` when the application is about to listen, listens, or handles a request. */
export function watchForServer(app: FastifyInstance, onServer: () => void): void {
  if (app.server.listening) return onServer()
  const end = (): void => {
    for (const name of [BOUND, REQUESTS]) unsubscribe(name, onMessage)
  }
  const found = (): void => {
    end()
    onServer()
  }
  const onMessage = (message: unknown): void => {
    const { server, request } = message as { server?: Server; request?: FastifyRequest }
    if ((server ?? request?.server.server) === app.server) found()
  }
  for (const name of [BOUND, REQUESTS]) subscribe(name, onMessage)
  app.addHook('onClose', async () => end())
  void listenCalls.get(app.server)?.then(found)
}
