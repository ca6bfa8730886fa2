import { utf8Text } from '../../../shared/base/bytes.ts'
import { MAX_PATTERN_BYTES } from '../../../shared/token/claims.ts'
import { MAX_REQUESTED_NAMES, type TokenRequestBody } from '../../../shared/token/status.ts'
import { parseJsonObject } from '../../../shared/token/text.ts'
import { bodyOf, readBody } from '../http/body.ts'
import { badSetting } from '../checks.ts'

/** The longest names, with room for the JSON around them. */
const MAX_BODY_BYTES = 2 * MAX_REQUESTED_NAMES * MAX_PATTERN_BYTES

/** A request whose body is not `{ channels }`. */
export interface BadBody {
  readonly status: 400 | 413
  readonly text: string
}

const MALFORMED: BadBody = {
  status: 400,
  text: 'the body must be JSON such as {"channels":["inbox:42"]}',
}

const TOO_LARGE: BadBody = {
  status: 413,
  text: `a request can have ${MAX_REQUESTED_NAMES} channels and ${MAX_BODY_BYTES} bytes`,
}

/** Returns a function that reads a request, with distinct names. Call this before the application's code can consume the body. */
export function bodyReader(incoming: unknown): () => Promise<TokenRequestBody | BadBody> {
  const body = bodyOf(incoming, true)
  return async () => {
    if (body.unread) return fromStream(body.unread)
    if ('parsed' in body) return fromParsed(body.parsed)
    throw badSetting(
      'tokenRoute',
      'cannot read the body. Pass it an unread Request, or the request of Express, Fastify or node:http',
    )
  }
}

async function fromStream(
  body: Parameters<typeof readBody>[0],
): Promise<TokenRequestBody | BadBody> {
  const bytes = await readBody(body, MAX_BODY_BYTES)
  if (bytes instanceof Uint8Array) return fromParsed(bytes)
  return bytes === 'too large' ? TOO_LARGE : MALFORMED
}

function fromParsed(given: unknown): TokenRequestBody | BadBody {
  const body = given instanceof Uint8Array ? utf8Text(given) : given
  if (body === undefined || body === '') return { channels: [] }
  const fields = typeof body === 'string' ? parseJsonObject(body) : body
  const { channels, token, check, guest } = Object(fields) as Record<
    keyof TokenRequestBody,
    unknown
  >
  if ([channels, check].some((list) => Array.isArray(list) && list.length > MAX_REQUESTED_NAMES))
    return TOO_LARGE
  if (!isNames(channels)) return MALFORMED
  // An application may have fields of its own under these names.
  return {
    channels: [...new Set(channels)],
    ...(typeof token === 'string' && { token }),
    ...((check === true || isNames(check)) && { check }),
    ...(typeof guest === 'string' && { guest }),
  }
}

function isNames(list: unknown): list is string[] {
  return Array.isArray(list) && list.every((name) => typeof name === 'string')
}
