import type { Server } from 'node:http'
import { hostAndPort, isLoopback } from '../addresses.ts'

/** Returns `host:port` if the server listens on a public interface; undefined for loopback, a Unix socket, or no listener. */
export function publicAddressOf(server: Server): string | undefined {
  const address = server.address()
  if (address === null || typeof address === 'string' || isLoopback(address.address)) {
    return undefined
  }
  return hostAndPort(address.address, address.port)
}

/**
 * Makes `listen()` of an embedding application fail if it binds a public interface. The socket is closed before it accepts a
 * connection, and the server emits `error` instead of `listening`, as it does for a port that is in use.
 *
 * @param onPublic Releases whatever else is open, and returns the error.
 */
export function rejectPublicListener(
  server: Server,
  onPublic: (address: string) => Promise<Error>,
): void {
  // An event listener cannot cancel `listening` for the listeners after it, and Fastify only logs errors of `onListen` hooks.
  const emit: (event: string, ...args: unknown[]) => boolean = server.emit.bind(server)
  server.emit = (event: string, ...args: unknown[]): boolean => {
    const address = event === 'listening' ? publicAddressOf(server) : undefined
    if (address === undefined) return emit(event, ...args)
    server.close()
    const fail = (error: unknown): boolean => emit('error', error)
    void onPublic(address).then(fail, fail)
    return false
  }
}
