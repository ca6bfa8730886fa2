import { SignedOutError, ReplyError } from '../errors.ts'
import type { Mode } from '../mode.ts'
import { replyError, type Link } from './link.ts'
import { TOO_MANY, type Demand } from './demand.ts'
import type { Scope, TokenSource } from './token-source.ts'

/** How to ask for a new name: `send` it, first `check` whether a pattern or role covers it, or `wait` for a token. */
export type Route = 'send' | 'check' | 'wait'

/** Says what the connection's token means for a demand, with `authorize` or `appDefaults`: tokens follow the page's channels. */
export class FollowChannels {
  readonly tokens: TokenSource
  readonly #mode: Mode

  constructor(tokens: TokenSource, mode: Mode) {
    this.tokens = tokens
    this.#mode = mode
  }

  /** A recheck has taken a channel from the connection's token. */
  get isOutdated(): boolean {
    return this.tokens.isOutdated && !this.tokens.isUnannounced
  }

  /** The connection is about to get another token. */
  get isChanging(): boolean {
    return this.isOutdated || this.tokens.request !== undefined
  }

  /** The channels that did not fit into the token, and for which others have made room since. */
  get fitting(): string[] {
    const { answer } = this.tokens
    const wanted = answer.limit < Infinity ? this.tokens.wanted() : []
    return wanted.slice(0, answer.limit).filter((name) => answer.isOverLimit(name))
  }

  routeOf({ name, mayAsk }: Demand, link: Link): Route {
    const { answer, request, isAdopted } = this.tokens
    if (!mayAsk) return 'send'
    // The page may have reopened a channel that the token in flight will take away.
    if (answer.channels.has(name))
      return request?.channels.includes(name) === false ? 'wait' : 'send'
    if (answer.lacks(name)) return link.tries?.hasDefaultRoles === false ? 'wait' : 'check'
    // Another tab's token probably grants what this tab's own did.
    return isAdopted && !request && this.tokens.wasRequested(name) ? 'send' : 'check'
  }

  /** The reason why the token has no answer for a demand, although it was requested for it. */
  obstacleOf(demand: Demand): ReplyError | undefined {
    const { answer } = this.tokens
    if (answer.isOverLimit(demand.name))
      return replyError(
        `${TOO_MANY} the page wants more than the ${answer.limit} channels that fit into its token`,
      )
    const wasTried = answer.decisions.isFull && answer.number > (demand.deniedBy ?? Infinity)
    return answer.failed.has(demand.name) || (wasTried && this.#needsNewToken(demand))
      ? replyError('TRYAGAIN the token route could not check this channel')
      : undefined
  }

  /**
   * Reports whether a new token would not end the server's denial. If the route granted the channel, a revocation may cover the older
   * issue time of an extended token.
   */
  isFinal({ name, right, since }: Demand): boolean {
    const { answer } = this.tokens
    const checked = answer.checked(name)
    return (
      checked > since &&
      (!answer.mayGrant(name, right) || (checked === answer.issued && !this.#awaitsNewer))
    )
  }

  /** Notes a denial that is not final. */
  denied(demand: Demand): void {
    if (!this.#needsNewToken(demand)) demand.deniedBy = this.tokens.answer.number
  }

  /** The channels that the next request must check. */
  scopeOf(demands: readonly Demand[]): Scope {
    const isDoubted = ({ name, deniedBy = -1 }: Demand): boolean =>
      this.tokens.answer.checked(name) <= deniedBy
    return (
      demands.some((demand) => this.#needsNewToken(demand)) ||
      demands.filter(isDoubted).map(({ name }) => name)
    )
  }

  /** The error for the demands of a request that has failed, or was held back. */
  failureOf(error: unknown): ReplyError {
    // An operator can end the rejection of a token, as by deploying the application's new secret.
    if (error instanceof ReplyError)
      return error.prefix === 'WRONGPASS'
        ? replyError(`TRYAGAIN the server rejected the new token: ${error.message}`)
        : error
    return error instanceof SignedOutError || this.tokens.pacing.hasSessionEnded
      ? replyError('NOPERM the user is signed out')
      : replyError('TRYAGAIN the token request failed')
  }

  /** The token is outdated, and the provider may have a newer one. A `token` function that repeats its token has it from a cache. */
  get #awaitsNewer(): boolean {
    return (
      this.isOutdated && !(this.#mode === 'appDefaults' && this.tokens.answer.decisions.isRepeat)
    )
  }

  /** Reports whether the server denies what the token grants, which no extension changes. */
  #needsNewToken({ name, right, deniedBy }: Demand): boolean {
    return (
      deniedBy !== undefined &&
      this.tokens.answer.mayGrant(name, right) &&
      (this.#awaitsNewer || this.tokens.answer.issued <= deniedBy)
    )
  }
}
