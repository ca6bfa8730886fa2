import type { ClientClock } from '../environment.ts'
import { answered, claimsOf, type TokenRequest } from './token-request.ts'

/** Time limit of a provider. Milliseconds. */
const PROVIDER_TIMEOUT_MS = 30_000

/**
 * Reason for a token request.
 *
 * - `initial`: there was none yet.
 * - `expiring`, `expired`: the one in use ends soon, or has ended.
 * - `refused`: the server did not accept the last one.
 * - `revoked`: the last one was revoked.
 * - `denied`: a channel was denied, and the client has `askWhenDenied`.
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
export type TokenProvider = (request: {
  readonly reason: TokenReason
  /** All channels and shard channels that the client wants now, without patterns. The new token replaces the old one's grants. */
  readonly channels: readonly string[]
  /** Aborted when the answer is no longer needed: the time limit is over, or the client was closed or disconnected. */
  readonly signal: AbortSignal
}) => string | Promise<string>

type HeaderValues = Readonly<Record<string, string | null | undefined>>

/** Headers for the token route. A function is called for each request. */
export type TokenHeaders = HeaderValues | (() => HeaderValues | PromiseLike<HeaderValues>)

const NO_REQUEST: TokenRequest = { number: 0, channels: new Map() }

/** Holds the token in use, and fetches new ones. */
export class TokenSource {
  readonly #provider: TokenProvider | undefined
  readonly #clock: ClientClock
  readonly #channels: () => string[]
  readonly #switched: (() => void) | undefined
  #token: string | undefined
  /** The subject of the last token, also after that was refused. */
  #subject: string | undefined
  #expiresAtMs = Infinity
  #pending: Promise<string> | undefined
  #abort: ((error: Error) => void) | undefined
  #reason: TokenReason = 'initial'
  #requests = 0
  #answer: TokenRequest = NO_REQUEST
  /** The request of the pending call. */
  #asking = NO_REQUEST

  /**
   * @param token A fixed token, a provider, or undefined where a cookie or a password logs in.
   * @param switched A token has another subject than the one before it.
   */
  constructor(
    token: string | TokenProvider | undefined,
    clock: ClientClock,
    channels: () => string[],
    switched?: () => void,
  ) {
    this.#channels = channels
    this.#provider = typeof token === 'function' ? token : undefined
    if (typeof token === 'string') this.use(token)
    this.#switched = switched
    this.#clock = clock
  }

  /** Reports whether a refused token can be replaced. */
  get canRefresh(): boolean {
    return this.#provider !== undefined
  }

  /** The number of calls of the provider so far. */
  get requests(): number {
    return this.#requests
  }

  /** The request of the token in use. */
  get answer(): TokenRequest {
    return this.#answer
  }

  /** Reports whether the pending request named a channel, or without one, that of the token in use. */
  wasAskedFor(channel: string): boolean {
    return (this.#pending ? this.#asking : this.#answer).channels.has(channel)
  }

  /** The channels of the next request. Those of the last one come first, so that new ones do not displace them at a limit. */
  wanted(): string[] {
    const { channels } = this.#answer
    const place = (name: string): number => channels.get(name) ?? channels.size
    return this.#channels().sort((a, b) => place(a) - place(b))
  }

  /** The token to connect with: the one in use while it is valid, else a fresh one. */
  async current(): Promise<string | undefined> {
    if (!this.#provider) return this.#token
    if (this.#token !== undefined && this.#clock.wallMs() < this.#expiresAtMs) return this.#token
    return this.fresh(this.#token === undefined ? this.#reason : 'expired')
  }

  /** Asks the provider. Concurrent callers share one call. */
  fresh(reason: TokenReason): Promise<string> {
    if (this.#pending) return this.#pending
    // `close` disowns a call: its outcome must not touch the next one.
    const pending: Promise<string> = this.#fetch(reason)
      .then((token) => {
        if (this.#pending === pending) this.use(token, this.#asking)
        return token
      })
      .finally(() => {
        if (this.#pending === pending) this.#pending = undefined
      })
    return (this.#pending = pending)
  }

  /** Fetches a token that knows the current channels, and logs in with it. If either fails, the old token stays in use. */
  async replace(reason: TokenReason, logIn: (token: string) => Promise<void>): Promise<void> {
    while (this.#pending) await this.#pending.catch(() => undefined)
    const old = this.#token
    const expiresAtMs = this.#expiresAtMs
    const answer = this.#answer
    const token = await this.fresh(reason)
    try {
      await logIn(token)
    } catch (error) {
      if (this.#token === token) {
        this.#token = old
        this.#expiresAtMs = expiresAtMs
        this.#answer = answer
      }
      throw error
    }
  }

  /** Sets the expiry of the token in use. */
  lasts(expiresAtMs: number): void {
    this.#expiresAtMs = expiresAtMs
  }

  /** Replaces the token by one that the application provides. */
  use(token: string, request = this.#answer): void {
    this.#token = token
    this.#answer = answered(request, token)
    this.#expiresAtMs = Infinity
    const before = this.#subject
    this.#subject = subjectOf(token)
    if (before !== undefined && before !== this.#subject) this.#switched?.()
  }

  /**
   * Drops a token that the server refused, unless it has been replaced since.
   *
   * @returns True if there is another token, or a provider of one.
   */
  refuse(token: string | undefined, reason: TokenReason): boolean {
    const isReplaced = this.#token !== token
    if (!this.#provider) return isReplaced
    if (!isReplaced) {
      this.#token = undefined
      this.#reason = reason
    }
    return true
  }

  /** Aborts the pending call, and forgets the provider's token: another user may be signed in by the next connection. */
  close(): void {
    if (this.#pending) this.#abort?.(new Error('The client was closed'))
    this.#pending = undefined
    if (this.#provider) this.#subject = undefined
    this.refuse(this.#token, 'initial')
  }

  async #fetch(reason: TokenReason): Promise<string> {
    const controller = new AbortController()
    const deadline = this.#clock.after(PROVIDER_TIMEOUT_MS, () => {
      this.#abort?.(new Error('The token provider timed out'))
    })
    try {
      const token = await new Promise((resolve, reject) => {
        this.#abort = (error) => {
          reject(error)
          controller.abort(error)
        }
        const channels = this.wanted()
        const request = { reason, signal: controller.signal, channels }
        const number = ++this.#requests
        this.#asking = { number, channels: new Map(channels.map((name, at) => [name, at])) }
        Promise.resolve(this.#provider?.(request)).then(resolve, reject)
      })
      if (typeof token !== 'string' || token === '')
        throw new TypeError('The token provider returned no token')
      return token
    } finally {
      deadline.cancel()
    }
  }
}

/**
 * The subject of a token. Only tells users apart: whether the token is good is the server's business.
 *
 * @returns Empty for what is not a JWT.
 * @see RFC 7519 section 4.1.2
 */
export function subjectOf(token: string | undefined): string {
  const claims = claimsOf(token)
  return claims ? JSON.stringify([claims['iss'], claims['sub']]) : ''
}
