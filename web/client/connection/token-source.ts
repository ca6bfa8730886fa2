import { claimsOf } from '../../../shared/token/decode.ts'
import type { ClientClock, TabValue } from '../environment.ts'
import { isTemporary, ReplyError, SignedOutError } from '../errors.ts'
import { replyError } from './link.ts'
import { decisionsOf, TokenAnswer, type Decisions, type TokenRequest } from './token-answer.ts'
import { TokenPacing } from './token-pacing.ts'
import type { TokenProvider, TokenReason } from './token-provider.ts'

/** Time limit of a provider. Milliseconds. */
const PROVIDER_TIMEOUT_MS = 30_000

/** A token with less time left is replaced, even by one that lacks the channels whose checks fail. */
const LAST_MS = 2_000

/** The channels to check besides those that the token has no answer for, or true for all. */
export type Scope = readonly string[] | true

/** A token or cookie is of another user than the page's. */
export class OtherUserError extends SignedOutError {
  override readonly message = 'another user has signed in'
}

interface SourceParts {
  /** A fixed token, a provider, or undefined where a cookie or a password logs in. */
  readonly token: string | TokenProvider | undefined
  readonly clock: ClientClock
  /** Tokens are requested for the page's channels, and a failed renewal keeps the old one. */
  readonly followsChannels: boolean
  /** A provider checks the user instead. */
  readonly hasOwner: boolean
  /** Keeps the secret of a guest. */
  readonly guest: TabValue | undefined
  /** The wanted channels, in lists from the most to the least important. */
  channels(): string[][]
  /** Reports whether an answer grants a wanted channel that the server has denied. */
  regains(answer: TokenAnswer): boolean
  /** A token has another subject than the one before it. */
  switched(): void
}

/** The token for the next login. */
interface Held {
  /** Undefined once it was refused. The other fields stay. */
  token: string | undefined
  subject: string | undefined
  expiresAtMs: number
  readonly answer: TokenAnswer
  /** The server has rejected an extension of it. */
  isSpent?: true
}

