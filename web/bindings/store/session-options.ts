import { isJwt } from '../../client/connection/token-route.ts'
import type { TokenProvider } from '../../client/connection/token-provider.ts'
import { checkAuthorize, type ConnectOptions } from '../../client/options.ts'

/** The subject of a user's tokens. Null: signed out. Undefined: not known yet. */
export type UserId = string | number | bigint | null | undefined

interface ServerOptions extends Omit<ConnectOptions, 'token' | 'login' | 'signal'> {
  /** The server's HTTP base URL, as in `RESPCAST_URL`, or a WebSocket URL, which may be relative. With `authorize` or `appDefaults`, a relative one is a base. */
  readonly url: string | undefined
  /** The route that returns a token for a POST, or a function as in `connect`. Undefined: a cookie logs in. */
  readonly token?: string | TokenProvider | undefined
  /** Also connects without a user, with whatever token the route gives a visitor. */
  readonly anonymous?: boolean | undefined
}

/** Options of a provider that owns its client: those of `connect`, and the signed-in user. */
export type SessionOptions<User = UserId> = ServerOptions &
  ({ readonly user: User } | { readonly user?: User; readonly anonymous: true })

/** Rejects the mistakes that would otherwise show only at a change of user, or when a token expires. @throws {TypeError} */
export function checkOptions(options: SessionOptions): void {
  const { user, token, anonymous } = options
  checkAuthorize(options)
  if (!('user' in options) && !anonymous)
    throw new TypeError(
      "Respcast needs user: the signed-in user's id, or null. For pages without a login, set anonymous",
    )
  if (user && !['string', 'number', 'bigint'].includes(typeof user))
    throw new TypeError("user must be the user's id (the token's subject), such as user.id")
  if (
    typeof token === 'string'
      ? !token || isJwt(token)
      : token !== undefined && typeof token !== 'function'
  )
    throw new TypeError(
      'token must be a route such as /api/token, or a function. A token itself could not be renewed',
    )
}

/** Undefined without a user. */
export function userIn({ user }: SessionOptions): string | undefined {
  return user || user === 0 || user === 0n ? String(user) : undefined
}

/** The options whose change needs another client. Objects and functions may be new at each rendering, so they do not count. */
export function configurationOf({
  user: _user,
  token,
  authorize,
  ...options
}: SessionOptions): string {
  const plain = Object.entries(options).filter(([, value]) =>
    ['string', 'number', 'boolean'].includes(typeof value),
  )
  return JSON.stringify([
    token === undefined,
    authorize === undefined,
    plain.map((entry) => JSON.stringify(entry)).sort(),
  ])
}
