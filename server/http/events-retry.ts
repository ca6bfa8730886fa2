import { closeNamed, closeReason, type CloseName } from '../../shared/close-codes.ts'
import { closeEvent } from '../transport/event-sink.ts'
import type { Failure } from './failure.ts'

/** The close that stands for each status of a temporary rejection. */
const TEMPORARY: Readonly<Record<number, CloseName>> = {
  429: 'rate-limited',
  500: 'server-error',
  503: 'unavailable',
}

const ACCEPTS_EVENTS = /(^|,)\s*text\/event-stream\s*(;|,|$)/i

/**
 * The body of a 200 response that tells an EventSource to retry. It gives up for good after any other status (HTML Standard,
 * "Server-sent events").
 *
 * @param accept The request's `Accept` header.
 * @returns Undefined if the rejection is permanent, or if the peer did not ask for an event stream.
 */
export function retryEventOf(
  { status, message, headers }: Failure,
  accept = '',
): string | undefined {
  const name = TEMPORARY[status]
  if (name === undefined || !ACCEPTS_EVENTS.test(accept)) return undefined
  // An EventSource adds no jitter, so streams that were rejected together would return together.
  const retryMs = Math.floor(Number(headers?.['retry-after'] ?? 1) * 1000 * (1 + Math.random()))
  return closeEvent({ code: closeNamed(name).code, reason: closeReason(name, retryMs, message) })
}
