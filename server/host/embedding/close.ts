import type { Server } from 'node:http'
import type { FastifyInstance } from 'fastify'
import type { Shutdown } from '../shutdown.ts'
import { wrapMethod } from './wrap-method.ts'

/** Stops Respcast. @param drained Until then, the application's requests may still publish. */
export type Stop = (drained?: Promise<void>) => Promise<void>

/**
 * Calls `stop` when a listening server is closed, and holds the callback of `close` until it has finished.
 *
 * It wraps `close`, because no event announces that call, and the `close` event waits for every page to leave.
 *
 * @param stop Gets a promise that resolves when the server's last connection has ended. It must not reject.
 * @returns A function that undoes this.
 */
export function onServerClose(
  server: Server,
  stop: (drained: Promise<void>) => Promise<void>,
): () => void {
  return wrapMethod(server, 'close', (close, [callback]) => {
    // Applications also call it before they retry a port that is in use.
    if (!server.listening) return close(callback)
    let onDrained: () => void
    const stopped = stop(new Promise((resolve) => (onDrained = resolve)))
    return close((...result: unknown[]) => {
      onDrained()
      if (typeof callback === 'function')
        void stopped.then(() => process.nextTick(() => Reflect.apply(callback, server, result)))
    })
  })
}

/**
 * Closes a Fastify instance with the server that it borrows, after the server's requests, which may still publish.
 *
 * @param started Resolves when the start has succeeded or failed.
 */
export function closeWithServer(
  app: FastifyInstance,
  started: Promise<unknown>,
  onError: (error: unknown) => void,
): Stop {
  const { promise: released, resolve: release } = Promise.withResolvers<void>()
  app.addHook('onClose', () => released)
  let closing: Promise<void> | undefined
  const stop: Stop = (drained) => {
    void Promise.resolve(drained).then(release)
    return (closing ??= started.then(() => app.close()).finally(unwrap))
  }
  const unwrap = onServerClose(app.server, (drained) => stop(drained).catch(onError))
  return stop
}

/**
 * For `testing`: closing the server only disconnects the pages, because supertest closes it after every request.
 *
 * @returns A function that closes the instance.
 */
export function outliveServer(
  app: FastifyInstance,
  started: Promise<Shutdown | undefined>,
): () => Promise<void> {
  const unwrap = wrapMethod(app.server, 'close', (close, args) => {
    void started.then((shutdown) => shutdown?.disconnectPages())
    return close(...args)
  })
  let closing: Promise<void> | undefined
  return () => (closing ??= started.then(() => app.close()).finally(unwrap))
}
