import { fullJitter } from '../../../shared/base/backoff.ts'
import { deferred, type Deferred } from '../deferred.ts'
import { elapsedMs } from '../elapsed.ts'
import type { Emitter } from '../emitter.ts'
import type { ClientTimer, Environment } from '../environment.ts'
import { ReplyError, SignedOutError } from '../errors.ts'
import type { Settings } from '../options.ts'
import type { Link } from './link.ts'
import { FIXED_GRANTS, type Demand, type Policy } from './policy.ts'
import { SharedToken, type TabReport, type TabView } from './shared-token.ts'
import type { TokenAnswer } from './token-answer.ts'
import { SessionEndedError } from './token-pacing.ts'
import type { TokenReason } from './token-provider.ts'
import { OtherUserError, TokenSource } from './token-source.ts'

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

interface Refresh {
  reason: TokenReason
  /** The token must be of a later request than this. */
  since: number
  /** 0 while it is only scheduled. */
  attempt: number
}

/** The subscriptions, rooms and publishes of a client. */
export interface AccessListener {
  /** In lists from the most to the least important. */
  demands(): Demand[][]
  /** A request for these demands has ended. Without a failure, the connection has its token, which may or may not grant them. */
  decided(demands: ReadonlySet<Demand>, failure: ReplyError | undefined): void
  /** Another tab has logged the connection in. */
  adopted(): void
}

export interface AccessParts extends AccessListener {
  readonly url: string
  readonly settings: Settings
  readonly environment: Environment
  readonly events: Emitter
  online(): Link | undefined
  /** @param mayStart Without a live link, connects. @throws {ReplyError} */
  logIn(token: string, mayStart: boolean): Promise<void>
  /** The page must not go on as the connection's user. */
  signedOut(error: SignedOutError): void
  /** A token has another subject than the one before it. */
  switched(): void
}

/**
 * Owns the token of a client, and decides when to request another. It keeps no list of waiters: {@link advance} derives the next
 * request from the token and the demands.
 */
export class Access {
  readonly tokens: TokenSource
  readonly policy: Policy
  readonly #parts: AccessParts
  readonly #shared = new SharedToken()
  /** When each cause is due, by `elapsedMs`. */
  readonly #dueMs = new Map<Cause, number>()
  #timer: ClientTimer | undefined
  #isRunning = false
  #requested: Deferred | undefined
  #refresh: Refresh | undefined
  /** Retries in a row that left a demand waiting. */
  #attempt = 0
  /** When the service was last down, and so could not take a recheck. */
  #outageAt = -1

