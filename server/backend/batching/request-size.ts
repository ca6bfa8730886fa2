import { utf8Length } from '../../../shared/base/bytes.ts'
import type { ErrorFields } from '../../../shared/operations/error.ts'
import { MAX_BATCH_MESSAGES } from '../../../shared/protocol/retry-window.ts'

/** The default of `http-max-payload`, less the JSON around the messages. */
const MAX_BYTES = 65_536 - '{"messages":[]}'.length

/** The bytes that a message's JSON takes in a request, with its comma. */
export function bytesInRequest(json: string): number {
  return (/[\x80-\uffff]/.test(json) ? utf8Length(json) : json.length) + 1
}

/** The size up to which messages share a request. It shrinks when a server or a proxy has a lower limit. */
export class RequestSize {
  #maxBytes = MAX_BYTES

  /** A single message always fits, because only the server knows its limit. */
  fits(messages: number, bytes: number): boolean {
    return messages === 1 || (messages <= MAX_BATCH_MESSAGES && bytes <= this.#maxBytes)
  }

  /** Learns from the failure of a request with several messages. @returns Whether it was too large. */
  shrinkAfter({ code, httpStatus }: ErrorFields, bytes: number): boolean {
    const isTooLarge = code === 'TOOLARGE' || (code === 'BADRESPONSE' && httpStatus === 413)
    if (isTooLarge) this.#maxBytes = Math.min(this.#maxBytes, bytes / 2)
    return isTooLarge
  }
}
