import { subjectOf } from '../../../shared/protocol/subject.ts'
import { claimsOf } from '../../../shared/token/decode.ts'
import { pathAdvice, proxyAdvice, socketUrl } from '../../client/connection/socket-url.ts'
import { isGuestToken } from '../../client/connection/token-answer.ts'
import { authorizeAt, fetchToken, TokenRouteError } from '../../client/connection/token-route.ts'
import { subjectOf as subjectOfToken } from '../../client/connection/token-source.ts'
import type { Emitter } from '../../client/emitter.ts'
import { connect, SignedOutError } from '../../client/index.ts'
import type { Cause, ConnectOptions, RespcastClient, TokenProvider } from '../../client/index.ts'
import { hasAppDefaults } from '../../client/options.ts'
import { OWNER } from '../../client/owner.ts'
import type { OwnerOptions } from '../../client/owner.ts'
import type { ConnectionState } from '../../client/types.ts'
import { LATER_USERS } from './later-users.ts'
import { checkOptions, configurationOf, userIn } from './session-options.ts'
import type { SessionOptions } from './session-options.ts'

/** Components that mount because the client has stopped must not restart it in a loop. */
export const RECHECK_MS = 1000

/** The user may have signed in again in another tab. */
const RETURN_EVENTS = ['focus', 'visibilitychange']

const NO_URL = 'Respcast needs url: the address of the server, as in RESPCAST_URL'

const NO_LOGIN =
  'Respcast got no login: the provider has neither authorize nor token, and no cookie was accepted'

const EXPIRED_ON_ARRIVAL =
  'Respcast got a new token that had already expired: check the clock of the host that mints it, and that it is not cached'

/**
 * The client of one user, for the providers of React, Vue and Svelte. A session without a user takes the first that signs in.
 *
 * Creating one has no effect, so a server or a discarded rendering leaves nothing behind.
 */
export class Session {
  readonly client: RespcastClient<Record<string, unknown>>
  #options: SessionOptions
  /** The last user that was known. */
  #user: string | undefined
  /** Whether the user was known when the options were last applied. */
  #hadUser: boolean
  #isActive = false
  /** The cause with which this session last stopped the client. A stop by the application is left alone. */
  #cause: Cause | undefined
  /** Set only during the disconnect that it explains, so that `client.retry()` asks again. */
  #rejection: Cause | undefined
  #rejectedMs: number | undefined
  #tokenSubject: string | undefined
  /** The last token had expired when it arrived, by this device's clock. */
  #wasExpired = false
  /** The last token was not a guest's, and the page has not learned of a sign-out since. */
  #wasSignedIn = false
  #printed: string | undefined

