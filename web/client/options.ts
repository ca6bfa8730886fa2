import { boundTo } from '../../shared/base/options.ts'
import type { AnyCodec, CodecName } from './codec.ts'
import { FollowChannels } from './connection/follow-channels.ts'
import { isJwt, routeProvider } from './connection/token-route.ts'
import type { TokenCredentials, TokenHeaders, TokenProvider } from './connection/token-provider.ts'
import type { Mode } from './mode.ts'
import { checkNumbers, numberError } from './number-options.ts'
import { OWNER } from './owner.ts'
import type { Owner, OwnerOptions } from './owner.ts'
import type { Cause } from './types.ts'

/** Waits before a reconnect. Milliseconds. */
export interface ReconnectOptions {
  /** Maximum wait before the first attempt; later ones grow with the length of the outage. Default 500. */
  readonly baseMs?: number
  /** Upper limit of the waits, unless the server asks for more. A denied client waits half to all of it. Default 20,000. */
  readonly maxMs?: number
  /** Time online after which a connection counts as good and the waits start over. Default 10,000. */
  readonly resetAfterMs?: number
  /**
   * Replaces the built-in backoff. A wait that the server asks for is added to it.
   *
   * @param attempt 1 before the first reconnect.
   * @returns The wait; undefined keeps the built-in one.
   */
  readonly delayMs?: (attempt: number, cause: Cause) => number | undefined
  /** Reconnects in a row after which the client gives up and becomes `idle`; 0 never reconnects. Default: no limit. */
  readonly maxAttempts?: number
}

/** The part of a WebSocket that the client uses. Browsers, Node.js and the package `ws` have it. */
export interface WebSocketLike {
  binaryType: string
  send(bytes: Uint8Array<ArrayBuffer>): void
  close(code?: number, reason?: string): void
  addEventListener(name: 'open' | 'error', listener: () => void): void
  addEventListener(name: 'message', listener: (event: { data: unknown }) => void): void
  addEventListener(name: 'close', listener: (event: { code: number; reason: string }) => void): void
}

/** Constructor of WebSockets. */
export type WebSocketConstructor = new (url: string, protocols: string[]) => WebSocketLike

/** An ACL user and its password. */
export interface Login {
  readonly user: string
  readonly password: string
}

/** Options of a client that logs in with a token, or by a cookie. */
export interface TokenOptions {
  /**
   * The token to log in with, or a function that fetches one. With a plain string the client stops when that token has
   * ended. Undefined: a cookie logs in, where the server is set up for it.
   */
  readonly token?: string | TokenProvider
  /**
   * Sends the token by `AUTH` on the open connection instead of in the request's subprotocol list. Default: for tokens over
   * 4 KB, and those that a subprotocol cannot hold. It never goes into the URL.
   */
  readonly tokenInBand?: boolean
  /**
   * `tabs`: all tabs with the same address and the same subject of the token share one connection, through a SharedWorker.
   * Where that is not possible each has its own. Default: each has its own.
   */
  readonly share?: 'tabs'
  /**
   * Address of `tabs-worker.js`, of the page's origin: for bundlers that do not emit the worker by themselves. Default: beside the
   * library.
   */
  readonly tabsWorker?: string | URL
  readonly login?: undefined
}

/** Options of a client that logs in by password. */
export interface LoginOptions {
  /**
   * Sent by `AUTH` on each connection. The server must allow it: its administrators' listener does, the public one with
   * `ws-password-auth yes`.
   */
  readonly login: Login
  readonly token?: undefined
  readonly tokenInBand?: undefined
  readonly share?: undefined
  readonly tabsWorker?: undefined
}

/** Options that every client takes. */
export interface CommonOptions {
  /**
   * Gives `token` the behavior of `authorize`: the codec is JSON and `resume` is on by default, the URL may be a base such as
   * `/respcast`, and a denied subscription stays for a later token. A `token` function is called once for a denial. Default false.
   */
  readonly appDefaults?: boolean | undefined
  /** Conversion between payloads and the `data` of messages. Default `bytes`. */
  readonly codec?: CodecName | AnyCodec
  /** Every `subscribe` continues from its position after a reconnect, if the channel has a history rule. Default false. */
  readonly resume?: boolean
  /** Every `publish` is queued while offline and resent after a failure, and is delivered once. Default false. */
  readonly retry?: boolean
  /** Stays `idle` until the first subscription or `client.connect()`. Safe to create while a server renders. */
  readonly lazy?: boolean
  /** Logs states, commands and replies, without credentials or payloads: to the console, or to a function. Loads `debug.js`. */
  readonly debug?: boolean | ((line: string) => void)
  /** Closes the client when it is aborted. */
  readonly signal?: AbortSignal
  /** Default: the global one. */
  readonly WebSocket?: WebSocketConstructor
  readonly reconnect?: ReconnectOptions
  /**
   * `['websocket', 'sse']`: server-sent events, and requests to publish, after two WebSockets in a row have failed.
   * Default: WebSockets only.
   */
  readonly transports?: readonly ('websocket' | 'sse')[]
  /** Time without received data after which the connection is probed. Milliseconds; default 10,000. */
  readonly heartbeatMs?: number
  /** Time limit for connecting and logging in. Milliseconds; default 10,000. */
  readonly handshakeTimeoutMs?: number
  /** Time limit for the answer to a probe. Milliseconds; default 3,000. */
  readonly probeTimeoutMs?: number
  /** Time limit for the reply to a command. Milliseconds; default 30,000; `Infinity`: none. */
  readonly replyTimeoutMs?: number
}

/**
 * Options of `connect`: a token or a login, not both. `connect` checks that at run time, because applications extend this
 * interface and a union cannot be extended.
 */
