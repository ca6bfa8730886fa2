import { fullJitter } from '../../../shared/base/backoff.ts'
import type { RespValue } from '../../../shared/protocol/resp/types.ts'
import { RIGHTS } from '../../../shared/token/status.ts'
import { deferred, type Deferred } from '../deferred.ts'
import { elapsedMs } from '../elapsed.ts'
import type { Emitter } from '../emitter.ts'
import type { ClientTimer, Environment } from '../environment.ts'
import { isTemporary, ReplyError, SignedOutError } from '../errors.ts'
import type { Settings } from '../options.ts'
import type { Demand, Demands } from './demand.ts'
import type { FollowChannels } from './follow-channels.ts'
import type { Link } from './link.ts'
import { SharedToken, type TabReport } from './shared-token.ts'
import { SessionEndedError } from './token-pacing.ts'
import type { TokenReason } from './token-provider.ts'
import { OtherUserError, TokenSource, type Scope } from './token-source.ts'

/** Channels that need a token within this time share one request. Milliseconds. */
const WINDOW_MS = 20

/** Waits before another request, for channels that are still without an answer. */
const RETRY = { baseMs: 500, maxMs: 10_000 }

/** Waits between attempts to replace a token that is about to end. */
const REFRESH_RETRY = { baseMs: 1000, maxMs: 30_000 }

/** After an outage, pages ask again at a time between these, so that they do not all query the database at once. */
const AFTER_OUTAGE_MS = [2_000, 18_000] as const

/** The wait after the route could only extend the token. Near the expiry, the server asks sooner. */
const AFTER_EXTENSION_MS = [30_000, 90_000] as const

/** Due without a timer. Any other time needs one, so that a wait of 0 cannot spin. */
const NOW = -Infinity

/**
 * The causes of a request on a connection:
 *
 * - `requested`: the application has called `refreshToken()`.
 * - `refresh`: the token is outdated or expiring.
 * - `next`, `retry`: demands wait for one.
 */
type Cause = 'requested' | 'refresh' | NonNullable<Demand['waits']>

/** With shared tabs, the longest wait for another tab's request: that tab may be stuck in a dialog, or have a slow channel. */
const TURN_WAITS_MS: Record<Cause, number> = { requested: 0, refresh: 1000, next: 250, retry: 250 }

/** Of causes that are due together, the first runs. */
const CAUSES = Object.keys(TURN_WAITS_MS) as Cause[]

interface Refresh {
  reason: TokenReason
  /** The token must be of a later request than this. */
  since: number
  /** 0 before the first. */
  attempt: number
}

interface AccessParts {
  readonly url: string
  readonly settings: Settings
  readonly environment: Environment
  readonly events: Emitter
  readonly isOnline: () => boolean
  /** @param mayStart Without a live link, connects. @throws {ReplyError} */
  readonly logIn: (token: string, mayStart: boolean) => Promise<void>
  /** The page must not go on as the connection's user. */
  readonly signedOut: (error: SignedOutError) => void
  /** A token has another subject than the one before it. */
  readonly switched: () => void
}

/**
 * Owns the token of a client, and decides when to request another. It keeps no list of waiters: {@link advance} derives the next
 * request from the token and the demands.
 */
export class Access {
  readonly tokens: TokenSource
  /** Undefined if no request changes what is granted, as with a plain `token`, a cookie or a password. */
  readonly policy: FollowChannels | undefined
  readonly holders: Demands[] = []
  readonly #parts: AccessParts
  readonly #shared = new SharedToken()
  /** When each cause is due, by `elapsedMs`. */
  readonly #dueMs = new Map<Cause, number>()
  #timer: ClientTimer | undefined
  #requested: Deferred | undefined
  #refresh: Refresh | undefined
  /** Retries in a row that left a demand waiting. */
  #attempt = 0
  /** When the service was last down, and so could not take a recheck. */
  #outageAt = -1
  /** The server has asked for no request before this time, by `elapsedMs`. */
  #notBeforeMs = NOW
  #hasChanged = false