  /** @param previous The session that it replaces. @throws {TypeError} For invalid options. */
  constructor(options: SessionOptions, previous?: Session) {
    checkOptions(options)
    this.#options = options
    this.#user = userIn(options)
    this.#hadUser = this.#user !== undefined
    const hasToken = (options.token ?? options.authorize) !== undefined
    const provider: TokenProvider = (request) => this.#token(request)
    const settings: ConnectOptions & OwnerOptions = {
      ...options,
      lazy: true,
      token: options.token === undefined ? undefined : provider,
      authorize: options.authorize === undefined ? undefined : provider,
      // Only a token tells the worker whose connection a tab may join.
      share: hasToken ? options.share : undefined,
      [OWNER]: {
        obstacle: () => (this.#cause = this.#rejection ?? this.#obstacle()),
        used: this.#recheck,
        expects: (token) => [undefined, claimsOf(token)?.['sub']].includes(userIn(this.#options)),
        admits: (user) => this.#admits(user),
        handles: (error) => this.#handles(error),
      },
    }
    const url = socketUrl(options.url ?? '', hasAppDefaults(options))
    this.client = connect<Record<string, unknown>>(url, settings)
    if (previous && (previous.#user !== this.#user || LATER_USERS.has(previous.client)))
      LATER_USERS.add(this.client)
    this.#adviseOnFailure(url)
    this.#adviseOnExpiry()
  }

  /** The user whose state the components hold, also while the provider's `user` is undefined. */
  get user(): string | undefined {
    return this.#user
  }

  /** Reports whether it can continue with these options. If not, close it and create another. @throws {TypeError} */
  fits(options: SessionOptions): boolean {
    checkOptions(options)
    const user = this.#user
    const isVacant = user === undefined && !options.anonymous
    return (
      (isVacant || options.user === undefined || user === userIn(options)) &&
      configurationOf(options) === configurationOf(this.#options)
    )
  }

  /** Takes options that fit. This and {@link activate} notify no listener; {@link resume} applies them. */
  update(options: SessionOptions): void {
    this.#options = options
    this.#user ??= userIn(options)
  }

  /** Allows the client to connect. */
  activate(): void {
    this.#isActive = true
  }

  /** Connects if the client was needed while it could not. */
  resume(): void {
    this.activate()
    this.#listen('addEventListener')
    this.#followUser()
    const { state } = this.client
    if (!this.#options.url) this.#print('error', NO_URL)
    if (state.status !== 'idle') return
    const isCleared =
      this.#isHeld && this.#rejectedMs === undefined && this.#obstacle()?.name !== state.cause.name
    if (isCleared || (state.cause.name === 'lazy' && this.#options.lazy === false))
      this.client.retry()
  }

  /** Disconnects, unless {@link resume} follows at once, as in StrictMode. */
  pause(): void {
    this.#isActive = false
    this.#listen('removeEventListener')
    queueMicrotask(() => {
      if (this.#isActive) return
      this.#rejectedMs = undefined
      if (this.client.state.status !== 'idle') this.client.disconnect()
    })
  }

  close(): void {
    this.#listen('removeEventListener')
    this.client.close()
  }

  /** An undefined `user` may be a refetch or a sign-out. The components keep their state, but the user's token is not used meanwhile. */
  #followUser(): void {
    const hasUser = userIn(this.#options) !== undefined
    const { anonymous } = this.#options
    if (hasUser === this.#hadUser) return
    this.#hadUser = hasUser
    this.#wasSignedIn = false
    // A user who returns may have signed in again.
    this.#rejectedMs = undefined
    if ((hasUser && !anonymous) || this.client.state.status === 'idle') return
    this.client.disconnect()
    if (anonymous) this.client.retry()
  }

  /** Browsers hide the status of a failed upgrade, so a wrong path or a missing login looks like an outage. */
  #adviseOnFailure(url: string): void {
    const { token, authorize } = this.#options
    const ofLogin = (token ?? authorize) === undefined ? NO_LOGIN : undefined
    let ofPath =
      pathAdvice(url) ?? (!ofLogin && hasAppDefaults(this.#options) ? proxyAdvice(url) : undefined)
    const stop = this.client.on('state', (state) => {
      const { code, name } = 'cause' in state ? state.cause : causeOf('')
      if (ofPath && (code === 1006 || name === 'timeout')) this.#print('error', ofPath)
      if (code === 1006 || name === 'timeout' || state.status === 'authenticating')
        ofPath = undefined
      if (ofLogin && name === 'auth-timeout') this.#print('error', ofLogin)
      if (state.status === 'online') stop()
    })
  }

  /** This device's clock may be wrong too, so it counts only if the server rejects the token. */
  #adviseOnExpiry(): void {
    const advise = (state: ConnectionState): void => {
      if (state.status === 'denied' && state.cause.name === 'unauthorized' && this.#wasExpired)
        this.#print('warn', EXPIRED_ON_ARRIVAL)
    }
    ;(this.client as Pick<Emitter, 'on'>).on('state', advise, true)
  }

  get #isHeld(): boolean {
    const { state } = this.client
    return state.status === 'idle' && state.cause === this.#cause
  }

  #obstacle(): Cause | undefined {
    const { url, user, anonymous } = this.#options
    if (!this.#isActive) return causeOf('unmounted')
    if (!url) return causeOf('bad-address', NO_URL)
    if (anonymous || userIn(this.#options) !== undefined) return undefined
    return causeOf(user === undefined ? 'user-unknown' : 'signed-out')
  }

  /** The same user may have signed in again, which changes no option. */
  readonly #recheck = (): void => {
    if (this.#isHeld && performance.now() - (this.#rejectedMs ?? Infinity) >= RECHECK_MS)
      this.client.retry()
  }

  async #token(request: Parameters<TokenProvider>[0]): Promise<string> {
    const { signal } = request
    const token = await this.#fetch(request).catch((error: unknown) => {
      if (signal.aborted) throw error
      if (error instanceof SignedOutError) this.#reject('signed-out', String(error))
      if (error instanceof TokenRouteError && error.isFinal)
        this.#reject(error.outcome, error.message)
      throw error
    })
    if (signal.aborted || !token) return token
    this.#wasExpired = Number(claimsOf(token)?.['exp']) * 1000 < Date.now()
    if (!isGuestToken(token)) this.#wasSignedIn = true
    else if (this.#wasSignedIn || this.#hadUser) {
      this.#reject('signed-out', 'The session has ended: the token route answered for a guest')
      return token
    }
    const before = this.#tokenSubject
    this.#tokenSubject = subjectOfToken(token)
    // Commands can follow an AUTH before its reply names the user. A new connection sends nothing as an unexpected user.
    if (this.client.state.status === 'online' && before !== this.#tokenSubject) {
      this.client.disconnect()
      this.client.retry()
    }
    return token
  }

  async #fetch(request: Parameters<TokenProvider>[0]): Promise<string> {
    const { authorize, token = authorize ?? '' } = this.#options
    if (typeof token === 'function') return token(request)
    if (hasAppDefaults(this.#options)) return authorizeAt(token, request, this.#options)
    return fetchToken(token, request.signal, undefined, this.#options)
  }

  #admits(accepted: string): boolean {
    const user = userIn(this.#options)
    const subject = subjectOf(accepted)?.sub ?? accepted
    // A subject may itself look like a user name, so the full name is no match.
    if (user === undefined || user === subject) {
      this.#printed = undefined
      return true
    }
    this.#reject(
      'other-user',
      `User mismatch: the page has user "${user}", but the token's subject is "${subject}"`,
    )
    return false
  }

  #reject(name: string, text: string): void {
    this.#print('warn', text)
    this.#rejectedMs = performance.now()
    this.#rejection = causeOf(name, text)
    this.client.disconnect()
    this.#rejection = undefined
  }

  #handles(error: unknown): boolean {
    if (!(error instanceof TokenRouteError)) return false
    this.#print(error.outcome === 'setup' ? 'error' : 'warn', error.message)
    return true
  }

  /** Prints a text once, however often the client retries. */
  #print(level: 'warn' | 'error', text: string): void {
    if (text !== this.#printed) console[level](text)
    this.#printed = text
  }

  #listen(method: 'addEventListener' | 'removeEventListener'): void {
    for (const name of RETURN_EVENTS)
      (globalThis as Partial<EventTarget>)[method]?.(name, this.#recheck)
  }
}

function causeOf(name: string, text = ''): Cause {
  return { code: undefined, name, text }
}
