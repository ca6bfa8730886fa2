import type { FastifyReply } from 'fastify'

/**
 * Sets headers, without those that HTTP/2 forbids if the host application speaks it (RFC 9113 section 8.2.2). Node.js warns of
 * `connection`, and throws on `upgrade`.
 */
export function withHeaders(
  reply: FastifyReply,
  headers: Readonly<Record<string, string>>,
): FastifyReply {
  void reply.headers(headers)
  const isHttp2 = reply.request.raw.httpVersionMajor === 2
  return isHttp2 ? reply.removeHeader('connection').removeHeader('upgrade') : reply
}