  constructor(parts: AccessParts) {
    const { settings, environment } = parts
    this.#parts = parts
    this.tokens = new TokenSource({
      token: settings.token,
      clock: environment.clock,
      followsChannels: settings.Policy !== undefined,
      hasOwner: settings.owner !== undefined,
      guest: environment.tabValue?.(`respcast guest ${parts.url}`),
      channels: () => this.#names.map((own, rank) => own.concat(this.#shared.names[rank] ?? [])),
      regains: (answer) =>
        this.#demands.some(
          ({ name, right, deniedBy }) => deniedBy !== undefined && answer.mayGrant(name, right),
        ),
      switched: parts.switched,
    })
    this.policy = settings.Policy && new settings.Policy(this.tokens, settings.mode)
  }

  /** Logs in with a new token, after the request in flight. @throws What the provider throws, or a `ReplyError`. */
  request(): Promise<void> {
    const { promise } = (this.#requested ??= deferred())
    this.advance()
    return promise
  }

  /** Replaces the token of a live connection, until that succeeds or the connection ends. */
  refresh(reason: TokenReason): void {
    if (this.#refresh?.attempt) this.#refresh.since = this.tokens.answer.issued
    else this.#planRefresh(reason, NOW)
    this.advance()
  }

  /** Delays all requests but those of the application, so that the pages of a large room do not reach the route at once. */
  holdBack(waitMs: number): void {
    if (waitMs > 0) this.#notBeforeMs = this.#nowMs + waitMs
  }

  /** The service was down until so long ago. A token from before that may have missed a recheck. */
  outage(agoMs = 0): void {
    this.#outageAt = Math.max(this.#outageAt, this.tokens.mark() - agoMs * 1000)
    if (this.#parts.isOnline()) this.connected()
  }

  /** Schedules a refresh if the connection's token is from before an outage. */
  connected(): void {
    const { issued, settles } = this.tokens.answer
    if ((this.#parts.settings.mode === 'authorize' || settles) && issued <= this.#outageAt) {
      if (!this.#refresh) this.#planRefresh('expiring', this.#within(AFTER_OUTAGE_MS))
      if (this.#refresh) this.#refresh.since = Math.max(this.#refresh.since, this.#outageAt)
    }
    this.advance()
  }

  /** Takes the push `token channels` of the worker of shared tabs. */
  shared(link: Link, items: readonly RespValue[]): void {
    const { tokens, policy } = this
    const before = this.#shared.token
    const decisions = this.#shared.take(items, policy && link)
    const { token } = this.#shared
    // The worker repeats the push after the reply to an AUTH. Without a policy, a tab keeps its own token for the next connection.
    const isNew = policy
      ? token && !link.isLoggingIn && tokens.adopt(token, decisions)
      : token !== before && token !== tokens.newest.token && !link.isLoggingIn
    if (isNew) {
      for (const holder of this.holders) holder.adopted?.()
      this.#decide(({ name, deniedBy = 0 }) => tokens.answer.checked(name) > deniedBy)
    }
    this.advance()
  }

  /** Advances in a microtask, because a page may change a thousand demands at once. */
  demandsChanged(): void {
    if (!this.#hasChanged) queueMicrotask(() => this.#hasChanged && this.advance())
    this.#hasChanged = true
  }

  /** Starts the request that is due, or sets the timer for the next. Any event may call it. */
  advance(): void {
    this.#hasChanged = false
    this.#timer?.cancel()
    this.#schedule()
    if (!this.tokens.request) this.#step()
    this.#shared.report(this.#report)
  }

  /** Gives each cause that holds a time, and drops the others. */
  #schedule(): void {
    const { pacing, answer, isOutdated, isRenewing } = this.tokens
    const isOnline = this.#parts.isOnline()
    const plan = (cause: Cause, holds: unknown, waitMs: () => number): void => {
      if (!holds) this.#dueMs.delete(cause)
      else if (!this.#dueMs.has(cause)) this.#dueMs.set(cause, this.#nowMs + waitMs())
    }
    const waits = new Set(isOnline ? this.#demands.map((demand) => demand.waits) : [])
    plan('requested', this.#requested, () => NOW)
    plan('next', waits.has('next'), () => WINDOW_MS)
    if (!isOnline) this.#refresh = undefined
    if (isRenewing) return
    // A publish does not wait for another connection.
    if (!isOnline) this.#decide(() => true)
    if (!isOutdated && answer.issued > (this.#refresh?.since ?? 0)) this.#refresh = undefined
    plan('refresh', this.#refresh, () => NOW)
    // Only a request can show that the session is back.
    const isSignedOut = pacing.hasSessionEnded && !this.#refresh
    const retries = waits.has('retry') || (isOnline && (isSignedOut || this.policy?.fitting.length))
    if (!retries && answer.failed.size === 0) this.#attempt = 0
    plan('retry', retries, () => pacing.waitMs + WINDOW_MS + this.#backoffMs(this.#attempt, RETRY))
  }

  #step(): void {
    const nowMs = this.#nowMs
    const dueMs = Math.min(...this.#dueMs.values())
    const cause = CAUSES.find((each) => this.#dueMs.get(each) === dueMs)
    if (dueMs !== NOW) this.#shared.release()
    if (!cause || dueMs === Infinity) return
    if (cause !== 'requested' && nowMs < this.#notBeforeMs) {
      this.#timer = this.#parts.environment.clock.after(this.#notBeforeMs - nowMs, () => {
        this.#notBeforeMs = NOW
        this.advance()
      })
      return
    }
    const waitMs = Math.max(
      dueMs === NOW ? this.#shared.claim(nowMs, TURN_WAITS_MS[cause]) : dueMs - nowMs,
      0,
    )
    if (dueMs === NOW && waitMs === 0) return void this.#run(cause)
    this.#timer = this.#parts.environment.clock.after(waitMs, () => {
      this.#dueMs.set(cause, NOW)
      this.advance()
    })
  }

  async #run(cause: Cause): Promise<void> {
    const [requested, refresh] = [this.#requested, this.#refresh]
    this.tokens.isRenewing = true
    if (cause === 'requested') {
      this.#requested = undefined
      await this.#replace(cause, true).then(requested?.resolve, requested?.reject)
    } else if (cause === 'refresh') await this.#renew(refresh as Refresh)
    else await this.#extend()
    if (cause === 'retry') this.#attempt++
    this.tokens.isRenewing = false
    this.#shared.release()
    this.advance()
  }

  /** Requests a token for the demands that wait. */
  async #extend(): Promise<void> {
    const policy = this.policy as FollowChannels
    this.#dueMs.delete('next')
    if (this.tokens.pacing.waitMs > 0) this.#decide(() => true, policy.failureOf(undefined))
    else
      await this.#replace('denied', policy.scopeOf(this.#demands)).catch((error: unknown) => {
        if (this.#parts.isOnline()) this.#reportError(error)
        this.#decide(({ name }) => this.tokens.wasRequested(name), policy.failureOf(error))
      })
    this.#dueMs.delete('retry')
  }

  /** Makes one attempt of a refresh, and schedules the next in case the token is still stale. Demands may get an extension meanwhile. */
  async #renew(refresh: Refresh): Promise<void> {
    const { tokens, policy } = this
    const { answer: before, isOutdated: wasOutdated } = tokens
    const isCurrent = (): boolean => refresh === this.#refresh
    let backoffMs = this.#backoffMs(++refresh.attempt, REFRESH_RETRY)
    try {
      // The token of a plain function is for this connection. A later one only connects with it.
      if (tokens.pacing.waitMs === 0)
        await this.#replace(refresh.reason, true, () => policy !== undefined || isCurrent())
    } catch (error) {
      if (isCurrent()) this.#reportError(error)
      if (isSignOut(error)) backoffMs = Infinity
      // After a temporary error, the token may be good.
      if (error instanceof ReplyError && !isTemporary(error)) refresh.reason = 'refused'
    }
    const { answer, isOutdated, keepMs, pacing } = tokens
    if (!isCurrent()) return
    const isExtended = answer !== before && answer.issued < answer.number
    // The same token is still outdated, although that notice may come later.
    if (wasOutdated && (isExtended || answer.decisions.isRepeat)) refresh.since = answer.issued
    else if (isExtended && !isOutdated && keepMs > 0)
      return this.#planRefresh('expiring', this.#within(AFTER_EXTENSION_MS))
    // One attempt falls into the token's last moments, when a token without the failing channels is accepted.
    if (policy && keepMs > 0 && backoffMs < Infinity) backoffMs = Math.min(backoffMs, keepMs)
    this.#dueMs.set('refresh', this.#nowMs + pacing.waitMs + backoffMs)
  }

  /** Requests a token, and logs in with it. If either fails, the old token stays in use. */
  async #replace(reason: TokenReason, scope: Scope, isUsed = () => true): Promise<void> {
    const { settings, logIn, signedOut } = this.#parts
    try {
      await this.tokens.replace(reason, scope, (token) => {
        // The worker passes the decisions on with the token.
        this.#shared.report(this.#report)
        return isUsed() ? logIn(token, reason === 'requested') : undefined
      })
    } catch (error) {
      // Only a route knows the session. The token of a function stays in use until it expires.
      if (error instanceof OtherUserError || (isSignOut(error) && settings.mode === 'authorize'))
        signedOut(error)
      throw error
    }
    this.#decide(({ name }) => this.tokens.wasRequested(name))
  }

  /** With a policy, only an error of the application's own code is uncaught. */
  #reportError(error: unknown): void {
    const { events } = this.#parts
    const isForeseen = error instanceof ReplyError || error instanceof SignedOutError
    if ((isForeseen && this.policy) || error instanceof SessionEndedError) events.report(error)
    else events.failed(error)
  }

  #planRefresh(reason: TokenReason, dueMs: number): void {
    if (!this.tokens.canRefresh) return
    this.#refresh = { reason, since: this.tokens.answer.issued, attempt: 0 }
    this.#dueMs.set('refresh', dueMs)
  }

  #decide(isCovered: (demand: Demand) => boolean, failure?: ReplyError): void {
    for (const holder of this.holders)
      holder.decided((demand) => demand.waits !== undefined && isCovered(demand), failure)
  }

  get #demands(): Demand[] {
    return this.holders.flatMap(({ demands }) => demands)
  }

  /**
   * At a token's limit, subscriptions come first, then the channels that a message waits for, and then those that were published to.
   * What one tab is denied must not take the room of the others.
   */
  get #names(): string[][] {
    const ranks: string[][] = [[], [], []]
    for (const { name, right, waits, isRefused } of this.#demands) {
      const isSpare = right === RIGHTS.subscribe ? isRefused && this.#parts.settings.share : !waits
      ranks[isSpare ? 2 : Number(right === RIGHTS.publish)]?.push(name)
    }
    return ranks
  }

  readonly #report = (): TabReport => {
    const { token, decisions } = this.tokens.newest
    return { names: this.#names, token, decisions }
  }

  get #nowMs(): number {
    return elapsedMs(this.#parts.environment.clock)
  }

  #backoffMs(attempt: number, limits: typeof RETRY): number {
    return fullJitter(attempt, limits, () => this.#parts.environment.random())
  }

  #within([minMs, maxMs]: readonly [number, number]): number {
    return this.#nowMs + minMs + (maxMs - minMs) * this.#parts.environment.random()
  }
}

/** The provider knows that the user is signed out. A session's end that the client has only inferred can pass. */
function isSignOut(error: unknown): error is SignedOutError {
  return error instanceof SignedOutError && !(error instanceof SessionEndedError)
}
