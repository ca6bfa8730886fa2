import { MAX_BATCH_MESSAGES } from '../../../../shared/protocol/retry-window.ts'
import { hasLoneSurrogate, isBase64, LONE_SURROGATE } from '../../../../shared/base/bytes.ts'
import { percentDecoded } from '../percent.ts'

/** A message to be published. */
export interface Message {
  readonly channel: Buffer
  readonly payload: Buffer
  /** For XCHECK. */
  readonly isCheck?: true
}

/** Most messages of one request. */
export const MOST_MESSAGES = MAX_BATCH_MESSAGES

/** The start of a request target in absolute form (RFC 9112 section 3.2.2). */
const ORIGIN = /^https?:\/\/[^/]*/i

/** With all leading slashes, for applications that set `ignoreDuplicateSlashes`. */
const SEGMENT = /^\/+[^/]*/

/**
 * Reads the channel of `<path>/<channel>?<query>`.
 *
 * @param path The route's path with its prefix. Only its segments are counted, because a prefix may have parameters.
 * @returns The reason why it is none, as a sentence for the peer.
 */
export function channelOfUrl(url: string, path: string): Buffer | string {
  let rest = url.replace(ORIGIN, '').replace(/\?.*/s, '')
  for (const segment of path.split('/')) if (segment !== '') rest = rest.replace(SEGMENT, '')
  const name = percentDecoded(rest.slice(1))
  if (name === undefined) return 'invalid percent-encoding in channel'
  return name === '' ? 'a channel is required' : Buffer.from(name, 'latin1')
}

/**
 * Reads a list of messages from JSON: `channel` and `payload` are texts, or `b64channel` and `b64payload` bytes in base64.
 *
 * @returns The reason why it is none, as a sentence for the peer. One bad message spoils all.
 */
export function readMessages(json: Buffer): readonly Message[] | string {
  let value: unknown
  try {
    value = JSON.parse(json.toString('utf8'))
  } catch {
    return 'the request body is not valid JSON'
  }
  // `check` is in the body, because a proxy that drops a header or a parameter would have the message published.
  const [only, other] =
    Array.isArray(value) || typeof value !== 'object' ? [] : Object.entries(value ?? {})
  const isCheck = only?.[0] === 'check' && other === undefined
  const list: readonly unknown[] = Array.isArray(value) ? value : [isCheck ? only[1] : value]
  if (list.length > MOST_MESSAGES) return `at most ${MOST_MESSAGES} messages in one request`
  const messages: Message[] = []
  for (const [at, one] of list.entries()) {
    const where = Array.isArray(value) ? `message ${at}: ` : ''
    if (typeof one !== 'object' || one === null || Array.isArray(one)) {
      return `${where}expected an object with channel and payload`
    }
    const fields = new Map<string, unknown>(Object.entries(one))
    const channel = bytesOf(fields, 'channel')
    const payload = bytesOf(fields, 'payload')
    if (typeof channel === 'string') return where + channel
    if (typeof payload === 'string') return where + payload
    messages.push({ channel, payload, ...(isCheck && { isCheck }) })
  }
  return messages
}

/** The bytes of a field, given as text or in base64. */
function bytesOf(fields: ReadonlyMap<string, unknown>, name: string): Buffer | string {
  const text = fields.get(name)
  const encoded = fields.get(`b64${name}`)
  if (typeof text === 'string' && encoded === undefined) {
    return hasLoneSurrogate(text) ? `${name} ${LONE_SURROGATE}` : Buffer.from(text, 'utf8')
  }
  if (typeof encoded === 'string' && text === undefined && isBase64(encoded)) {
    return Buffer.from(encoded, 'base64')
  }
  return `exactly one of ${name} (string) or b64${name} (base64) is required`
}
