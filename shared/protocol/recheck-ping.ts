/**
 * The argument of a `PING` by which a client promises to answer `token outdated` with a new token, and to subscribe again to what it has
 * lost. A channel's recheck then leaves its connection open, and it gets the push `token removed`.
 */
export const RECHECK_PING = 'respcast-recheck'
