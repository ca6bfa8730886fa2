import { StreamError } from '../stream/error.ts'
import type { StreamErrorCode } from '../stream/error.ts'

/** Ends an answer as the SDK's `stop` does: without an error, and without an automatic request. */
export function cancellation(): Error {
  return Object.assign(new Error('The answer was cancelled'), { name: 'AbortError' })
}

/** `ERR_STREAM_OFFLINE` in the form after which the SDK resumes: a `TypeError` that mentions the network. */
export function disconnection(reason: string): Error {
  const { name, code, causeCode, retry } = new StreamError('ERR_STREAM_OFFLINE', reason)
  return Object.assign(new TypeError(`${reason} (network error)`), { name, code, causeCode, retry })
}

/** Reports whether an error is a `StreamError` with one of some codes. */
export function hasCode(error: unknown, ...codes: StreamErrorCode[]): error is StreamError {
  return error instanceof StreamError && codes.includes(error.code)
}
