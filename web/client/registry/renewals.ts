import { fullJitter } from '../../../shared/base/backoff.ts'
import { utf8Text } from '../../../shared/base/bytes.ts'
import { RIGHTS } from '../../../shared/token/status.ts'
import { replyError, type Link } from '../connection/link.ts'
import type { Scope, TokenSource } from '../connection/token-source.ts'
import type { ClientTimer, Environment } from '../environment.ts'
import { ConnectionError, ReplyError, SignedOutError } from '../errors.ts'
import type { Mode } from '../mode.ts'
import { verdictOf } from '../verdict.ts'

/** Channels that need a token within this time share one request. Milliseconds. */
const WINDOW_MS = 20

/** Further new channels get a token unchecked, because the server limits the rate of commands. */
const MAX_CHECKS = 32

/** Waits before another request, for channels that are still without an answer. */
const RETRY = { baseMs: 500, maxMs: 10_000 }

/** A token also has this many of the channels that the page last published to. */
const MAX_PUBLISHED = 32

/** The code of a channel that did not fit into the token. */
export const TOO_MANY = 'TOOMANY'

/** Why there is no token for a channel. Undefined: there is one, which may or may not grant it. */
type Obstacle = ReplyError | undefined

type Failed = (obstacle: ReplyError) => void

/** The part of the connection that renewals use. */
interface Connection {
  readonly tokens: TokenSource
  readonly online: Link | undefined
  renew(reason: 'denied', scopeOf: () => Scope): Promise<void>
  renewFailed(error: unknown): void
}

/** A denial by the server that another token may end. */
interface Doubt {
  /** The request of the token that was denied. */
  readonly number: number
  readonly right: number
}

/** Decides for `askWhenDenied` and `renewsForChannels` whether the connection's token answers for a channel, and gets one that does. */
export class Renewals {
  readonly #environment: Environment
  readonly #connection: () => Connection
  readonly #mode: Mode
  readonly #doubts = new Map<string, Doubt>()
  /** The newest request, until it has ended. */
  #current: Promise<Obstacle> | undefined
  /** The provider has not been called for it yet. */
  #isCollecting = false
  /** `TOKEN WHY` commands in flight. */
  #checks = 0
  /** Each reports whether its owner still needs another request. */
  readonly #waiting = new Map<
    object,
    { readonly isWaiting: () => boolean; readonly failed: Failed | undefined }
  >()
  #retry: ClientTimer | undefined
  /** The channels that the page has published to, oldest first, with the request that such a message waits for. */
  readonly #published = new Map<string, Promise<Obstacle> | undefined>()

  constructor(environment: Environment, connection: () => Connection, mode: Mode) {
    this.#mode = mode
    this.#environment = environment
    this.#connection = connection
  }

  /** Differs after each login with another token. */
  get login(): object {
    return this.#tokens.answer
  }

  /** A recheck has taken a channel from the connection's token. */
  get isOutdated(): boolean {
    return this.#tokens.isOutdated
  }

  /** The connection is about to get another token. */
  get isChanging(): boolean {
    return this.isOutdated || this.#tokens.isReplacing
  }

