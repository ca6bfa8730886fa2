// A standalone server that finds no token log may have lost one, as in a new release folder. It cannot know which earlier tokens were
// revoked, so it rejects those that settle: their clients can get new ones.

import type { CompiledGrant } from '../grant/grants.ts'
import type { LoggedLocalState } from './local-state.ts'
import type { LogEntry } from './log.ts'
import type { Revocation } from './revocation.ts'

/** In the token log's local state, so that a restart does not bring those tokens back. */
const KEY = 'began'

/** No command can lift a beginning, so it has an id that no revocation has. */
export const BEGINNING_ID = 0

/** Marks a log that is about to be written for the first time. */
export function markBeginning(state: LoggedLocalState, nowMs: number): void {
  if (state.get(KEY) === undefined) state.take(beginningAt(nowMs))
}

/** The log entry of a beginning. */
export function beginningAt(nowMs: number): Extract<LogEntry, { op: 'local' }> {
  return { op: 'local', key: KEY, value: `${Math.floor(nowMs)}` }
}

/** The beginning as a revocation, if a token is older. */
export function beginningAfter(
  state: LoggedLocalState,
  { issuedAtMs, token }: CompiledGrant,
  nowMs: number,
): Revocation | undefined {
  // A clock that was ahead at the first start must not lock new tokens out.
  const atMs = Math.min(Number(state.get(KEY) ?? 0), nowMs)
  const beforeMs = atMs - token.issuer.leewaySeconds * 1000
  if (issuedAtMs >= beforeMs) return undefined
  return {
    id: BEGINNING_ID,
    kind: 'all',
    target: '(the token is older than the token log)',
    issuer: undefined,
    scope: undefined,
    only: undefined,
    beforeMs,
    hard: false,
    expiresAtMs: undefined,
    reason: '',
    message: '',
    by: '',
    atMs,
    hit: 0,
  }
}
