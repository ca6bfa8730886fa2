import type { IncomingMessage } from 'node:http'
import type { Duplex } from 'node:stream'

/** The stream that carries a request's response and nothing else: its HTTP/2 stream, or else its socket. */
export function carrierOf(request: IncomingMessage & { readonly stream?: Duplex }): Duplex {
  return (request.httpVersionMajor === 2 ? request.stream : undefined) ?? request.socket
}
