import { subscribe, unsubscribe } from 'node:diagnostics_channel'
import type { Server } from 'node:http'
import { hostAndPort, isLoopback } from '../../../foundation/base/addresses.ts'

/** Published when a server has bound its address, one tick before it emits `listening`. */
export const BOUND = 'tracing:net.server.listen:asyncEnd'

/** Returns `host:port` if the server listens on a public interface; undefined for loopback, a Unix socket, or no listener. */
export function publicAddressOf(server: Server): string | undefined {
  const address = server.address()
  if (address === null || typeof address === 'string' || isLoopback(address.address)) {
    return undefined
  }
  return hostAndPort(address.address, address.port)
}

/** Reports a start that fails after `listen()` as the server's own failure, which ends a process that does not handle it. */
export function failServer(server: Server, error: unknown): void {
  process.nextTick(() => server.emit('error', error))
}

/**
 * Makes `listen()` of an embedding application fail if it binds a public interface. The socket is closed before it accepts a
 * connection, and the server emits `error` instead of `listening`, as it does for a port that is in use.
 *
 * @param onPublic Releases whatever else is open, and returns the error.
 * @returns A function that ends the check.
 */
export function rejectPublicListener(
  server: Server,
  onPublic: (address: string) => Promise<Error>,
): () => void {
  // A `listening` listener cannot cancel the listeners after it, and Fastify only logs errors of `onListen` hooks.
  const onBound = (message: unknown): void => {
    const isOurs = (message as { server: unknown }).server === server
    const address = isOurs ? publicAddressOf(server) : undefined
    if (address === undefined) return
    process.nextTick(() => {
      server.close()
      const fail = (error: unknown): boolean => server.emit('error', error)
      void onPublic(address).then(fail, fail)
    })
  }
  subscribe(BOUND, onBound)
  return () => void unsubscribe(BOUND, onBound)
}
