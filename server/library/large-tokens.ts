import { BackendError } from '../../shared/operations/error.ts'
import type { OperationMethods } from '../../shared/operations/methods.ts'
import { MAX_TOKEN_BYTES } from '../../shared/token/fault.ts'
import type { MintRequest } from '../../shared/token/mint-types.ts'
import { LARGE_TOKEN_BYTES } from '../../shared/token/status.ts'
import { monotonicMs } from '../../shared/base/clock.ts'

/** The subject of tokens that only ask the server a question. */
export const PROBE_USER = 'respcast-setup-check'

/** A deploy may change the server's limit. */
const REMEMBER_MS = 60_000

/** With the other claims, and in base64, this stays just below the limit. */
const PADDING_BYTES = LARGE_TOKEN_BYTES * 0.75 - 600

/** Returns the server's limit for a token that exceeds the default one. @param mint Signs a token of up to `LARGE_TOKEN_BYTES`. */
export type LargerLimit = (mint: (request: MintRequest) => Promise<string>) => Promise<number>

/** Finds the limit by having the server explain a large token that grants nothing. It rejects during an outage. */
export function largerLimitOf(explain: OperationMethods['explain']): LargerLimit {
  let known: { readonly bytes: Promise<number>; readonly untilMs: number } | undefined
  const ask: LargerLimit = async (mint) => {
    try {
      const claims = { padding: '-'.repeat(PADDING_BYTES) }
      const token = await mint({ sub: PROBE_USER, channels: [], lifetimeSeconds: 60, claims })
      const { user } = await explain({ token, channel: PROBE_USER })
      return user === null ? MAX_TOKEN_BYTES : LARGE_TOKEN_BYTES
    } catch (error) {
      if (!(error instanceof BackendError && error.retry)) return MAX_TOKEN_BYTES
      known = undefined
      throw error
    }
  }
  return (mint) => {
    if (!known || known.untilMs <= monotonicMs())
      known = { bytes: ask(mint), untilMs: monotonicMs() + REMEMBER_MS }
    return known.bytes
  }
}
