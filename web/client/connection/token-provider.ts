import type { TokenRequestBody } from '../../../shared/token/status.ts'

/**
 * Reason for a token request.
 *
 * - `initial`: there was none yet.
 * - `expiring`, `expired`: the one in use ends soon, or has ended.
 * - `refused`: the server did not accept the last one.
 * - `revoked`: the last one was revoked, or a recheck has taken a channel from it.
 * - `denied`: a channel was denied, and the client has `authorize` or `appDefaults`.
 * - `requested`: the application called `refreshToken()`.
 */
export type TokenReason =
  | 'initial'
  | 'expiring'
  | 'expired'
  | 'refused'
  | 'revoked'
  | 'denied'
  | 'requested'

/**
 * Fetches a token. Never called while an earlier call is pending, and not for a mere loss of network.
 *
 * Throw a `SignedOutError` to stop the client; anything else that is thrown is tried again later, and so is a call that takes
 * longer than 30 seconds.
 */
export type TokenProvider = (
  request: TokenRequestBody & {
    readonly reason: TokenReason
    /** Aborted when the answer is no longer needed: the time limit is over, or the client was closed or disconnected. */
    readonly signal: AbortSignal
  },
) => string | Promise<string>

type HeaderValues = Readonly<Record<string, string | null | undefined>>

/** Headers for the token route. A function is called for each request. */
export type TokenHeaders = HeaderValues | (() => HeaderValues | PromiseLike<HeaderValues>)

/** The `credentials` of `fetch`. The DOM's own type is missing in a project for Node.js. */
export type TokenCredentials = 'include' | 'same-origin' | 'omit'

/** The options that shape a request to the token route. */
export interface RouteOptions {
  readonly tokenHeaders?: TokenHeaders | undefined
  readonly tokenCredentials?: TokenCredentials | undefined
}
