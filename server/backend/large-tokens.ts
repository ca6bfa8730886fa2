import { BackendError } from '../../shared/operations/error.ts'
import type { OperationMethods } from '../../shared/operations/methods.ts'
import { MAX_TOKEN_BYTES } from '../../shared/token/fault.ts'
import { LARGE_TOKEN_BYTES } from '../../shared/token/status.ts'
import { monotonicMs } from '../../shared/base/clock.ts'

/** A deploy may change the server's limit. */
const REMEMBER_MS = 60_000

/** Returns the server's limit for a token that exceeds the default one. */
export type LargerLimit = () => Promise<number>

/** Asks the server for its limit. It rejects during an outage. */
export function largerLimitOf(explain: OperationMethods['explain']): LargerLimit {
  let known: { readonly bytes: Promise<number>; readonly untilMs: number } | undefined
  const ask: LargerLimit = async () => {
    try {
      // The answer has the limit even if the token is malformed.
      const { maxTokenBytes } = await explain({ token: 'a.b.c', channel: 'any' })
      // A higher limit may be meant for another issuer, and needs larger messages.
      return Math.min(maxTokenBytes ?? MAX_TOKEN_BYTES, LARGE_TOKEN_BYTES)
    } catch (error) {
      if (!(error instanceof BackendError && error.retry)) return MAX_TOKEN_BYTES
      known = undefined
      throw error
    }
  }
  return () => {
    if (!known || known.untilMs <= monotonicMs())
      known = { bytes: ask(), untilMs: monotonicMs() + REMEMBER_MS }
    return known.bytes
  }
}
