import type { ReplyError } from '../errors.ts'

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
  /** Its last answer was a final denial. */
  isRefused?: boolean
  /** It waits for the `next` request, or for a `retry` of one that did not decide it. */
  waits?: 'next' | 'retry' | undefined
}

/** The subscriptions, the rooms or the publishes of a client. */
export interface Demands {
  readonly demands: readonly Demand[]
  /** A request has ended for some demands. Without a failure, the connection has its token, which may or may not grant them. */
  decided(isDecided: (demand: Demand) => boolean, failure: ReplyError | undefined): void
  /** Another tab has logged the connection in. */
  adopted?(): void
}