/** Fetches tokens, and knows which of them the connection has. */
export class TokenSource {
  readonly pacing: TokenPacing
  /** The server has said that a recheck took a channel from the connection's token. */
  isOutdated = false
  /** The same for `removeMember`. */
  hasRemoval = false
  /** No notice has followed the last login, so {@link isOutdated} is about the token before. */
  isUnannounced = false
  /** `Access` runs a {@link replace}, with its login. */
  isRenewing = false
  readonly #parts: SourceParts
  readonly #provider: TokenProvider | undefined
  #answer = new TokenAnswer()
  #held: Held = {
    token: undefined,
    subject: undefined,
    expiresAtMs: Infinity,
    answer: this.#answer,
  }
  #pending: Promise<string> | undefined
  #lastMark = 0
  #adopted: TokenAnswer | undefined
  #abort: ((error: Error) => void) | undefined
  #reason: TokenReason = 'initial'
  /** The newest call. */
  #request: TokenRequest = { number: 0, channels: [] }
  #guest: string | undefined
  /** Set while the user may change: when the application asked to connect. */
  #switchAt: number | undefined

  constructor(parts: SourceParts) {
    const { token } = parts
    this.#parts = parts
    this.pacing = new TokenPacing(parts.clock)
    this.#provider = typeof token === 'function' ? token : undefined
    if (typeof token === 'string') this.use(token)
  }

  /** Reports whether a refused token can be replaced. */
  get canRefresh(): boolean {
    return this.#provider !== undefined
  }

  /** The user may change: the application has asked to connect, or its provider decides. */
  get maySwitch(): boolean {
    return this.#parts.hasOwner || this.#switchAt !== undefined
  }

  /** The answer of the token by which the server decides. A newer token counts only from its login. */
  get answer(): TokenAnswer {
    return this.#answer
  }

  /** The answer of the newest token, whose login may be in flight. */
  get newest(): TokenAnswer {
    return this.#held.answer
  }

  /** Another tab has requested the connection's token. */
  get isAdopted(): boolean {
    return this.#answer === this.#adopted
  }

  /** The request in flight, until the login with its token has ended. */
  get request(): TokenRequest | undefined {
    return this.#pending || this.isRenewing ? this.#request : undefined
  }

  /** The time for which the token is worth keeping. */
  get keepMs(): number {
    const { token, expiresAtMs } = this.#held
    return token === undefined ? 0 : expiresAtMs - LAST_MS - this.#parts.clock.wallMs()
  }

  /** Reports whether the newest request named a channel. */
  wasRequested(channel: string): boolean {
    return this.#request.channels.includes(channel)
  }

  /** Returns a time that no earlier request exceeds, and that every later one does: microseconds of the wall clock, which tabs share. */
  mark(): number {
    return (this.#lastMark = Math.max(this.#lastMark + 1, this.#parts.clock.wallMs() * 1000))
  }

  /** The channels of the next request. Those of the last one come first, so that new ones do not displace them at a limit. */
  wanted(): string[] {
    const { channels } = this.#held.answer
    const place = (name: string): number => channels.get(name)?.at ?? channels.size
    const ranks = this.#parts.channels().map((names) => names.sort((a, b) => place(a) - place(b)))
    return [...new Set(ranks.flat())]
  }

  /** The token to connect with: the one in use while it is valid, else a fresh one. */
  async current(): Promise<string | undefined> {
    const { token, expiresAtMs } = this.#held
    if (!this.#provider || (token !== undefined && this.#parts.clock.wallMs() < expiresAtMs))
      return token
    return this.#pending ?? this.#fresh(token === undefined ? this.#reason : 'expired', true)
  }

  /** From now on, the server decides by this token. */
  loggedIn(token: string | undefined): void {
    if (token === this.#held.token) this.#answer = this.#held.answer
  }

  /** Takes over the token of a shared connection, which another tab may have requested. @returns False if that is no news. */
  adopt(token: string, decisions: Decisions | undefined): boolean {
    if (token === this.#answer.token && (decisions?.number ?? 0) <= this.#answer.number)
      return false
    const { subject, expiresAtMs } = this.#held
    const answer = (this.#answer = this.#adopted = new TokenAnswer(token, decisions))
    this.#lastMark = Math.max(this.#lastMark, answer.number)
    this.isUnannounced = true
    if (subjectOf(token) === subject) this.#held = { token, subject, expiresAtMs, answer }
    return true
  }

  /** Fetches a token that knows the current channels, and logs in with it. If either fails, the old token stays in use. */
  async replace(
    reason: TokenReason,
    scope: Scope,
    logIn: (token: string) => Promise<void> | undefined,
  ): Promise<void> {
    const old = this.#held
    const token = await this.#fresh(reason, scope)
    try {
      await logIn(token)
    } catch (error) {
      const isRejected = error instanceof ReplyError && !isTemporary(error)
      // The server could not validate it, and the old one is about to end.
      if (!isRejected && reason !== 'requested' && reason !== 'denied') throw error
      if (this.#parts.followsChannels && isRejected) {
        this.pacing.loginFailed()
        if (this.#held.answer.issued === old.answer.issued) old.isSpent = true
      }
      if (this.#held.token === token) this.#held = old
      throw error
    }
  }

  /** Takes the server's notice for a login. */
  accepted(expiresAtMs: number): void {
    this.isOutdated = this.isUnannounced = this.hasRemoval = false
    this.#switchAt = undefined
    this.#held.expiresAtMs = expiresAtMs
  }

  /** Replaces the token by one that the application provides. */
  use(token: string): void {
    const { number, channels } = this.#held.answer
    this.#hold(
      token,
      new TokenAnswer(token, decisionsOf({ number, channels: [...channels.keys()] }, token)),
    )
    // It may have been requested for other channels.
    this.#held.isSpent = true
  }

  /** The application has asked to connect, perhaps after a sign-in. */
  allowSwitch(): void {
    this.#switchAt = this.#held.token === undefined ? this.mark() : undefined
  }

  /**
   * Drops a token that the server refused, unless it has been replaced since.
   *
   * @returns True if there is another token, or a provider of one.
   */
  refuse(token: string | undefined, reason: TokenReason): boolean {
    const isReplaced = this.#held.token !== token
    if (!this.#provider) return isReplaced
    if (!isReplaced) {
      this.#held.token = undefined
      this.#reason = reason
    }
    return true
  }

  /** Aborts the pending call, and forgets the provider's token: another user may be signed in by the next connection. */
  close(): void {
    if (this.#pending) this.#abort?.(new Error('The client was closed'))
    this.#pending = undefined
    if (this.#provider) this.#held.subject = undefined
    this.refuse(this.#held.token, 'initial')
  }

  #hold(token: string, answer: TokenAnswer): void {
    const [before, subject] = [this.#held.subject, subjectOf(token)]
    const { guest } = answer.status
    this.#held = { token, subject, expiresAtMs: Infinity, answer }
    // An earlier request may have had the session of the user before.
    if (answer.number > (this.#switchAt ?? 0)) this.#switchAt = undefined
    if (guest) {
      this.#guest = guest
      this.#parts.guest?.set(guest)
    }
    if (before !== undefined && before !== subject) this.#parts.switched()
  }

  /** @param extension The route's last answer. It is used unless a new token brings a channel back. */
  #fresh(reason: TokenReason, scope: Scope, extension?: TokenAnswer): Promise<string> {
    const base = this.#held
    const request = (this.#request = this.#requestFor(scope, !extension))
    const pending: Promise<string> = this.#fetch(reason, request)
      .then((fetched) => {
        // `close` disowns a call: its outcome must not touch the next one.
        if (this.#pending !== pending) return fetched
        const given = new TokenAnswer(fetched, decisionsOf(request, fetched, base.answer))
        const isExtension = given.issued < given.number
        // An extension ends with its base.
        if (isExtension && base.token === undefined) return this.#fresh(this.#reason, true)
        if (reason !== 'requested') this.#checkUser(fetched, given)
        // The route has copied a channel whose check failed, and with it the issue time that another channel's cutoff covers.
        const isCovered = isExtension && (this.isOutdated || this.hasRemoval)
        if (isCovered && scope === true && this.#parts.regains(given))
          return this.#fresh(reason, true, given)
        const keeps = !extension && this.#parts.followsChannels && this.keepMs > 0
        if (keeps && given.isWorseThan(base.answer))
          throw replyError('TRYAGAIN the token route could not check the channels')
        const answer =
          extension && base.token !== undefined && !this.#parts.regains(given) ? extension : given
        const { token = fetched } = answer
        this.#hold(token, answer)
        return token
      })
      .finally(() => {
        if (this.#pending === pending) this.#pending = undefined
      })
    return (this.#pending = pending)
  }

  #requestFor(scope: Scope, mayExtend: boolean): TokenRequest {
    const { token, answer, isSpent } = this.#held
    const channels = this.wanted()
    const request = { number: this.mark(), channels }
    if (!this.#parts.followsChannels) return request
    const guest = (this.#guest ??= this.#parts.guest?.get())
    const whole = { ...request, ...(guest && { guest }) }
    if (!token || !mayExtend || !answer.status.extend || isSpent || this.keepMs <= 0) return whole
    if (scope === true) return { ...whole, token, check: true }
    // Only the route knows what the token of an unknown request lacks.
    if (answer.number === 0) return { ...whole, token }
    return {
      ...whole,
      token,
      check: channels.filter((name) => scope.includes(name) || !answer.isDecided(name)),
    }
  }

  #checkUser(token: string, { status }: TokenAnswer): void {
    const { subject, answer } = this.#held
    if (this.maySwitch || answer.status.guest || subject === undefined) return
    if (status.guest) throw new SignedOutError('the session has ended')
    if (subject !== subjectOf(token)) throw new OtherUserError()
  }

  async #fetch(reason: TokenReason, { number: _number, ...body }: TokenRequest): Promise<string> {
    const controller = new AbortController()
    const deadline = this.#parts.clock.after(PROVIDER_TIMEOUT_MS, () => {
      this.#abort?.(new Error('The token provider timed out'))
    })
    try {
      const token = await new Promise((resolve, reject) => {
        this.#abort = (error) => {
          reject(error)
          controller.abort(error)
        }
        const request = { ...body, reason, signal: controller.signal, channels: [...body.channels] }
        Promise.resolve(this.#provider?.(request)).then(resolve, reject)
      })
      if (typeof token !== 'string' || token === '')
        throw new TypeError('The token provider returned no token')
      this.pacing.answered()
      return token
    } catch (error) {
      throw this.pacing.failed(error)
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
