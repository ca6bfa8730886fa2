import { wellFormed } from '../../../shared/base/bytes.ts'
import type { CommandArgument } from '../../../shared/protocol/resp/command.ts'
import { MAX_STATE_TTL_MS } from '../../../shared/protocol/state-limits.ts'
import type { StateOptions } from './types.ts'

/** The state that this page last set in a room. It is kept because the server forgets it with the member. */
export interface OwnState {
  readonly text: string
  /** The end of its `ttlMs`, by `elapsedMs`. */
  readonly untilMs: number
  /** The user that it was set for; undefined if none was signed in. */
  user: string | undefined
  /** `applied`: the server has accepted it once. */
  phase: 'kept' | 'applied' | 'rejected'
  /** The state that stays in effect if this one is rejected. */
  before?: OwnState | undefined
  isInFlight?: boolean
  /** The room last showed another state for the user, so another page has set a newer one. */
  isReplaced?: boolean
  /** Sending it got a temporary error, and is retried. */
  isDue?: boolean
}

/** Validates the arguments of `setState`: callers may be plain JavaScript. @throws {TypeError} */
export function ownStateOf(
  text: unknown,
  { ttlMs }: StateOptions,
  user: string | undefined,
  nowMs: number,
): OwnState {
  if (typeof text !== 'string') throw new TypeError('state must be a string')
  if (ttlMs !== undefined && !(Number.isFinite(ttlMs) && ttlMs > 0 && ttlMs <= MAX_STATE_TTL_MS))
    throw new TypeError('ttlMs must be a positive number of milliseconds, at most one day')
  return {
    text: wellFormed(text, 'state'),
    untilMs: nowMs + (ttlMs ?? Infinity),
    user,
    phase: 'kept',
  }
}

/** @param isRestore It must not replace a state that another page of the user has set since. */
export function setCommand(
  channel: Uint8Array,
  { text, untilMs }: OwnState,
  nowMs: number,
  isRestore: boolean,
): CommandArgument[] {
  const expiry = untilMs < Infinity ? ['PX', `${Math.max(1, Math.round(untilMs - nowMs))}`] : []
  return ['PRESENCE', 'SET', channel, text, ...expiry, ...(isRestore ? ['NX'] : [])]
}
