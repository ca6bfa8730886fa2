import type { IncomingMessage, ServerResponse } from 'node:http'

/** Longest time that a request may take to come, and an upgrade to be answered, in ms. */
export const REQUEST_TIMEOUT_MS = 10_000

/**
 * Destroys the socket of an upgrade if nothing happens on it for ten seconds: the runtime has let go of it, with all of its deadlines.
 * ws turns this off when it takes the socket over. The listener stays with the socket, and holds nothing else.
 */
export function endInTime(socket: IncomingMessage['socket']): void {
  socket.setTimeout(REQUEST_TIMEOUT_MS)
  socket.on('timeout', destroySocket)
}

/**
 * Suspends a connection's inactivity timeout while it is the server that takes time, as for a batch with a slow hook. Node.js leaves
 * the socket open if the response has a listener, and the next write restarts the timer.
 */
export async function withoutTimeout<Result>(
  response: ServerResponse,
  work: Promise<Result>,
): Promise<Result> {
  response.on('timeout', ignore)
  try {
    return await work
  } finally {
    response.off('timeout', ignore)
  }
}

function ignore(): void {}

function destroySocket(this: IncomingMessage['socket']): void {
  this.destroy()
}
