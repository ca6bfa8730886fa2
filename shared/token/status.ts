// The parts of the token route's protocol that the route and the client share.

/** The most names in a request. A client sends the first of them. */
export const MAX_REQUESTED_NAMES = 1_000

/** The claim with the {@link TokenStatus}. It travels in the token, so that a `token` function needs no code for it. */
export const STATUS_CLAIM = 'respcast_status'

/** Tells the client about the requested channels, such as which the token lacks although they were not denied. The server ignores it. */
export interface TokenStatus {
  /** The names whose check failed, separated by spaces. */
  readonly retry?: string
  /** Only this many of the names, from the start of the request, fit into the token. */
  readonly limit?: number
  /** The granted families without history, such as `job:*`, separated by spaces. It saves the client a command for each name. */
  readonly plain?: string
}

/** The directives for pages with 256 channels, each with presence. */
export const LARGE_PAGES = { 'jwt-max-token-size': '32kb', 'ws-max-subscriptions': '512' } as const

/** {@link LARGE_PAGES} as lines of a configuration file. */
export function largePageLines(): string[] {
  return Object.entries(LARGE_PAGES).map((line) => line.join(' '))
}

/** The token size of {@link LARGE_PAGES}. */
export const LARGE_TOKEN_BYTES = 32_768