  constructor(parts: AccessParts) {
    const { settings, environment } = parts
    this.#parts = parts
    this.tokens = new TokenSource({
      token: settings.token,
      clock: environment.clock,
      mode: settings,
      guest: environment.tabValue?.(`respcast guest ${parts.url}`),
      channels: () => {
        const [own, others] = [this.#names, this.#shared.view.names]
        const length = Math.max(own.length, others.length)
        return Array.from({ length }, (_, at) => [...(own[at] ?? []), ...(others[at] ?? [])])
      },
      switched: parts.switched,
    })
    this.policy = settings.Policy ? new settings.Policy(this.tokens, settings) : FIXED_GRANTS
  }

  get isOnline(): boolean {
    return this.#parts.online() !== undefined
  }

  /** The token to connect with. */
  async current(): Promise<string | undefined> {
    try {
      return await this.tokens.current()
    } finally {
      this.advance()
    }
  }

  /** Logs in with a new token, after the request in flight. @throws What the provider throws, or a `ReplyError`. */
  request(): Promise<void> {
    const { promise } = (this.#requested ??= deferred())
    this.advance()
    return promise
  }

  /** Replaces the token of a live connection, until that succeeds or the connection ends. */
  refresh(reason: TokenReason): void {
    const since = this.tokens.answer.issued
    if (this.#refresh?.attempt) this.#refresh.since = since
    else if (this.tokens.canRefresh) {
      this.#refresh = { reason, since, attempt: 1 }
      this.#dueMs.set('refresh', NOW)
      this.advance()
    }
  }

  outage(): void {
    this.#outageAt = this.tokens.mark()
  }

  /** Schedules a refresh if the token of a new connection is from before an outage. */
  connected(): void {
    const { issued, settles } = this.tokens.answer
    if ((this.#parts.settings.asksAhead || settles) && issued <= this.#outageAt)
      this.#refreshWithin(AFTER_OUTAGE_MS)
    this.advance()
  }

  /** The next connection asks for all channels again. A publish still waits for the request in flight. */
  disconnected(): void {
    this.#refresh = undefined
    this.#dueMs.clear()
    this.#shared.release()
    this.#timer?.cancel()
    if (!this.#isRunning) this.#decide(() => true)
  }

  /**
   * Takes the news of the worker of shared tabs.
   *
   * @param token That of the connection.
   * @param takesReports False for a worker of a release up to 0.5.0.
   */
  shared(link: Link, view: TabView, token: string | undefined, takesReports: boolean): void {
    const follows = this.policy !== FIXED_GRANTS
    this.#shared.take(view, follows && takesReports ? link : undefined)
    // The worker repeats its news after the reply to an AUTH.
    if (follows && token && !link.isLoggingIn && this.tokens.adopt(token, view.decisions)) {
      const { answer } = this.tokens
      this.#parts.adopted()
      this.#decide(({ name, deniedBy = 0 }) => answer.checked(name) > deniedBy)
    }
    this.advance()
  }

  /** Starts the request that is due, or sets the timer for the next. Any event may call it. */
  advance(): void {
    this.#timer?.cancel()
    this.#schedule()
    if (!this.#isRunning && !this.tokens.request) this.#step()
    this.#shared.report(this.#report)
  }

  #step(): void {
    const nowMs = this.#nowMs
    const [cause, dueMs = Infinity] =
      [...this.#dueMs].sort(([, a], [, b]) => Number(a > b) - Number(a < b))[0] ?? []
    if (dueMs !== NOW) this.#shared.release()
    if (!cause || dueMs === Infinity) return
    const waitMs = dueMs === NOW ? this.#shared.claim(nowMs) : Math.max(dueMs - nowMs, 0)
    if (dueMs === NOW && waitMs === 0) return void this.#run(cause)
    this.#timer = this.#parts.environment.clock.after(waitMs, () => {
      this.#dueMs.set(cause, NOW)
      this.advance()
    })
  }

  get #names(): string[][] {
    return this.#parts.demands().map((rank) => rank.map(({ name }) => name))
  }

  readonly #report = (): TabReport => {
    const { token, decisions } = this.tokens.newest
    return { names: this.#names, token, decisions }
  }

  get #nowMs(): number {
    return elapsedMs(this.#parts.environment.clock)
  }

  get #isStale(): boolean {
    const { isOutdated, answer } = this.tokens
    return this.#refresh !== undefined && (isOutdated || answer.issued <= this.#refresh.since)
  }

  readonly #random = (): number => this.#parts.environment.random()

  /** Gives each cause that holds a time, and drops the others. */
  #schedule(): void {
    const { isOnline } = this
    const { pacing } = this.tokens
    const plan = (cause: Cause, holds: unknown, waitMs: () => number): void => {
      if (!holds) this.#dueMs.delete(cause)
      else if (!this.#dueMs.has(cause)) this.#dueMs.set(cause, this.#nowMs + waitMs())
    }
    const waits = new Set(isOnline ? this.#demands.map((demand) => demand.waits) : [])
    plan('requested', this.#requested, () => NOW)
    plan('next', waits.has('next'), () => WINDOW_MS)
    if (this.#isRunning) return
    if (!isOnline || !this.#isStale) this.#refresh = undefined
    // Only a request can show that the session is back.
    const isSignedOut = pacing.hasSessionEnded && !this.#refresh
    const retries = waits.has('retry') || (isOnline && (isSignedOut || this.policy.fitting.length))
    if (!retries && this.tokens.answer.failed.size === 0) this.#attempt = 0
    plan('refresh', this.#refresh, () => NOW)
    plan(
      'retry',
      retries,
      () => pacing.waitMs + WINDOW_MS + fullJitter(this.#attempt, RETRY, this.#random),
    )
  }

  get #demands(): Demand[] {
    return this.#parts.demands().flat()
  }

  /** Requests a token, logs in with it, and then updates the state. If either fails, the old token stays in use. */
  async #run(cause: Cause): Promise<void> {
    const { tokens } = this
    const { settings, online, logIn } = this.#parts
    const [link, before] = [online(), tokens.answer]
    const requested = cause === 'requested' ? this.#requested : undefined
    const refresh = cause === 'refresh' ? this.#refresh : undefined
    const isForDemands = !requested && !refresh
    const scope = (isForDemands && this.policy.scopeOf?.(this.#demands)) || true
    // A plain `token` function's refresh is for its connection. A later one only connects with it.
    const isUnused = (): boolean => !!refresh && !settings.renewsForChannels && link !== online()
    const isHeldBack = !requested && tokens.pacing.waitMs > 0
    let failure: { readonly error?: unknown } | undefined = isHeldBack ? {} : undefined
    if (requested) this.#requested = undefined
    if (refresh) refresh.attempt ||= 1
    this.#isRunning = true
    try {
      if (!isHeldBack)
        await tokens.replace(
          refresh?.reason ?? (requested ? 'requested' : 'denied'),
          scope,
          (token) => {
            // The worker passes the decisions on with the token.
            this.#shared.report(this.#report)
            return isUnused() ? undefined : logIn(token, !!requested)
          },
        )
      requested?.resolve()
    } catch (error) {
      failure = { error }
      requested?.reject(error)
      this.#failed(error, () => !requested && (refresh ? link === online() : this.isOnline))
    }
    this.#isRunning = false
    this.#shared.release()
    if (refresh && refresh === this.#refresh) this.#refreshed(refresh, before, failure)
    if (isForDemands) for (const each of ['next', 'retry'] as const) this.#dueMs.delete(each)
    if (cause === 'retry') this.#attempt++
    // After a refresh that has failed, an extension may still work.
    if (isForDemands || !failure || !this.isOnline)
      this.#decide(
        ({ name }) => isHeldBack || !this.isOnline || tokens.wasRequested(name),
        isForDemands && failure ? this.policy.failureOf?.(failure.error) : undefined,
      )
    this.advance()
  }

  /** Stops a page that is signed out, or reports the error. With `renewsForChannels`, only one of the application's own code is uncaught. */
  #failed(error: unknown, isReported: () => boolean): void {
    const { settings, events } = this.#parts
    const isSignedOut = isSignOut(error)
    if (error instanceof OtherUserError || (isSignedOut && settings.stopsWhenSignedOut))
      this.#parts.signedOut(error)
    if (!isReported()) return
    const isForeseen = settings.renewsForChannels && (isSignedOut || error instanceof ReplyError)
    if (isForeseen || error instanceof SessionEndedError) events.report(error)
    else events.failed(error)
  }

  /** Schedules the next attempt of a refresh, in case this one has left the token stale. */
  #refreshed(refresh: Refresh, before: TokenAnswer, failure?: { readonly error?: unknown }): void {
    const { answer, isOutdated, keepMs, pacing } = this.tokens
    const isExtended = answer !== before && answer.decisions.isFull && answer.issued < answer.number
    const error = failure?.error
    if (!this.#isStale) return
    if (isExtended && !isOutdated && keepMs > 0) return this.#refreshWithin(AFTER_EXTENSION_MS)
    // After a temporary error, the token may be good.
    if (error instanceof ReplyError && !error.isTemporary) refresh.reason = 'refused'
    const backoffMs = fullJitter(refresh.attempt++, REFRESH_RETRY, this.#random)
    // One attempt falls into the token's last moments, when a token without the failing channels is accepted.
    const mostMs = this.#parts.settings.renewsForChannels && keepMs > 0 ? keepMs : Infinity
    const waitMs = isSignOut(error) ? Infinity : pacing.waitMs + Math.min(backoffMs, mostMs)
    this.#dueMs.set('refresh', this.#nowMs + waitMs)
  }

  #refreshWithin([minMs, maxMs]: readonly [number, number]): void {
    if (!this.tokens.canRefresh) return
    this.#refresh = { reason: 'expiring', since: this.tokens.answer.issued, attempt: 0 }
    this.#dueMs.set('refresh', this.#nowMs + minMs + (maxMs - minMs) * this.#random())
  }

  #decide(isCovered: (demand: Demand) => boolean, failure?: ReplyError): void {
    const demands = this.#demands.filter((demand) => demand.waits && isCovered(demand))
    this.#parts.decided(new Set(demands), failure)
  }
}

/** The provider knows that the user is signed out. A session's end that the client has only inferred can pass. */
function isSignOut(error: unknown): error is SignedOutError {
  return error instanceof SignedOutError && !(error instanceof SessionEndedError)
}
