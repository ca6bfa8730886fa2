import { fullJitter, narrowJitter } from '../../../shared/base/backoff.ts'
import {
  classifyClose,
  closeNamed,
  parseCloseReason,
} from '../../../shared/protocol/close-codes.ts'
import { RECHECK_PING } from '../../../shared/protocol/recheck-ping.ts'
import { RETRY_PING } from '../../../shared/protocol/retry-window.ts'
import type { RespValue } from '../../../shared/protocol/resp/types.ts'
import { fitsSubprotocol, offerSubprotocols } from '../../../shared/protocol/subprotocol.ts'
import type { ClientTimer, Environment, OpenSocket, Trace } from '../environment.ts'
import type { Emitter } from '../emitter.ts'
import { isTemporary, ReplyError, SignedOutError } from '../errors.ts'
import { Link } from './link.ts'
import type { Settings } from '../options.ts'
import { Access } from './access.ts'
import { isGuestToken } from './token-answer.ts'
import { SessionEndedError } from './token-pacing.ts'
import type { TokenReason } from './token-provider.ts'
import { OtherUserError, subjectOf, type TokenSource } from './token-source.ts'
import type { Cause, ConnectionState } from '../types.ts'

/** Upper limit of a server's retry hint, and of the application's own backoff: an hour. Timers overflow at 24.8 days. */
const MAX_WAIT_MS = 3_600_000

/** Default of `reconnect.maxMs`. */
const MAX_BACKOFF_MS = 20_000

/** The hint of a stopping server grows with its number of clients. Below this, they are too few for a storm. */
const SMALL_HINT_MS = 500

/** Number of tokens in a row that may be refused before the client is denied: a provider that makes wrong ones makes more of them. */
const MAX_REFUSED_TOKENS = 3

/** Timers stand still in a frozen page, so this wait ends only in one that runs on without a wake-up event. Milliseconds. */
const SUSPENDED_MS = 20_000

/** Of failing attempts, one in so many offers no `TRY`: a proxy may reject an unknown subprotocol, and that looks like an outage. */
const PLAIN_UPGRADE_EVERY = 3

/** The close code of a server that stops, or cannot serve. */
const UNAVAILABLE = closeNamed('unavailable').code

/** The platform tells no reason. */
const NO_CONNECTION = 'server unreachable or origin not allowed'

/** Events of a connection. */
interface ConnectionListener {
  state(state: ConnectionState, before: ConnectionState): void
  /** The upgrade of a link has a token, and can carry subscriptions. */
  opening(link: Link): void
  /** An `AUTH` with a new token of the same user was sent, and subscriptions can follow it. */
  renewing(): void
  /** A login was accepted: the first of the link, or one with another token. */
  online(): Promise<void>
  /** The link that was online has ended. @param cause Set if the server or the network closed it. */
  offline(cause?: Cause): void
  pushed(kind: string, items: readonly RespValue[]): void
  /** No link is online, and the next one will log in with a token of another subject. */
  switched(): void
}

/**
 * Keeps one link alive: fetches tokens, connects, logs in, waits, and reconnects.
 *
 * There is one way to connect, whatever the reason. Each attempt has an epoch; results of an earlier epoch are dropped.
 */
export class Connection {
  readonly access: Access
  readonly tokens: TokenSource
  /** The server has said that its next close is for a recheck. */
  isRechecked = false
  readonly #url: string
  readonly #settings: Settings
  readonly #environment: Environment
  readonly #events: Emitter
  readonly #trace: Promise<Trace | undefined> | undefined
  readonly #listener: ConnectionListener
  #state: ConnectionState = { status: 'idle', cause: ownCause('lazy', '') }
  #epoch = 0
  #link: Link | undefined
  /** The token that the link logged in with, or tries to. */
  #token: string | undefined
  #attempt = 0
  /** The sum of the waits since the first attempt: the length of the outage so far. */
  #waitedMs = 0
  /** Waits since a server with few clients announced its stop. Undefined after any other loss. */
  #restartWaits: number | undefined
  #refusedTokens = 0
  /** A denied client's attempt is in flight. */
  #isInBackground = false
  /** Attempts in a row that were closed before their login. With subscriptions, the headers may be too large for the server or a proxy. */
  #failedUpgrades = 0
  /** The server asked for no attempt before this time of the wall clock. */
  #notBeforeMs = 0
  #timer: ClientTimer | undefined

