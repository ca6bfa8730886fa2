import type { Readable } from 'node:stream'
import type { FastifyInstance, FastifyRequest } from 'fastify'

/** Content types that Fastify certainly accepts. */
const PLAIN_TYPE = /^[\w.+-]+\/[\w.+-]+(; ?charset=[\w-]+)?$/

/**
 * Makes `request.body` the bytes of the body in a scope, whatever the content type; null if there are more than `mostBytes()`.
 */
export function readBodiesAsBytes(
  scope: FastifyInstance,
  mostBytes: (request: FastifyRequest) => number,
): void {
  // Fastify answers a malformed type with 415 before it looks for a parser, so the type is hidden from that check alone.
  const hiddenTypes = new WeakMap<FastifyRequest, string>()
  const hideType = (request: FastifyRequest): void => {
    const type = request.headers['content-type']
    if (type === undefined || PLAIN_TYPE.test(type)) return
    hiddenTypes.set(request, type)
    setType(request, 'application/octet-stream')
  }
  scope.addHook('preParsing', (request, _reply, payload, done) => {
    if (request.method === 'POST') hideType(request)
    done(null, payload)
  })
  scope.removeAllContentTypeParsers()
  scope.addContentTypeParser('*', (request, payload, done) => {
    const type = hiddenTypes.get(request)
    if (type !== undefined) setType(request, type)
    const most = mostBytes(request)
    if (Number(request.headers['content-length'] ?? 0) > most) done(null, null)
    else collectBody(payload, most, done)
  })
}

function setType(request: FastifyRequest, type: string): void {
  request.headers = { ...request.headers, 'content-type': type }
}

/** @param done Called once: with the bytes, with null if there are more than `most`, or with the error of the stream. */
function collectBody(
  stream: Readable,
  most: number,
  done: (error: Error | null, body?: Buffer | null) => void,
): void {
  const chunks: Buffer[] = []
  let length = 0
  let isDone = false
  const finish = (error: Error | null, body?: Buffer | null): void => {
    if (isDone) return
    isDone = true
    stream.off('data', onData).off('end', onEnd)
    done(error, body)
  }
  const onData = (chunk: Buffer): void => {
    length += chunk.length
    if (length <= most) chunks.push(chunk)
    else finish(null, null)
  }
  const onEnd = (): void => {
    finish(null, chunks.length === 1 ? chunks[0] : Buffer.concat(chunks, length))
  }
  // As in Fastify's own parsers, a broken body is the client's error unless the stream says otherwise.
  const onError = (error: Error & { statusCode?: number }): void => {
    error.statusCode ??= 400
    finish(error)
  }
  stream.on('data', onData).on('end', onEnd).on('error', onError)
}
