// Servers up to 0.4.0 do not report their token limit.

import type { OperationMethods } from '../../../shared/operations/methods.ts'
import { MAX_TOKEN_BYTES } from '../../../shared/token/fault.ts'
import type { MintRequest } from '../../../shared/token/mint-types.ts'
import { LARGE_TOKEN_BYTES } from '../../../shared/token/status.ts'
import { PROBE_USER } from '../channels/setup-check.ts'

/** With the other claims, and in base64, this stays just below the limit. */
const PADDING_BYTES = LARGE_TOKEN_BYTES * 0.75 - 600

/** Finds the limit by having the server explain a large token that grants nothing. */
export async function probeTokenLimit(
  explain: OperationMethods['explain'],
  mint: (request: MintRequest) => Promise<string>,
): Promise<number> {
  const claims = { padding: '-'.repeat(PADDING_BYTES) }
  const token = await mint({ sub: PROBE_USER, channels: [], lifetimeSeconds: 60, claims })
  const { user } = await explain({ token, channel: PROBE_USER })
  return user === null ? MAX_TOKEN_BYTES : LARGE_TOKEN_BYTES
}
