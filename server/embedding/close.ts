import type { FastifyInstance } from 'fastify'
import type { Shutdown } from '../shutdown.ts'
import { wrapMethod } from './wrap-method.ts'

/**
 * Closes a Fastify instance with the server that it borrows, after the server's requests, which may still publish.
 *
 * It wraps `close`, because no event announces that call, and the `close` event waits for every page to leave.
 *
 * @param started Resolves when the start has succeeded or failed.
 * @returns A function that closes the instance without waiting for the server.
 */
export function closeWithServer(
  app: FastifyInstance,
  started: Promise<unknown>,
  onError: (error: unknown) => void,
): () => Promise<void> {
  const { server } = app
  let release: () => void
  const released = new Promise<void>((resolve) => (release = resolve))
  app.addHook('onClose', () => released)
  let closing: Promise<void> | undefined
  const closeApp = (): Promise<void> =>
    (closing ??= started.then(() => app.close()).finally(unwrap))
  const unwrap = wrapMethod(server, 'close', (close, [callback]) => {
    // Applications also call it before they retry a port that is in use.
    if (!server.listening) return close(callback)
    const closed = closeApp().catch(onError)
    return close((...result: unknown[]) => {
      release()
      if (typeof callback === 'function')
        void closed.then(() => process.nextTick(() => Reflect.apply(callback, server, result)))
    })
  })
  return () => {
    release()
    return closeApp()
  }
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
