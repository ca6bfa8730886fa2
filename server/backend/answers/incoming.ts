import { bodyOf, readBody } from '../http/body.ts'
import { headerOf, requestOf } from '../http/incoming.ts'
import { utf8Text } from '../../../shared/base/bytes.ts'
import { checkText, checkValue } from './body-limits.ts'
import { chatIdOf } from './question.ts'
import { Rejection, tooLarge } from './rejection.ts'

/** Returns the id in `<api>/<chatId>/stream`. @throws {Rejection} */
export function chatIdIn(request: unknown): string {
  const { url = '' } = requestOf(request)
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
  request: unknown,
  maxBytes: number,
  maxValues: number,
): Promise<unknown> {
  // Another site cannot send this type with the user's cookies, unless the application allows it.
  if (!/^application\/json\s*(;|$)/i.test(headerOf(request, 'content-type') ?? ''))
    throw new Rejection(415, 'The content type must be application/json.')
  const given = bodyOf(request)
  if (!given.unread && !('parsed' in given))
    throw new TypeError('The body of the request was already read. Read request.clone() instead')
  let body = given.parsed
  if (given.unread) {
    body = await readBody(given.unread, maxBytes)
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
