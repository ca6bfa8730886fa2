import { elapsedMs } from '../elapsed.ts'
import type { ClientClock } from '../environment.ts'
import { SignedOutError } from '../errors.ts'
import { TokenRouteError } from './token-route.ts'

/** After this many ambiguous responses in a row, the session counts as ended. */
const MAX_REJECTED_REQUESTS = 3
const SESSION_WAIT_MS = 10_000

/** Waits after failed logins. The server closes a connection at the fifth, unless a minute has passed without one. */
const LOGIN_WAITS_MS = [0, 3_000, 12_000, 61_000]

/** The route keeps rejecting requests, as a CSRF check does after the end of a session. The client goes on trying, slowly. */
export class SessionEndedError extends SignedOutError {}

/** Holds token requests back after failures. */
export class TokenPacing {
  readonly #clock: ClientClock
  #hasWorked = false
  #rejectedRequests = 0
  #requestAtMs = 0
  #failedLogins = 0
  #loginAtMs = 0

  constructor(clock: ClientClock) {
    this.#clock = clock
  }

  /** The time until the next automatic request is allowed. */
  get waitMs(): number {
    return Math.max(
      Math.ceil(Math.max(this.#requestAtMs, this.#loginAtMs) - elapsedMs(this.#clock)),
      0,
    )
  }

  get hasSessionEnded(): boolean {
    return this.#rejectedRequests >= MAX_REJECTED_REQUESTS
  }

  answered(): void {
    this.#hasWorked = true
    this.#rejectedRequests = this.#requestAtMs = 0
  }

  /** @returns The error to throw. */
  failed(error: unknown): unknown {
    if (!(error instanceof TokenRouteError)) return error
    const { status, outcome, retryAfterMs } = error
    // A page without a token, from a route that has given one, is a login page.
    const isRejection =
      outcome === 'setup' && (status === 200 ? this.#hasWorked : ![404, 405, 413].includes(status))
    const isLasting = isRejection && ++this.#rejectedRequests >= MAX_REJECTED_REQUESTS
    this.#requestAtMs = elapsedMs(this.#clock) + (isLasting ? SESSION_WAIT_MS : retryAfterMs)
    return isLasting ? new SessionEndedError(error.message) : error
  }

  /** The server has rejected a new token on a live connection. */
  loginFailed(): void {
    const nowMs = elapsedMs(this.#clock)
    if (nowMs - this.#loginAtMs > Math.max(...LOGIN_WAITS_MS)) this.#failedLogins = 0
    this.#loginAtMs = nowMs + (LOGIN_WAITS_MS[this.#failedLogins++ % LOGIN_WAITS_MS.length] ?? 0)
  }

  disconnected(): void {
    this.#failedLogins = this.#loginAtMs = 0
  }
}
