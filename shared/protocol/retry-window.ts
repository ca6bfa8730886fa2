/** The argument with which a `PING` asks for the push `retry <ms>`: how long an XPUBLISH may be sent again. */
export const RETRY_PING = 'respcast-retry'

/** The same milliseconds, in the response to a request with an `Idempotency-Key`. */
export const RETRY_WINDOW_HEADER = 'respcast-retry-window'

/** The longest id of XPUBLISH, and the longest `Idempotency-Key`. */
export const MAX_ID_BYTES = 255

/** A request header of the backend API: an attempt this many milliseconds ago may have run. */
export const RETRY_AGE_HEADER = 'respcast-retry-age'

/** The most messages of one request. */
export const MAX_BATCH_MESSAGES = 128

/** Begins the ids that the backend library generates for its retries. They have their own quota, so they evict none that the application chose. */
export const GENERATED_ID_PREFIX = '~auto:'
