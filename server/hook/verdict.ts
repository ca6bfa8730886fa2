import { readHookAnswer } from '../../shared/protocol/hook/answer.ts'
import { toByteString } from '../foundation/base/byte-string.ts'
import { shown } from '../foundation/base/log.ts'
import { NOT_PUBLISHED } from '../fleet/broker/answer.ts'
import type { ErrorLine } from '../core/resp/reply-writer.ts'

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

/** A failure that may be retried. Its cause is for the log only. */
export function failure(outcome: 'failed' | 'timeout' | 'overloaded'): Verdict {
  return { outcome, answer: NOT_PUBLISHED }
}

const PASSED: Verdict = { outcome: 'passed' }

/** @throws Error What the hook returned is malformed; the message is for the log. */
export function verdictOf(answer: unknown): Verdict {
  const { payload, b64payload, drop, reject } = readHookAnswer(answer)
  if (drop) return { outcome: 'dropped', answer: 0 }
  if (reject !== undefined)
    return { outcome: 'rejected', answer: `REJECTED ${toByteString(shown(reject))}` }
  if (payload !== undefined) return { outcome: 'replaced', payload: Buffer.from(payload) }
  if (b64payload === undefined) return PASSED
  return { outcome: 'replaced', payload: Buffer.from(b64payload, 'base64') }
}
