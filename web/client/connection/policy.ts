import type { ReplyError } from '../errors.ts'
import type { Link } from './link.ts'
import type { TokenAnswer } from './token-answer.ts'
import type { Scope } from './token-source.ts'

/** The code of a channel that did not fit into the token. */
export const TOO_MANY = 'TOOMANY'

/** A channel that the page wants its token to grant. Its times are those of `TokenSource.mark`. */
export interface Demand {
  readonly name: string
  /** One of the `RIGHTS`. */
  readonly right: number
  /** When it was last wanted anew, or live. Only a later request can make a denial final. */
  since: number
  /** No request has been made for it since then. */
  mayAsk: boolean
  /** The request of the token under which the server denied it, while another token may end that denial. */
  deniedBy?: number | undefined
  /** It waits for the `next` request, or for a `retry` of one that did not decide it. */
  waits?: 'next' | 'retry' | undefined
}

/** How to ask for a new name: `send` it, first `check` whether a pattern or role covers it, or `wait` for a token. */
export type Route = 'send' | 'check' | 'wait'

/** Says what the connection's token means for a demand. A client's options select one. */
export interface Policy {
  /** The answer of the token by which the server decides. */
  readonly answer?: TokenAnswer
  /** The answer of the newest token, whose login may be in flight. */
  readonly newest?: TokenAnswer
  /** A recheck has taken a channel from the connection's token. */
  readonly isOutdated?: boolean
  /** The connection is about to get another token. */
  readonly isChanging?: boolean
  /** The channels that did not fit into the token, and for which others have made room since. */
  readonly fitting: readonly string[]
  routeOf(demand: Demand, link: Link): Route
  /** The reason why the token has no answer for it, although it was requested. */
  obstacleOf(demand: Demand): ReplyError | undefined
  /** Reports whether a new token would not end the server's denial. */
  isFinal(demand: Demand): boolean
  /** Notes a denial that is not final. */
  denied?(demand: Demand): void
  /** The channels that the next request must check. */
  scopeOf?(demands: readonly Demand[]): Scope
  /** The error for the demands of a request that has failed. */
  failureOf?(error: unknown): ReplyError
}

/** No request changes what is granted: for a plain `token`, a cookie or a password, and for every pattern. */
export const FIXED_GRANTS: Policy = {
  fitting: [],
  routeOf: () => 'send',
  obstacleOf: () => undefined,
  isFinal: () => true,
}
