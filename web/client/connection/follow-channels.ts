import { SignedOutError, ReplyError } from '../errors.ts'
import type { Mode } from '../mode.ts'
import { replyError, type Link } from './link.ts'
import { TOO_MANY, type Demand, type Policy, type Route } from './policy.ts'
import type { TokenAnswer } from './token-answer.ts'
import type { Scope, TokenSource } from './token-source.ts'

/** The policy of `authorize` and `appDefaults`: tokens follow the page's channels. */
export class FollowChannels implements Policy {
  readonly #tokens: TokenSource
  readonly #mode: Mode

  constructor(tokens: TokenSource, mode: Mode) {
    this.#tokens = tokens
    this.#mode = mode
  }

  get answer(): TokenAnswer {
    return this.#tokens.answer
  }

  get newest(): TokenAnswer {
    return this.#tokens.newest
  }

  get isOutdated(): boolean {
    return this.#tokens.isOutdated && !this.#tokens.isUnannounced
  }

  get isChanging(): boolean {
    return this.isOutdated || this.#tokens.request !== undefined
  }

  get fitting(): string[] {
    const { answer } = this
    const wanted = answer.limit < Infinity ? this.#tokens.wanted() : []
    return wanted.slice(0, answer.limit).filter((name) => answer.isOverLimit(name))
  }

  routeOf({ name, mayAsk }: Demand, link: Link): Route {
    if (!mayAsk) return 'send'
    // The page may have reopened a channel that the token in flight will take away.
    if (this.answer.channels.has(name))
      return this.#tokens.request?.channels.includes(name) === false ? 'wait' : 'send'
    return link.tries?.hasDefaultRoles === false && this.answer.lacks(name) ? 'wait' : 'check'
  }

  obstacleOf(demand: Demand): ReplyError | undefined {
    const { answer } = this
    if (answer.isOverLimit(demand.name))
      return replyError(
        `${TOO_MANY} the page wants more than the ${answer.limit} channels that fit into its token`,
      )
    const wasTried = answer.decisions.isFull && answer.number > (demand.deniedBy ?? Infinity)
    return answer.failed.has(demand.name) || (wasTried && this.#needsNewToken(demand))
      ? replyError('TRYAGAIN the token route could not check this channel')
      : undefined
  }

  /** If the route granted the channel, a revocation may cover the older issue time of an extended token. */
  isFinal({ name, right, since }: Demand): boolean {
    const { answer } = this
    const checked = answer.checked(name)
    return (
      checked > since &&
      (!answer.mayGrant(name, right) || (checked === answer.issued && !this.#awaitsNewer))
    )
  }

  denied(demand: Demand): void {
    if (!this.#needsNewToken(demand)) demand.deniedBy = this.answer.number
  }

  scopeOf(demands: readonly Demand[]): Scope {
    const isDoubted = ({ name, deniedBy = -1 }: Demand): boolean =>
      this.answer.checked(name) <= deniedBy
    return (
      demands.some((demand) => this.#needsNewToken(demand)) ||
      demands.filter(isDoubted).map(({ name }) => name)
    )
  }

  failureOf(error: unknown): ReplyError {
    // An operator can end the rejection of a token, as by deploying the application's new secret.
    if (error instanceof ReplyError)
      return error.prefix === 'WRONGPASS'
        ? replyError(`TRYAGAIN the server rejected the new token: ${error.message}`)
        : error
    return error instanceof SignedOutError || this.#tokens.pacing.hasSessionEnded
      ? replyError('NOPERM the user is signed out')
      : replyError('TRYAGAIN the token request failed')
  }

  /** The token is outdated, and the provider may have a newer one. */
  get #awaitsNewer(): boolean {
    return this.isOutdated && !(this.#mode.acceptsRepeat && this.answer.decisions.isRepeat)
  }

  /** Reports whether the server denies what the token grants, which no extension changes. */
  #needsNewToken({ name, right, deniedBy }: Demand): boolean {
    return (
      deniedBy !== undefined &&
      this.answer.mayGrant(name, right) &&
      (this.#awaitsNewer || this.answer.issued <= deniedBy)
    )
  }
}
