import { inTime as waitFor } from '../../shared/base/in-time.ts'
import type { ClientClock } from './environment.ts'
import { ConnectionError } from './errors.ts'

/** Limits of one command. A command that was sent is not taken back: only its reply is no longer waited for. */
export interface CallOptions {
  /** Rejects with the signal's reason when it is aborted. */
  readonly signal?: AbortSignal
  /** Milliseconds until it rejects with `ERR_TIMEOUT`; default `replyTimeoutMs` of the client. */
  readonly timeoutMs?: number
}

/** Reports whether the last argument of a call is its options: no argument of a command looks like them. */
export function isCallOptions(value: unknown): value is CallOptions {
  if (typeof value !== 'object' || value === null || Array.isArray(value)) return false
  if (!('signal' in value || 'timeoutMs' in value)) return false
  // An instance of a class may have other fields. A plain object that has any is data, passed by mistake.
  return (
    value.constructor !== Object ||
    Object.keys(value).every((key) => key === 'signal' || key === 'timeoutMs')
  )
}

/**
 * Waits for a reply within limits.
 *
 * @param timeoutMs `Infinity`: no limit.
 * @throws {ConnectionError} `ERR_TIMEOUT`. The signal's reason. What the reply rejects with.
 */
export function inTime<Reply>(
  reply: Promise<Reply>,
  clock: ClientClock,
  signal: AbortSignal | undefined,
  timeoutMs: number,
): Promise<Reply> {
  return waitFor(reply, signal, (reject) =>
    timeoutMs < Infinity
      ? clock.after(timeoutMs, () => {
          reject(new ConnectionError('ERR_TIMEOUT', `No reply within ${timeoutMs} ms`))
        })
      : undefined,
  )
}
