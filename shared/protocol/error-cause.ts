import { errorPrefix } from './error-prefix.ts'
import { isTemporaryError } from './temporary-error.ts'

/** The fields that the errors of every entry point have. docs/errors.md lists the codes. */
export interface ErrorCause {
  /** The cause, with the same code in the client, the backend library and the plugin, such as `NOPERM` or `NOHISTORY`. */
  readonly causeCode: string
  /** The same call is safe to repeat, and may succeed later. */
  readonly retry: boolean
}

/** The request may have taken effect. */
export const UNKNOWN_OUTCOME: ErrorCause = { causeCode: 'UNKNOWN', retry: false }

/** @param line An error reply, after `-`. */
export function causeOfReply(line: string): ErrorCause {
  if (isUnknownOutcome(line)) return UNKNOWN_OUTCOME
  return { causeCode: errorPrefix(line), retry: isTemporaryError(line) }
}

/**
 * Reports whether a message may have been published despite an error reply.
 *
 * @param line `HTTP <status>` stands for the response of a proxy, which has not passed the request on only if it blames the request.
 */
export function isUnknownOutcome(line: string): boolean {
  return /^(TRYAGAIN|ERR) (unknown whether|internal|HTTP [^4])/.test(line)
}
