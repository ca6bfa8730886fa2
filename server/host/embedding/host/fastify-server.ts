// Finds out whether a Fastify application serves requests. Its hooks cannot tell: `onReady` also runs in a script, and `onListen` is
// skipped by `app.server.listen()` and `app.inject()`.

import { subscribe, unsubscribe } from 'node:diagnostics_channel'
import type { Server } from 'node:http'
import type { FastifyInstance, FastifyRequest } from 'fastify'
import { wrapMethod } from '../wrap-method.ts'
import { BOUND } from './listener.ts'

/** For an `inject` that was called before this module was loaded. */
const REQUESTS = 'tracing:fastify.request.handler:start'

/** By an application's server: resolves when its `listen` or `inject` is called. */
const firstCalls = new WeakMap<Server, Promise<void>>()

// Both run plugins and hooks first, which may await a publish. So they are watched from the application's creation on.
subscribe('fastify.initialization', (message) => {
  void firstCallOf((message as { readonly fastify: FastifyInstance }).fastify)
})

function firstCallOf(scope: FastifyInstance): Promise<void> {
  const known = firstCalls.get(scope.server)
  if (known) return known
  let root = scope
  while (!Object.hasOwn(root, 'listen')) root = Reflect.getPrototypeOf(root) as FastifyInstance
  const { promise, resolve } = Promise.withResolvers<void>()
  for (const name of ['listen', 'inject'] as const)
    wrapMethod(root, name, (original, args) => (resolve(), original(...args)))
  firstCalls.set(scope.server, promise)
  return promise
}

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
  void firstCallOf(app).then(found)
}
