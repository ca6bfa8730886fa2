import { readBody } from '../http/body.ts'
import { utf8Text } from '../../../shared/base/bytes.ts'
import { checkText, checkValue } from './body-limits.ts'
import { chatIdOf } from './question.ts'
import { Rejection, tooLarge } from './rejection.ts'

/** The used part of a request of Node.js, Express or Fastify. */
export interface ServerRequest {
  readonly method?: string | undefined
  readonly url?: string | undefined
  readonly headers: Readonly<Record<string, unknown>>
  readonly readableDidRead?: boolean
  readonly body?: unknown
}

/** A request from any HTTP server. */
export type AnyRequest = Request | ServerRequest

/** Returns a header's value. @param name In lower case. */
export function headerOf(request: AnyRequest, name: string): string | undefined {
  const value = 'bodyUsed' in request ? request.headers.get(name) : request.headers[name]
  return typeof value === 'string' ? value : undefined
}

/** Returns the id in `<api>/<chatId>/stream`. @throws {Rejection} */
export function chatIdIn({ url = '' }: AnyRequest): string {
  const [, id] = /\/([^/]+)\/stream\/?$/.exec(url.split('?')[0] ?? '') ?? []
  if (id === undefined) throw new Rejection(404, 'The path must end in /<chat id>/stream.')
  try {
    return chatIdOf(decodeURIComponent(id))
  } catch (error) {
    throw error instanceof URIError ? new Rejection(400, 'The chat id is not valid UTF-8.') : error
  }
}

/** Returns the JSON of a POST, also after a body parser. @throws {Rejection} */
export async function jsonIn(
  request: AnyRequest,
  maxBytes: number,
  maxValues: number,
): Promise<unknown> {
  // Another site cannot send this type with the user's cookies, unless the application allows it.
  if (!/^application\/json\s*(;|$)/i.test(headerOf(request, 'content-type') ?? ''))
    throw new Rejection(415, 'The content type must be application/json.')
  const isFetch = 'bodyUsed' in request
  if (isFetch && request.bodyUsed)
    throw new TypeError('The body of the request was already read. Read request.clone() instead')
  let { body } = request
  if (isFetch || request.readableDidRead === false) {
    body = await readBody((isFetch ? (body ?? []) : request) as AsyncIterable<Uint8Array>, maxBytes)
    if (body === 'incomplete') throw new Rejection(408, 'The request is incomplete.')
    if (body === 'too large') throw tooLarge(`The request is larger than ${maxBytes} bytes.`)
  }
  if (body instanceof Uint8Array) body = utf8Text(body)
  if (typeof body === 'string') body = parse(body, maxValues)
  checkValue(body, maxValues)
  return body
}

function parse(text: string, maxValues: number): unknown {
  checkText(text, maxValues)
  try {
    return JSON.parse(text)
  } catch {
    throw new Rejection(400, 'The body is not JSON.')
  }
}
