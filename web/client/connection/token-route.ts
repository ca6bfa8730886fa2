import type { ErrorCause } from '../../../shared/protocol/error-cause.ts'
import { MAX_REQUESTED_NAMES } from '../../../shared/token/status.ts'
import { SignedOutError } from '../errors.ts'
import type { RouteOptions, TokenProvider } from './token-provider.ts'

/** Django answers a missing one with 403, Laravel with 419, and Rails with 422. */
const CSRF_HINT = 'If it needs a CSRF header, set tokenHeaders'

/** A browser blocks a request with credentials if the route allows the origin `*`, and reports only a network error. */
const CORS_HINT = "If its CORS policy allows no credentials, set tokenCredentials: 'omit'"

/** Bounds `Retry-After`. */
const MAX_WAIT_MS = 300_000

/** `temporary`: the same request may succeed later. `setup`: the route needs a fix. */
type Outcome = 'signed-out' | 'forbidden' | 'temporary' | 'setup'

/** The token route gave no token. Its message never quotes the body, which may hold a credential. */
export class TokenRouteError extends Error implements ErrorCause {
  override readonly name = 'TokenRouteError'
  readonly outcome: Outcome
  readonly causeCode: string
  readonly retry: boolean
  /** The HTTP status; 0 without a response. */
  readonly status: number
  /** The wait that `Retry-After` asks for. */
  readonly retryAfterMs: number

  constructor(
    route: string,
    outcome: Outcome,
    detail: string,
    response?: { readonly status: number; readonly headers?: { get(name: string): string | null } },
  ) {
    super(`The token route (POST ${route}) ${detail}`)
    const header = (name: string): string => response?.headers?.get(name) ?? ''
    const after = header('retry-after')
    const waitMs = /^\d*$/.test(after)
      ? Number(after) * 1000
      : Date.parse(after) - Date.parse(header('date'))
    this.status = response?.status ?? 0
    this.retryAfterMs = waitMs > 0 ? Math.min(waitMs, MAX_WAIT_MS) : 0
    this.outcome = outcome
    this.retry = outcome === 'temporary'
    this.causeCode = this.isFinal ? 'NOAUTH' : this.retry ? 'UNREACHABLE' : 'CONFIG'
  }

  /** The route has rejected this user. */
  get isFinal(): boolean {
    return this.outcome === 'signed-out' || this.outcome === 'forbidden'
  }
}

export function isJwt(text: string): boolean {
  return /^e[\w-]{9,}\.[\w-]+\.[\w-]*$/.test(text)
}

/** The token function for the option `authorize`. */
export function routeProvider(
  route: string,
  { tokenHeaders, tokenCredentials }: RouteOptions,
): TokenProvider {
  return (request) =>
    authorizeAt(route, request, { tokenHeaders, tokenCredentials }).catch((error: unknown) => {
      const isFinal = error instanceof TokenRouteError && error.isFinal
      throw isFinal ? new SignedOutError(error.message) : error
    })
}

/** Sends the request of `authorize`. The route has no room for the names that are left out. @throws {TokenRouteError} */
export async function authorizeAt(
  route: string,
  { signal, channels: all, token, check, guest }: Parameters<TokenProvider>[0],
  options: RouteOptions,
): Promise<string> {
  const channels = all.slice(0, MAX_REQUESTED_NAMES)
  try {
    const checked = check === true || check?.slice(0, MAX_REQUESTED_NAMES)
    return await fetchToken(route, signal, { channels, token, check: checked, guest }, options)
  } catch (error) {
    // The application's schema or size limit may allow no more than the names.
    if (!(token && error instanceof TokenRouteError && [400, 413, 422].includes(error.status)))
      throw error
    return fetchToken(route, signal, { channels, guest }, options)
  }
}

/** Returns a function that prints a route's failure once, however often the client retries. It returns false for other errors. */
export function routeErrorPrinter(): (error: unknown) => boolean {
  let printed: string | undefined
  return (error) => {
    if (!(error instanceof TokenRouteError)) return false
    if (error.message !== printed)
      console[error.outcome === 'setup' ? 'error' : 'warn'](error.message)
    printed = error.message
    return true
  }
}

/**
 * Fetches a token from a route of the application, by default with the user's cookies.
 *
 * @param body Sent as JSON.
 * @throws {TokenRouteError}
 */
export async function fetchToken(
  route: string,
  signal: AbortSignal,
  body?: object,
  { tokenHeaders: headers, tokenCredentials }: RouteOptions = {},
): Promise<string> {
  const own = typeof headers === 'function' ? await headers() : headers
  // A spread would lose the entries of a `Headers` object.
  const entries = [...(own instanceof Headers ? own : Object.entries(own ?? {}))].filter(
    (entry): entry is [string, string] =>
      typeof entry[1] === 'string' && !(body && /^content-type$/i.test(entry[0])),
  )
  if (body) entries.push(['content-type', 'application/json'])
  const init: RequestInit = {
    method: 'POST',
    credentials: tokenCredentials ?? 'include',
    cache: 'no-store',
    signal,
    ...(entries.length > 0 && { headers: Object.fromEntries(entries) }),
    ...(body && { body: JSON.stringify(body) }),
  }
  let response: Response | undefined
  let text: string
  try {
    response = await fetch(route, init)
    text = (await response.text()).trim()
  } catch (error) {
    if (await isRedirected(route, init))
      throw new TokenRouteError(
        route,
        'setup',
        'redirected to a page that cannot be read, such as a login on another site',
      )
    const mayBeBlocked = !response && init.credentials === 'include' && isCrossOrigin(route)
    const hint = mayBeBlocked ? `. ${CORS_HINT}` : ''
    throw new TokenRouteError(route, 'temporary', `is unreachable: ${String(error)}${hint}`)
  }
  const token = response.ok ? tokenIn(text) : undefined
  if (typeof token === 'string' && isJwt(token)) return token
  throw new TokenRouteError(route, ...failureOf(response, text), response)
}

/** False outside a browser, and for an invalid URL. */
function isCrossOrigin(route: string): boolean {
  try {
    return new URL(route, location.href).origin !== location.origin
  } catch {
    return false
  }
}

/** To a page, a redirect to another origin looks like a network error. */
async function isRedirected(route: string, init: RequestInit): Promise<boolean> {
  if (!('document' in globalThis)) return false
  const probe = { ...init, redirect: 'manual', body: init.body ? '{"channels":[]}' : null } as const
  return (await fetch(route, probe).catch(() => undefined))?.type === 'opaqueredirect'
}

function tokenIn(text: string): unknown {
  try {
    const json = JSON.parse(text) as string | { readonly token?: unknown } | null
    return typeof json === 'string' ? json : json?.token
  } catch {
    return text
  }
}

function failureOf({ ok, status, redirected, url }: Response, text: string): [Outcome, string] {
  const answered = `answered ${status}`
  if (status === 401) return ['signed-out', answered]
  if (status === 403) return ['forbidden', `${answered}. ${CSRF_HINT}`]
  if (status >= 500 || status === 408 || status === 429) return ['temporary', answered]
  if (redirected) return ['signed-out', `redirected to ${url.split('?')[0]}, which gave no token`]
  if (status === 413) return ['setup', `${answered}: the page wants more channels than it accepts`]
  if (!ok) return ['setup', `${answered}: check its path, and that it accepts POST. ${CSRF_HINT}`]
  const found = text.startsWith('<') ? 'an HTML page' : 'no token'
  return ['setup', `returned ${found}: expected a JWT as text, or JSON { token }`]
}
