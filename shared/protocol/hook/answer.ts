import { bytesIn, hasLoneSurrogate, isBase64, LONE_SURROGATE } from '../../base/bytes.ts'
import type { PublishHookAnswer } from './publish-hook.ts'

type Member = readonly [name: string, value: unknown]

const NAMES = ['payload', 'b64payload', 'drop', 'reject']

/**
 * Reads what a hook returned. It accepts the spellings and unset members that serializers write, but no unknown member, because a
 * misspelled `reject` must not pass a message.
 *
 * @throws TypeError It is malformed or ambiguous; the message is for the log.
 */
export function readHookAnswer(answer: unknown): PublishHookAnswer {
  if (answer === undefined) return {}
  if (!isPlainObject(answer)) throw new TypeError('the answer must be nothing, or a plain object')
  const written = Object.entries(answer).filter(([, value]) => value !== undefined)
  const members = written.map(([name, value]): Member => [
    name.toLowerCase().replace('_', ''),
    value,
  ])
  const names = members.map(([name]) => name)
  if (names.some((name, at) => !NAMES.includes(name) || names.indexOf(name) !== at))
    throw malformed(written)
  const set = members.filter((member) => !isUnset(member))
  // Go writes an unset string as "".
  const filled = set.filter(([, value]) => value !== '')
  const [member, other] = filled.length > 0 ? filled : set
  if (member === undefined) return {}
  if (member[1] === '' && (other || !isEmptyOnPurpose(member[0], answer, members))) {
    throw new TypeError(
      'the answer has only empty strings, which may pass the message or empty it; omit unset members (omitempty in Go), or send null',
    )
  }
  const valid = other ? undefined : answerOfMember(...member)
  if (valid) return valid
  throw malformed(written)
}

function isUnset([name, value]: Member): boolean {
  return value === null || (value === false && (name === 'drop' || name === 'reject'))
}

/** An empty payload counts in the documented form, or if the serializer writes an unset string as null. */
function isEmptyOnPurpose(name: string, answer: object, members: readonly Member[]): boolean {
  const nulls = members.filter(([, value]) => value === null).map(([unset]) => unset)
  return name === 'reject' || nulls.includes('reject') || (nulls.length === 0 && name in answer)
}

function malformed(members: readonly Member[]): Error {
  const found = members.map(([name, value]) => `${name} (${value === null ? null : typeof value})`)
  return new TypeError(
    `the answer has ${found.join(', ')}; expected one of payload (string), b64payload (base64), drop (true) or reject (string)`,
  )
}

function answerOfMember(name: string, value: unknown): PublishHookAnswer | undefined {
  if (name === 'drop' && value === true) return { drop: true }
  const bytes = bytesIn(value)
  if (name === 'payload' && bytes) return { payload: bytes }
  if (typeof value !== 'string') return undefined
  if (name === 'payload' && hasLoneSurrogate(value))
    throw new TypeError(`the answer ${LONE_SURROGATE}`)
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
