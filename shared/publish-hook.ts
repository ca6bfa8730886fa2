import { isBase64 } from './bytes.ts'
import type { Glob } from './glob.ts'

/** A message of a token session, before it is published. */
export interface PublishHookMessage {
  /** Decoded as UTF-8, like `payload` and `id`. */
  readonly channel: string
  readonly payload: string
  /** The ACL user name, such as `jwt:42`. */
  readonly user: string
  /** The token's `sub` claim. */
  readonly sub: string
  /** The token's `iss` claim. */
  readonly issuer: string
  /** The token's `respcast.info` claim, of which the type is not checked. Undefined if it has none. */
  readonly info: Readonly<Record<string, unknown>> | undefined
  /** The publisher's id for this message, if it gave one. A retry has the same. Another user may have it too. */
  readonly id: string | undefined
  /** The bytes in base64. Present only if they are not UTF-8: the text then has U+FFFD in their place. */
  readonly b64channel?: string
  readonly b64payload?: string
  readonly b64id?: string
  /** Aborted when the call times out, or the server stops. */
  readonly signal: AbortSignal
}

/** At most one member may be set. None passes the message. */
export interface PublishHookAnswer {
  /** Replaces the payload. */
  readonly payload?: string | Uint8Array | undefined
  readonly b64payload?: string | undefined
  /** Replies 0 and delivers nothing. */
  readonly drop?: boolean | undefined
  /** Replies `REJECTED` with this text. */
  readonly reject?: string | undefined
}

/** Decides about a message. If it throws or times out, the publisher gets `TRYAGAIN` and nothing is delivered. */
export type PublishHook = (
  message: PublishHookMessage,
) => PublishHookAnswer | void | Promise<PublishHookAnswer | void>

/** As a glob, `*` does not match the empty channel, but a token with `*` may publish there. */
export function hookMatches(
  hook: { readonly pattern: string; readonly glob: Glob },
  channel: string,
): boolean {
  return hook.pattern === '*' || hook.glob.matches(channel)
}

/**
 * Reads what a hook returned. It is strict, because a misspelled `reject` must not pass a message.
 *
 * @throws Error It is malformed; the message is for the log.
 */
export function readHookAnswer(answer: unknown): PublishHookAnswer {
  if (answer === undefined) return {}
  if (!isPlainObject(answer)) throw new Error('the answer must be nothing, or a plain object')
  const members = Object.entries(answer).filter(
    ([name, value]) => value !== undefined && !(name === 'drop' && value === false),
  )
  const [member] = members
  if (member === undefined) return {}
  const valid = members.length === 1 ? answerOfMember(...member) : undefined
  if (valid) return valid
  const found = members.map(([name, value]) => `${name} (${value === null ? null : typeof value})`)
  throw new Error(
    `the answer has ${found.join(', ')}; expected one of payload (string), b64payload (base64), drop (true) or reject (string)`,
  )
}

function answerOfMember(name: string, value: unknown): PublishHookAnswer | undefined {
  if (name === 'drop' && value === true) return { drop: true }
  if (name === 'payload' && value instanceof Uint8Array) return { payload: value }
  if (typeof value !== 'string') return undefined
  if (name === 'payload') return { payload: value }
  if (name === 'b64payload' && isBase64(value)) return { b64payload: value }
  return name === 'reject' ? { reject: value || 'the message was rejected' } : undefined
}

/** An `Error` or a `Response` that is returned by mistake has no members of its own. */
function isPlainObject(value: unknown): value is Readonly<Record<string, unknown>> {
  if (typeof value !== 'object' || value === null) return false
  const prototype: unknown = Object.getPrototypeOf(value)
  return prototype === null || Object.getPrototypeOf(prototype) === null
}