export interface ConnectOptions extends CommonOptions {
  /** See {@link TokenOptions.token}. */
  readonly token?: string | TokenProvider | undefined
  /**
   * Instead of `token`: the route of `tokenRoute`, or a function that posts `{ channels }` to it. The client asks it for the channels
   * that the page wants. It implies {@link CommonOptions.appDefaults}.
   */
  readonly authorize?: string | TokenProvider | undefined
  /** Headers for the token route, such as a CSRF token. */
  readonly tokenHeaders?: TokenHeaders | undefined
  /** The `credentials` of `fetch` for the token route. Use `omit` if its CORS policy allows none. Default `include`. */
  readonly tokenCredentials?: TokenCredentials | undefined
  /** See {@link TokenOptions.tokenInBand}. */
  readonly tokenInBand?: boolean | undefined
  /** See {@link TokenOptions.share}. */
  readonly share?: 'tabs' | undefined
  /** See {@link TokenOptions.tabsWorker}. */
  readonly tabsWorker?: string | URL | undefined
  /** See {@link LoginOptions.login}. */
  readonly login?: Login | undefined
}

/** The time limits of a client without options. */
export const DEFAULT_TIMES = {
  heartbeatMs: 10_000,
  handshakeTimeoutMs: 10_000,
  probeTimeoutMs: 3000,
  replyTimeoutMs: 30_000,
}

/** {@link ConnectOptions} with the mode resolved, and every time limit filled in. */
export type Settings = Omit<
  ConnectOptions,
  'appDefaults' | 'authorize' | 'tokenHeaders' | 'tokenCredentials'
> & {
  readonly mode: Mode
  readonly owner?: Owner | undefined
  /** @internal Set if a denial may cause a token request. The client does not import it, which keeps it out of the console's bundle. */
  readonly Policy?: typeof FollowChannels | undefined
} & Readonly<typeof DEFAULT_TIMES>

/**
 * Fills in the defaults.
 *
 * @throws {TypeError} For a login that is incomplete, or combined with options of tokens; for a time that is none.
 */
export function settingsOf(options: ConnectOptions & OwnerOptions): Settings {
  if (options.login) checkLogin(options.login, options)
  checkNumbers(options.reconnect, 'baseMs', 'maxMs', 'resetAfterMs', 'maxAttempts')
  const authorize = authorizerOf(options)
  const token = authorize ?? boundTo(options, options.token)
  const isApp = hasAppDefaults(options)
  // Each is read by name, because a spread skips inherited options, such as the getters of a class.
  return {
    token,
    mode: authorize ? 'authorize' : isApp ? 'appDefaults' : 'token',
    debug: boundTo(options, options.debug),
    tokenInBand: options.tokenInBand,
    share: options.share,
    tabsWorker: options.tabsWorker,
    login: options.login,
    codec: options.codec ?? (isApp ? 'json' : undefined),
    resume: options.resume ?? isApp,
    retry: options.retry,
    Policy: isApp && typeof token === 'function' ? FollowChannels : undefined,
    lazy: options.lazy,
    owner: options[OWNER],
    signal: options.signal,
    WebSocket: options.WebSocket,
    reconnect: options.reconnect,
    transports: options.transports,
    heartbeatMs: timeOf(options, 'heartbeatMs'),
    handshakeTimeoutMs: timeOf(options, 'handshakeTimeoutMs'),
    probeTimeoutMs: timeOf(options, 'probeTimeoutMs'),
    replyTimeoutMs: timeOf(options, 'replyTimeoutMs'),
  } satisfies Record<keyof Settings, unknown> as Settings
}

/** Reports whether `appDefaults` is set or implied. */
export function hasAppDefaults(
  options: Pick<ConnectOptions, 'appDefaults' | 'authorize'>,
): boolean {
  return options.authorize !== undefined || Boolean(options.appDefaults)
}

/** @throws {TypeError} */
export function checkAuthorize(
  options: Pick<ConnectOptions, 'authorize' | 'token' | 'login'>,
): void {
  const { authorize, token, login } = options
  // Ignoring it would leave a denied channel without a new token, and show no cause.
  if ('askWhenDenied' in options && options.askWhenDenied !== undefined)
    throw new TypeError('askWhenDenied is not an option: use authorize instead of token')
  if (authorize === undefined) return
  if (token !== undefined || login)
    throw new TypeError('authorize takes the place of token and login')
  if (
    typeof authorize === 'string' ? !authorize || isJwt(authorize) : typeof authorize !== 'function'
  )
    throw new TypeError('authorize must be a route such as /api/token, or a function')
}

function authorizerOf(options: ConnectOptions): TokenProvider | undefined {
  checkAuthorize(options)
  const authorize = boundTo(options, options.authorize)
  return typeof authorize === 'string' ? routeProvider(authorize, options) : authorize
}

/** Reads a time: callers may be plain JavaScript. */
function timeOf(options: ConnectOptions, name: keyof typeof DEFAULT_TIMES): number {
  const ms: unknown = options[name] ?? DEFAULT_TIMES[name]
  if (typeof ms === 'number') {
    // A negative heartbeat works like 0.
    if (name === 'heartbeatMs' && ms < 0) return 0
    if (name === 'replyTimeoutMs' ? ms > 0 : ms >= 0) return ms
  }
  throw numberError(name, 'a positive number of milliseconds', ms)
}

/** Callers may be plain JavaScript. */
function checkLogin(login: Partial<Login>, options: ConnectOptions): void {
  const { token, tokenInBand, share } = options
  if (token !== undefined || tokenInBand !== undefined || share !== undefined)
    throw new TypeError('login cannot be combined with token, tokenInBand or share')
  if (typeof login.user !== 'string' || typeof login.password !== 'string')
    throw new TypeError('login needs a user and a password')
}
