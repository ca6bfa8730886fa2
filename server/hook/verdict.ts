import { toByteString } from '../base/byte-string.ts'
import { shown } from '../base/log.ts'
import type { ErrorLine } from '../resp/reply-writer.ts'

/** The ways in which a message leaves a hook. The last three are failures. */
export const HOOK_OUTCOMES = [
  'passed',
  'replaced',
  'dropped',
  'rejected',
  'failed',
  'timeout',
  'overloaded',
] as const

export type HookOutcome = (typeof HOOK_OUTCOMES)[number]

/** A hook's decision about one message. */
export interface Verdict {
  readonly outcome: HookOutcome
  /** Published in place of the original. */
  readonly payload?: Buffer
  /** The reply, if nothing is published. */
  readonly answer?: 0 | ErrorLine
}

/** All failures look alike to the publisher. */
export function failure(outcome: 'failed' | 'timeout' | 'overloaded'): Verdict {
  return { outcome, answer: 'TRYAGAIN not published' }
}

const PASSED: Verdict = { outcome: 'passed' }

const BASE64 = /^[\w+/-]*={0,2}$/

/**
 * Reads what a hook returned. It is strict, because a misspelled `reject` must not pass a message.
 *
 * @throws Error It is malformed; the message is for the log.
 */
export function verdictOf(answer: unknown): Verdict {
  if (answer === undefined) return PASSED
  if (!isPlainObject(answer)) throw new Error('the answer must be nothing, or a plain object')
  const members = Object.entries(answer).filter(
    ([name, value]) => value !== undefined && !(name === 'drop' && value === false),
  )
  const [member] = members
  if (member === undefined) return PASSED
  const verdict = members.length === 1 ? verdictOfMember(...member) : undefined
  if (verdict) return verdict
  const found = members.map(([name, value]) => `${name} (${value === null ? null : typeof value})`)
  throw new Error(
    `the answer has ${found.join(', ')}; expected one of payload (string), b64payload (base64), drop (true) or reject (string)`,
  )
}

function verdictOfMember(name: string, value: unknown): Verdict | undefined {
  if (name === 'drop' && value === true) return { outcome: 'dropped', answer: 0 }
  if (name === 'payload' && value instanceof Uint8Array) return replaced(Buffer.from(value))
  if (typeof value !== 'string') return undefined
  if (name === 'payload') return replaced(Buffer.from(value))
  if (name === 'b64payload' && BASE64.test(value)) return replaced(Buffer.from(value, 'base64'))
  if (name !== 'reject') return undefined
  const text = toByteString(shown(value)) || 'the message was rejected'
  return { outcome: 'rejected', answer: `REJECTED ${text}` }
}

function replaced(payload: Buffer): Verdict {
  return { outcome: 'replaced', payload }
}

/** An `Error` or a `Response` that is returned by mistake has no members of its own. */
function isPlainObject(value: unknown): value is Readonly<Record<string, unknown>> {
  if (typeof value !== 'object' || value === null) return false
  const prototype: unknown = Object.getPrototypeOf(value)
  return prototype === null || Object.getPrototypeOf(prototype) === null
}