  get published(): string[] {
    return [...this.#published.keys()]
  }

  /** The number of token requests so far. */
  get requests(): number {
    return this.#tokens.requests
  }

  /** Reports whether the connection's token may predate a channel. */
  isDoubtful(channel: Uint8Array): boolean {
    return this.#current !== undefined || !this.#tokens.wasAskedFor(utf8Text(channel))
  }

  /** Reports whether the connection's token was requested for a channel. */
  isAnswered(channel: Uint8Array): boolean {
    return this.#tokens.answer.channels.has(utf8Text(channel))
  }

  /**
   * Reports whether a new token would not end the server's denial of a channel. If the route granted it, a revocation may cover the
   * older issue time of an extended token.
   *
   * @param after A check counts only if it is later than so many {@link requests}.
   */
  isFinal(channel: Uint8Array, after = 0, right: number = RIGHTS.subscribe): boolean {
    const name = utf8Text(channel)
    const { answer } = this.#tokens
    const checked = answer.checked(name)
    return (
      checked > after &&
      !(this.#tokens.isOfOtherTab && answer.mayGrant(name, right)) &&
      (!answer.mayGrant(name, right) || (checked === answer.issued && !this.#awaitsNewer))
    )
  }

  /** Reports whether the newest token was requested for a channel, and may grant it. */
  isExpected(channel: Uint8Array): boolean {
    return this.#tokens.newest.mayGrant(utf8Text(channel))
  }

  /** Reports whether a channel is declared without history. */
  isPlain(channel: Uint8Array): boolean {
    return this.#tokens.newest.isDeclared('plain', utf8Text(channel))
  }

  /** Reports whether a channel is declared with `bytes`. */
  carriesBytes(channel: string): boolean {
    return this.#tokens.newest.isDeclared('bytes', channel)
  }

  /** The reason why the connection's token has no answer for a channel. */
  obstacleOf(channel: Uint8Array): Obstacle {
    const name = utf8Text(channel)
    const { answer } = this.#tokens
    if (answer.isOverLimit(name))
      return replyError(
        `${TOO_MANY} the page wants more than the ${answer.limit} channels that fit into its token`,
      )
    const wasTried = answer.isFull && answer.number > (this.#doubts.get(name)?.number ?? Infinity)
    return answer.failed.has(name) || (wasTried && this.#needsNewToken(name))
      ? replyError('TRYAGAIN the token route could not check this channel')
      : undefined
  }

  /**
   * Gets a token for a channel unless the current one grants it. The server logs and counts a denied subscription, but not `TOKEN WHY`.
   *
   * @param checking Called if the current token may grant it.
   * @returns True if a token was requested for the channel.
   */
  async prepare(
    link: Link,
    command: string,
    channel: Uint8Array,
    checking: () => void,
  ): Promise<boolean | ReplyError> {
    // The page has reopened a channel that the token in flight will take away.
    const isDropped =
      this.#mode.renewsForChannels &&
      this.isAnswered(channel) &&
      !this.#tokens.wasAskedFor(utf8Text(channel))
    const isLacking =
      link.tries?.hasDefaultRoles === false && this.#tokens.answer.lacks(utf8Text(channel))
    try {
      if (++this.#checks <= MAX_CHECKS && !isDropped && !isLacking) {
        checking()
        if (verdictOf(await link.call(['TOKEN', 'WHY', command, channel])) === 'ok') return false
      }
    } catch (error) {
      if (error instanceof ConnectionError) return false
    } finally {
      this.#checks--
    }
    const obstacle = this.isDoubtful(channel) ? await this.#request(channel) : undefined
    return obstacle ?? true
  }

  /** Has the token requested for a channel that the page publishes to. @returns Undefined if the message need not wait, or its denial is final. */
  preparePublish(channel: Uint8Array, wasDenied: boolean): Promise<Obstacle> | undefined {
    const name = utf8Text(channel)
    const published = this.#published
    let request = published.get(name)
    published.delete(name)
    for (const [oldest, isWaiting] of published)
      if (published.size >= MAX_PUBLISHED && !isWaiting) published.delete(oldest)
    const isKnown = wasDenied
      ? this.isFinal(channel, 0, RIGHTS.publish)
      : (!this.#mode.asksAhead || this.isAnswered(channel)) && !this.#tokens.answer.failed.has(name)
    if (!request && !isKnown && this.#isOnline) {
      request = (wasDenied ? this.denied(channel, RIGHTS.publish) : this.#request(channel)).then(
        (obstacle) => {
          if (published.has(name)) published.set(name, undefined)
          return obstacle ?? this.obstacleOf(channel)
        },
      )
    }
    published.set(name, request)
    // Denied messages are older, so they are sent first.
    return wasDenied ? request : request?.then((obstacle) => obstacle)
  }

  /** Logs in with a token that may end the server's denial of a channel. */
  denied(channel: Uint8Array, right: number = RIGHTS.subscribe): Promise<Obstacle> {
    const name = utf8Text(channel)
    if (!this.#needsNewToken(name))
      this.#doubts.set(name, { number: this.#tokens.answer.number, right })
    return this.#request(channel)
  }

  /** Logs in with a token that was requested for a channel. */
  #request(channel: Uint8Array): Promise<Obstacle> {
    const isIncluded = this.#isCollecting || this.#tokens.wasAskedFor(utf8Text(channel))
    return (isIncluded && this.#current) || this.#start()
  }

  /** Repeats the request with backoff while `isWaiting` holds, or until the connection ends. @param failed Gets a permanent error. */
  retryWhile(owner: object, isWaiting: () => boolean, failed?: Failed): void {
    this.#waiting.set(owner, { isWaiting, failed })
    if (!this.#retry) this.#retryLater(0)
  }

  /** The channels that did not fit into the token, and for which others have made room since. */
  get fitting(): string[] {
    const { answer } = this.#tokens
    return this.#tokens
      .wanted()
      .slice(0, answer.limit)
      .filter((name) => answer.isOverLimit(name))
  }

  /** Asks again if channels are {@link fitting}. */
  useRoom(): void {
    if (this.#tokens.answer.limit < Infinity && this.#isOnline)
      this.retryWhile(this, () => this.fitting.length > 0)
  }

  /** The connection has ended. The next one asks for all channels again. */
  stop(): void {
    this.#retry?.cancel()
    this.#retry = undefined
    this.#waiting.clear()
    this.#doubts.clear()
  }

  get #tokens(): TokenSource {
    return this.#connection().tokens
  }

  get #isOnline(): boolean {
    return this.#connection().online !== undefined
  }

  /** The token is outdated, and the provider may have a newer one. */
  get #awaitsNewer(): boolean {
    return this.isOutdated && !(this.#mode.acceptsRepeat && this.#tokens.answer.isRepeat)
  }

  /** Reports whether the server denies what the token grants, which no extension changes. */
  #needsNewToken(name: string): boolean {
    const { answer } = this.#tokens
    const doubt = this.#doubts.get(name)
    return (
      doubt !== undefined &&
      answer.mayGrant(name, doubt.right) &&
      (this.#awaitsNewer || answer.issued <= doubt.number)
    )
  }

  /** The channels that the next request must check. @param login The {@link login} when the request was wanted. */
  #scopeOf(login: object): Scope {
    if (!this.#isOnline) return undefined
    const { answer } = this.#tokens
    const wanted = this.#tokens.wanted()
    for (const [name, { number }] of this.#doubts) {
      if (!wanted.includes(name)) this.#doubts.delete(name)
      else if (this.#needsNewToken(name)) return true
      else if (answer.checked(name) > number) this.#doubts.delete(name)
    }
    const isServed =
      answer !== login && this.#doubts.size === 0 && wanted.every((name) => answer.isDecided(name))
    return isServed ? undefined : [...this.#doubts.keys()]
  }

  get #isNeeded(): boolean {
    for (const [owner, { isWaiting }] of this.#waiting)
      if (!isWaiting()) this.#waiting.delete(owner)
    return this.#waiting.size > 0
  }

  #retryLater(attempt: number): void {
    const environment = this.#environment
    const waitMs =
      this.#tokens.pacing.waitMs + fullJitter(attempt, RETRY, () => environment.random())
    const retry = async (): Promise<void> => {
      const obstacle = this.#isNeeded ? await (this.#current ?? this.#start()) : undefined
      if (obstacle && !obstacle.isTemporary && this.#retry === timer)
        for (const { isWaiting, failed } of [...this.#waiting.values()])
          if (isWaiting()) failed?.(obstacle)
      if (this.#retry !== timer) return
      this.#retry = undefined
      if (this.#isNeeded) this.#retryLater(attempt + 1)
    }
    const timer = environment.clock.after(waitMs, () => void retry())
    this.#retry = timer
  }

  #start(): Promise<Obstacle> {
    const request: Promise<Obstacle> = this.#run().finally(() => {
      if (this.#current === request) this.#current = undefined
    })
    return (this.#current = request)
  }

  async #run(): Promise<Obstacle> {
    const before = this.#current
    const { login } = this
    this.#isCollecting = true
    await new Promise<void>((resolve) => this.#environment.clock.after(WINDOW_MS, resolve))
    await before
    this.#isCollecting = false
    const { pacing } = this.#tokens
    let isHeldBack = false
    try {
      await this.#connection().renew('denied', () => {
        isHeldBack = pacing.waitMs > 0
        return isHeldBack ? undefined : this.#scopeOf(login)
      })
      if (!isHeldBack) return undefined
    } catch (error) {
      if (this.#isOnline) this.#connection().renewFailed(error)
      // An operator can end the rejection of a token, as by deploying the application's new secret.
      if (
        this.#mode.renewsForChannels &&
        error instanceof ReplyError &&
        error.prefix === 'WRONGPASS'
      )
        return replyError(`TRYAGAIN the server rejected the new token: ${error.message}`)
      if (error instanceof ReplyError) return error
      if (error instanceof SignedOutError && !pacing.hasSessionEnded) return signedOut()
    }
    if (!pacing.hasSessionEnded) return replyError('TRYAGAIN the token request failed')
    if (this.#isOnline) this.retryWhile(pacing, () => pacing.hasSessionEnded)
    return signedOut()
  }
}

function signedOut(): ReplyError {
  return replyError('NOPERM the user is signed out')
}
