import { subscribe } from 'node:diagnostics_channel'
import type { FastifyInstance } from 'fastify'

type CloseHook = () => Promise<void>

/** By root instance. */
const lastHooks = new WeakMap<object, CloseHook[]>()

// Fastify runs `onClose` hooks in reverse order, so only one that is added at its creation runs after all of the application's.
subscribe('fastify.initialization', (message) => {
  const { fastify } = message as { readonly fastify: FastifyInstance }
  const hooks: CloseHook[] = []
  lastHooks.set(fastify, hooks)
  fastify.addHook('onClose', async () => {
    await Promise.all(hooks.map((hook) => hook()))
  })
})

/** Adds a hook that runs after every `onClose` hook. If the application was created before this module was loaded, it is an ordinary one. */
export function afterCloseHooks(app: FastifyInstance, hook: CloseHook): void {
  for (let scope: object | null = app; scope; scope = Reflect.getPrototypeOf(scope)) {
    const hooks = lastHooks.get(scope)
    if (hooks) return void hooks.push(hook)
  }
  app.addHook('onClose', hook)
}
