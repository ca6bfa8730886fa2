import { CLOSES, closeWith, type CodedCause } from '../../../access/client/close.ts'
import { closeEvent } from '../../transport/event-sink.ts'
import type { Failure } from '../failure.ts'

/** The close that stands for each status of a temporary rejection. */
const TEMPORARY: Readonly<Record<number, CodedCause>> = {
  429: CLOSES.tooFast,
  500: CLOSES.serverError,
  503: CLOSES.unavailable,
}

/** Of every response that is an event stream. */
export const EVENT_HEADERS = {
  'content-type': 'text/event-stream; charset=utf-8',
  // Without `no-transform`, a proxy that compresses holds events back until it has a full block.
  'cache-control': 'no-store, no-transform',
  // nginx would collect events otherwise.
  'x-accel-buffering': 'no',
  'x-content-type-options': 'nosniff',
  connection: 'close',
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
  const cause = TEMPORARY[status]
  if (cause === undefined || !ACCEPTS_EVENTS.test(accept)) return undefined
  // An EventSource adds no jitter, so streams that were rejected together would return together.
  const retryMs = Math.floor(Number(headers?.['retry-after'] ?? 1) * 1000 * (1 + Math.random()))
  return closeEvent(closeWith(cause, { text: message, retryMs }).close)
}