  constructor(
    url: string,
    settings: Settings,
    environment: Environment,
    events: Emitter,
    listener: ConnectionListener,
  ) {
    this.#url = url
    this.#settings = settings
    this.#environment = environment
    this.#events = events
    if (settings.debug) this.#trace = environment.debug?.(settings.debug, events, this)
    this.#listener = listener
    this.access = new Access({
      url,
      settings,
      environment,
      events,
      isOnline: () => this.online !== undefined,
      logIn: (token, mayStart) => this.#renew(token, mayStart),
      signedOut: (error) => this.#signedOut(error),
      switched: () => {
        if (!this.online) listener.switched()
      },
    })
    this.tokens = this.access.tokens
  }

  get state(): ConnectionState {
    return this.#state
  }

  /** The link, while it is online. */
  get online(): Link | undefined {
    return this.#state.status === 'online' ? this.#link : undefined
  }

  /** Calls must not wait for a connection. A denied client may still retry in the background. */
  get isStopped(): boolean {
    return ['idle', 'denied', 'closed'].includes(this.#state.status)
  }

  /** Connects now. Does nothing unless the connection is waiting, idle or denied. */
  start(hasNewToken = false): void {
    if (this.#state.status === 'closed') return
    if (this.isStopped) {
      // A background attempt may have a token from before the application's call.
      this.#link?.drop(1000, '')
      if (this.#isInBackground && !hasNewToken) this.tokens.close()
      this.#resetBackoff()
      this.tokens.allowSwitch()
    }
    if (this.isStopped || this.#isWaiting) void this.#connect()
  }

  /** Time or the network may have changed: a wait ends, or becomes one for the network. The server's hint still holds. */
  wake(): void {
    if (!this.#isWaiting) return
    const { clock } = this.#environment
    if (this.#environment.isOffline()) {
      if (this.#state.status === 'waiting') this.#wait(this.#state.cause)
    } else if (clock.wallMs() >= this.#notBeforeMs) {
      this.start()
    }
  }

  /** The login was accepted: the connection is usable. Further calls change nothing. */
  accepted(): void {
    const link = this.#link
    if (!link || this.#state.status === 'online') return
    if (this.#isDenied) this.#resetBackoff()
    this.#failedUpgrades = 0
    this.#restartWaits = undefined
    this.#refusedTokens = 0
    this.#arm(this.#settings.reconnect?.resetAfterMs ?? 10_000, () => this.#resetBackoff())
    if (this.access.policy && !link.tries?.runsUpgrade)
      link.request(['PING', RECHECK_PING], () => undefined)
    this.#enter({ status: 'online' })
    this.access.connected()
    void this.#listener.online()
  }

  /** The server has accepted another user than before. A token was checked before its login, but a cookie may be any user's. */
  admitsOtherUser(): boolean {
    const isAdmitted = this.#token !== undefined || this.tokens.maySwitch
    if (!isAdmitted) this.#signedOut(new OtherUserError())
    return isAdmitted
  }

  /** Takes the push `token channels` of the worker of shared tabs. */
  shared(items: readonly RespValue[]): void {
    const before = this.tokens.newest
    if (this.#link) this.access.shared(this.#link, items)
    if (this.tokens.newest !== before) this.#token = this.tokens.newest.token
  }

  /** Logs in with a token of the application. @throws {ReplyError} */
  async authenticate(token: string): Promise<void> {
    const link = this.online
    await this.#swap(link, token)
    this.tokens.use(token)
    return this.#swapped(link, token, true)
  }

  /** Logs in with a new token of the provider. @throws {ReplyError} */
  async #renew(token: string, mayStart: boolean): Promise<void> {
    // A guest who has signed in needs another connection.
    const link = isGuestToken(this.#token) && this.#isOfOther(token) ? undefined : this.online
    const swap = this.#swap(link, token)
    if (link?.isLoggingIn && !this.#isOfOther(token)) this.#listener.renewing()
    await swap
    void this.#swapped(link, token, mayStart)
  }

  #signedOut(error: SignedOutError): void {
    if (this.isStopped) return
    this.#link?.drop(1000, '')
    this.#lost()
    this.tokens.refuse(this.#token, 'initial')
    this.#withoutToken(error)
  }

  /** Logs in on a live link. If the link ends first, the next one uses the token. @throws {ReplyError} */
  async #swap(link: Link | undefined, token: string): Promise<void> {
    try {
      await link?.call(['AUTH', 'jwt', token], undefined, () => {
        this.tokens.isUnannounced = true
        this.#loggedIn(token)
      })
    } catch (error) {
      if (error instanceof ReplyError) throw error
    }
  }

  #loggedIn(token: string | undefined): void {
    this.#token = token
    this.tokens.loggedIn(token)
  }

  /** There is another token. @param mayStart Without a live link, connects unless it is idle. */
  async #swapped(link: Link | undefined, token: string, mayStart: boolean): Promise<void> {
    if (link && link === this.online) {
      this.#loggedIn(token)
      await this.#listener.online()
    } else if (this.#isOvertaken(token)) {
      this.#link?.drop(1000, '')
      this.#lost()
      if (!this.isStopped) void this.#connect()
    } else if (mayStart && this.#state.status !== 'idle') {
      this.start(true)
    }
  }

  /** An attempt has started with a token that may lack channels, or that would send messages as another user. */
  #isOvertaken(token: string): boolean {
    if (this.isStopped || this.#isWaiting || this.#token === undefined) return false
    return this.#isOfOther(token) || (this.#settings.mode !== 'token' && this.#token !== token)
  }

  #isOfOther(token: string): boolean {
    return subjectOf(this.#token) !== subjectOf(token)
  }

  /** Drops a link that does not answer, and reconnects. */
  abandon(cause: Cause): void {
    this.#link?.drop()
    this.#lost()
    this.#wait(cause)
  }

  /** Closes the link until the page wakes up. The browser would keep it open, and with it the user in its rooms. */
  suspend(): void {
    if (this.isStopped || this.#isWaiting) return
    this.#link?.drop(1000, '')
    this.#lost()
    // A listener may have stopped the client.
    if (this.isStopped) return
    this.#arm(SUSPENDED_MS, () => void this.#connect())
    const cause = ownCause('suspended', '', 1000)
    this.#enter({ status: 'waiting', retryInMs: SUSPENDED_MS, cause })
  }

  /** Ends the connection and all attempts. @param state `idle`, or `closed` for good. */
  stop(state: ConnectionState): void {
    this.#link?.drop(1000, '')
    this.#lost()
    // A listener may have started another attempt.
    this.#epoch++
    this.tokens.close()
    this.#enter(state)
  }

  #resetBackoff(): void {
    this.#restartWaits = undefined
    this.#attempt = 0
    this.#refusedTokens = 0
  }

  /** @param inBackground The state stays `denied` unless the login succeeds. */
  async #connect(inBackground = false): Promise<void> {
    const cause = this.#settings.owner?.obstacle()
    if (cause) return this.stop({ status: 'idle', cause })
    this.#timer?.cancel()
    const epoch = ++this.#epoch
    this.#isInBackground = inBackground
    if (!inBackground) this.#enter({ status: 'connecting' })
    // Lets the subscriptions that directly follow `connect` join the first token request.
    if (this.access.policy) await Promise.resolve()
    if (epoch !== this.#epoch) return
    const environment = this.#environment
    let token: string | undefined
    let openSocket: OpenSocket | undefined
    try {
      const { debug, share, tabsWorker, transports } = this.#settings
      token = await this.tokens.current()
      if (epoch === this.#epoch) this.#loggedIn(token)
      const mayFallBack = transports?.includes('sse')
      if (share === 'tabs')
        openSocket = await environment.shareTabs?.(this.#url, token, tabsWorker, mayFallBack)
      if (mayFallBack) openSocket ??= await environment.fallBack?.(this.#url, environment)
      openSocket ??= environment.openSocket
      if (debug) openSocket = (await this.#trace)?.(openSocket) ?? openSocket
    } catch (error) {
      if (epoch === this.#epoch) this.#withoutToken(error)
      return
    } finally {
      // A request may have waited for this one.
      this.access.advance()
    }
    if (epoch === this.#epoch) this.#open(token, openSocket)
  }

  get #isWaiting(): boolean {
    return this.#state.status === 'waiting' || this.#state.status === 'offline'
  }

  get #isDenied(): boolean {
    return this.#state.status === 'denied'
  }

  #withoutToken(error: unknown): void {
    this.#isInBackground = false
    const text = error instanceof Error ? error.message : String(error)
    if (error instanceof SessionEndedError) {
      this.#retryInBackground()
      if (this.#isDenied) return
    }
    if (error instanceof SignedOutError) {
      this.#deny(ownCause(error instanceof OtherUserError ? 'other-user' : 'signed-out', text))
      return
    }
    if (!this.#isDenied) this.#events.failed(error)
    this.#wait(ownCause('token-failed', text), this.tokens.pacing.waitMs || undefined)
  }

  #open(token: string | undefined, openSocket: OpenSocket): void {
    const inBand =
      token !== undefined && (this.#settings.tokenInBand === true || !fitsSubprotocol(token))
    const protocols = offerSubprotocols(inBand ? undefined : token)
    try {
      this.#environment.checkAddress?.(this.#url)
      this.#link = new Link(this.#environment.clock, openSocket, this.#url, protocols, {
        opening: (link) => {
          const { owner, share, reconnect } = this.#settings
          // The worker of shared tabs must see each subscription.
          if (share) return false
          // It would give up before the plain upgrade.
          if ((reconnect?.maxAttempts ?? Infinity) < PLAIN_UPGRADE_EVERY - 1) return false
          if (this.#failedUpgrades === 0 && token && !inBand && owner?.expects?.(token) !== false)
            this.#offer(link)
          return (
            this.access.policy !== undefined &&
            (this.#failedUpgrades + 1) % PLAIN_UPGRADE_EVERY !== 0
          )
        },
        opened: () => this.#opened(inBand),
        pushed: (kind, items) => this.#listener.pushed(kind, items),
        closed: (code, reason) => {
          this.#failedUpgrades = this.online ? 0 : this.#failedUpgrades + 1
          this.#closed(code, reason)
        },
        failed: (error) => {
          this.#link?.drop(4400, 'protocol-error')
          if (!this.#isDenied) this.#events.failed(error)
          this.abandon(ownCause('protocol-error', error, 4400))
        },
      })
    } catch (error) {
      this.#deny(ownCause('bad-address', error))
      return
    }
    this.#arm(this.#settings.handshakeTimeoutMs, () => {
      this.abandon(ownCause('timeout', 'login timed out'))
    })
  }

  /** Puts commands into the upgrade. A recheck that found a subscription before its `PING` would close the connection. */
  #offer(link: Link): void {
    if (this.access.policy) {
      link.request(['PING', RECHECK_PING], () => undefined)
      link.request(['PING', RETRY_PING], (reply) => (link.isProbed ||= !(reply instanceof Error)))
    }
    this.#listener.opening(link)
  }

  #opened(inBand: boolean): void {
    const { login } = this.#settings
    if (!this.#isDenied) this.#enter({ status: 'authenticating' })
    if (login) void this.#logIn(login.user, login.password)
    else if (inBand) void this.#logIn('jwt', this.#token ?? '')
  }

  async #logIn(user: string, secret: string): Promise<void> {
    const link = this.#link
    try {
      await link?.call(['AUTH', user, secret])
      // An owner checks the user first, which only the notice names.
      if (link === this.#link && !this.#settings.owner) this.accepted()
    } catch (error) {
      // A token that is refused brings a close with the reason, and a connection that is lost its own.
      if (link === this.#link && this.#settings.login && error instanceof ReplyError) {
        this.#refused(error)
      }
    }
  }

  /** User and password were rejected. Unless the error is temporary, they would be again. */
  #refused(error: ReplyError): void {
    const { message, prefix } = error
    this.#link?.drop(1000, '')
    this.#lost()
    if (isTemporary(error)) return this.#wait({ ...ownCause('unavailable', message), prefix })
    const name = prefix === 'WRONGPASS' ? 'wrong-password' : 'login-refused'
    this.#deny({ ...ownCause(name, message), prefix })
  }

  #closed(code: number, reason: string): void {
    const parsed = parseCloseReason(reason)
    const close = classifyClose(code, parsed?.name)
    const { status } = this.#state
    const wasOnline = status === 'online'
    const text = parsed?.text ?? (reason || (status === 'connecting' ? NO_CONNECTION : ''))
    const cause: Cause = { code, name: close.name, text }
    const token = this.#token
    // A token that a recheck has overtaken says nothing against the next one.
    const isRecheck = close.name === 'revoked' && this.isRechecked
    this.#lost(cause)

    let mayRetry = close.action === 'reconnect'
    if (close.action === 'new-token') {
      if (!wasOnline && !isRecheck) this.#refusedTokens++
      const why: TokenReason =
        close.name === 'revoked' ? 'revoked' : wasOnline ? 'expired' : 'refused'
      mayRetry = this.tokens.refuse(token, why) && this.#refusedTokens < MAX_REFUSED_TOKENS
    }
    // The rest of its permissions is intact: it returns as fast as for the first time.
    if (close.name === 'permissions-changed' || (isRecheck && wasOnline)) this.#attempt = 0
    if (wasOnline && close.name === 'draining' && (parsed?.retryMs ?? Infinity) < SMALL_HINT_MS)
      this.#restartWaits = this.#waitedMs = 0
    // An operator can end any rejection of a token, by correcting a secret or lifting a ban.
    const mayRecover =
      this.tokens.canRefresh && (close.action === 'new-token' || close.name === 'forbidden')
    if (mayRetry || this.#isDenied) return this.#wait(cause, parsed?.retryMs)
    if (mayRecover && !this.isStopped) this.#retryInBackground(parsed?.retryMs)
    this.#deny(cause)
  }

  /** Schedules the next attempt of a denied client, with a new token, after the hint and half to all of the longest backoff. */
  #retryInBackground(hintMs = 0): void {
    const { maxMs = MAX_BACKOFF_MS, maxAttempts = Infinity } = this.#settings.reconnect ?? {}
    this.tokens.refuse(this.#token, 'refused')
    if (this.#attempt++ >= maxAttempts) return
    const waitMs = hintMs + (maxMs * (1 + this.#environment.random())) / 2
    this.#arm(Math.min(waitMs, MAX_WAIT_MS), () => void this.#connect(true))
    // A program that has nothing left to do but wait for this must exit.
    this.#timer?.unref?.()
  }

  /** Ends the epoch: its link, timers and promises have no further effect. */
  #lost(cause?: Cause): void {
    const link = this.online
    this.#epoch++
    this.#timer?.cancel()
    this.#link = undefined
    this.isRechecked = this.#isInBackground = false
    this.tokens.pacing.disconnected()
    if (link) this.#listener.offline(cause)
    this.access.advance()
  }

  /**
   * Waits at least as long as the server asks for, plus a random time: up to the ceiling of the backoff, and at least up to the
   * hint, so that clients with the same hint do not return together. Without a network the wait is the longest one.
   *
   * Doubling alone would outlast a short outage several times, so the ceiling also grows by only a quarter of the time waited.
   */
  #wait(cause: Cause, hintMs?: number): void {
    if (this.#isDenied) return this.#retryInBackground(hintMs)
    if (cause.code === UNAVAILABLE || this.#state.status !== 'online') this.access.outage()
    const {
      baseMs = 500,
      maxMs = MAX_BACKOFF_MS,
      maxAttempts = Infinity,
      delayMs,
    } = this.#settings.reconnect ?? {}
    const { clock } = this.#environment
    const isOffline = this.#environment.isOffline()
    const hint = Math.min(hintMs ?? Math.max(this.#notBeforeMs - clock.wallMs(), 0), MAX_WAIT_MS)
    if (this.#attempt === 0) this.#waitedMs = 0
    const firstMs = Math.max(baseMs, hint)
    const ceilingMs = Math.min(Math.max(maxMs, hint), 2 * firstMs + this.#waitedMs / 4)
    const ownMs = Number(
      this.#events.guard(() => delayMs?.call(this.#settings.reconnect, this.#attempt + 1, cause)),
    )
    // The application may have stopped or restarted the client from a callback.
    if (this.isStopped) return
    this.#epoch++
    if (this.#attempt >= maxAttempts) return this.stop({ status: 'idle', cause })
    const jitterMs = ownMs >= 0 ? Math.min(ownMs, MAX_WAIT_MS) : this.#jitter(firstMs, ceilingMs)
    const retryInMs = hint + (isOffline ? maxMs : jitterMs)
    if (!isOffline) {
      this.#attempt++
      this.#waitedMs += retryInMs
    }
    this.#notBeforeMs = clock.wallMs() + hint
    this.#arm(retryInMs, () => void this.#connect())
    this.#enter({ status: isOffline ? 'offline' : 'waiting', retryInMs, cause })
  }

  /** In a restart, the first wait spreads the clients. Later ones are even, not shorter: browsers delay WebSockets after many failures. */
  #jitter(baseMs: number, maxMs: number): number {
    const random = (): number => this.#environment.random()
    if (this.#restartWaits === undefined)
      return fullJitter(this.#attempt, { baseMs, maxMs }, random)
    return this.#restartWaits++ === 0
      ? fullJitter(0, { baseMs, maxMs }, random)
      : narrowJitter(maxMs, random)
  }

  #deny(cause: Cause): void {
    if (this.#state.status !== 'idle') this.#enter({ status: 'denied', cause })
  }

  /** One timer is enough: login deadline, stability check and wait exclude each other. */
  #arm(delayMs: number, callback: () => void): void {
    this.#timer?.cancel()
    this.#timer = this.#environment.clock.after(delayMs, callback)
  }

  #enter(state: ConnectionState): void {
    const before = this.#state
    if (before.status === 'closed') return
    this.#state = state
    this.#listener.state(state, before)
  }
}

/** A cause found by the client itself. */
export function ownCause(name: string, text: unknown, code?: number): Cause {
  return { code, name, text: String(text) }
}
