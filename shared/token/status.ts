// The parts of the token route's protocol that the route and the client share.

/** The most names in a request. A client sends the first of them. */
export const MAX_REQUESTED_NAMES = 1_000

/** The JSON that a page posts. A route gets more than `channels` only after its {@link TokenStatus} has asked for it. */
export interface TokenRequestBody {
  /** All channels and shard channels that the client wants now, without patterns. The new token replaces the old one's grants. */
  readonly channels: readonly string[]
  /** The current token, from which the route copies the grants that it does not decide. */
  readonly token?: string
  /** The names to decide, or true for all. Default: those that `token` lacks. */
  readonly check?: readonly string[] | true
  /** The secret of a guest. */
  readonly guest?: string
}

/** The bits of {@link TokenStatus.rights}. */
export const RIGHTS = { subscribe: 1, publish: 2 } as const

/** With `true`, a token that closely follows a recheck, sign-out or removal is provisional. */
export const SETTLE_CLAIM = 'respcast_settle'

/** The claim with the {@link TokenStatus}. It travels in the token, so that a `token` function needs no code for it. */
export const STATUS_CLAIM = 'respcast_status'

/** Tells the client about the requested channels, such as which the token lacks although they were not denied. The server reads only `guest`. */
export interface TokenStatus {
  /** The names whose check failed, separated by spaces. */
  readonly retry?: string
  /** Only this many of the names, from the start of the request, fit into the token. */
  readonly limit?: number
  /** The granted templates without history, such as `job:*`, separated by spaces. It saves the client a command for each name. */
  readonly plain?: string | undefined
  /** The templates that carry bytes, in the same form. The client does not decode their messages. */
  readonly bytes?: string | undefined
  /** Names the route, if it can extend this token. */
  readonly extend?: string
  /** A digit for each requested name: the sum of the {@link RIGHTS} that the token may have. It tells a route's denial from a server's. */
  readonly rights?: string
  /** In a guest's token: the secret that keeps its id. */
  readonly guest?: string | undefined
}

/** The status among a token's claims. Its fields are not validated. */
export function statusOf(claims: Readonly<Record<string, unknown>> | undefined): TokenStatus {
  return Object(claims?.[STATUS_CLAIM]) as TokenStatus
}

/** Reports whether claims are those of a guest: a visitor without a session, who can have any number of ids. */
export function isGuestToken(claims: Readonly<Record<string, unknown>> | undefined): boolean {
  const { guest } = statusOf(claims)
  return typeof guest === 'string' && guest !== ''
}

/** The default of `jwt-max-token-size`: room for 256 channels, each with presence. */
export const LARGE_TOKEN_BYTES = 32_768
