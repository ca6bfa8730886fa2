/** `temporary`: the same request may succeed later. `setup`: the route needs a fix. */
type Outcome = 'signed-out' | 'forbidden' | 'temporary' | 'setup'

/** The token route gave no token. Its message never quotes the body, which may hold a credential. */
export class TokenRouteError extends Error {
  override readonly name = 'TokenRouteError'
  readonly outcome: Outcome

  constructor(route: string, outcome: Outcome, detail: string) {
    super(`The token route (POST ${route}) ${detail}`)
    this.outcome = outcome
  }
}

export function isJwt(text: string): boolean {
  return /^e[\w-]{9,}\.[\w-]+\.[\w-]*$/.test(text)
}

/**
 * Fetches a token from a route of the application, with the user's cookies.
 *
 * @param body Sent as JSON.
 * @throws {TokenRouteError}
 */
export async function fetchToken(
  route: string,
  signal: AbortSignal,
  body?: object,
): Promise<string> {
  let response: Response
  let text: string
  try {
    response = await fetch(route, {
      method: 'POST',
      credentials: 'include',
      cache: 'no-store',
      signal,
      ...(body && { headers: { 'content-type': 'application/json' }, body: JSON.stringify(body) }),
    })
    text = (await response.text()).trim()
  } catch (error) {
    throw new TokenRouteError(route, 'temporary', `is unreachable: ${String(error)}`)
  }
  const token = response.ok ? tokenIn(text) : undefined
  if (typeof token === 'string' && isJwt(token)) return token
  throw new TokenRouteError(route, ...failureOf(response, text))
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
  if (status === 403) return ['forbidden', answered]
  if (status >= 500 || status === 408 || status === 429) return ['temporary', answered]
  if (redirected) return ['signed-out', `redirected to ${url.split('?')[0]}, which gave no token`]
  if (!ok) return ['setup', `${answered}: check its path, and that it accepts POST`]
  const found = text.startsWith('<') ? 'an HTML page' : 'no token'
  return ['setup', `returned ${found}: expected a JWT as text, or JSON { token }`]
}
