import { utf8Text } from '../../../shared/base/bytes.ts'
import { RIGHTS } from '../../../shared/token/status.ts'
import type { Access } from '../connection/access.ts'
import type { Demand } from '../connection/policy.ts'
import { deferred, type Deferred } from '../deferred.ts'
import type { ReplyError } from '../errors.ts'
import type { Mode } from '../mode.ts'

/** A token also has this many of the channels that the page last published to. */
const MAX_PUBLISHED = 32

interface Published extends Demand {
  /** Set while its messages wait. Resolves to the reason why there is no token for it. */
  request?: Deferred<ReplyError | undefined> | undefined
}

/** The channels that a page publishes to, as demands on its token. */
export class PublishedNames {
  readonly #access: Access
  readonly #mode: Mode
  /** Oldest first. */
  readonly #names = new Map<string, Published>()

  constructor(access: Access, mode: Mode) {
    this.#access = access
    this.#mode = mode
  }

  /** Those with waiting messages, and the others. */
  get demands(): Demand[][] {
    const all = [...this.#names.values()]
    return [all.filter(({ waits }) => waits), all.filter(({ waits }) => !waits)]
  }

  /** Has the token requested for a channel. @returns Undefined if the message need not wait, or its denial is final. */
  prepare(channel: Uint8Array, wasDenied: boolean): Promise<ReplyError | undefined> | undefined {
    const name = utf8Text(channel)
    const names = this.#names
    const demand = names.get(name) ?? { name, right: RIGHTS.publish, since: 0, mayAsk: true }
    names.delete(name)
    for (const [oldest, { waits }] of names)
      if (names.size >= MAX_PUBLISHED && !waits) names.delete(oldest)
    names.set(name, demand)
    if (!demand.request && this.#access.isOnline) {
      // First, because it changes the rank, and so whether the name fits.
      demand.waits = 'next'
      if (this.#needsToken(demand, wasDenied)) this.#wait(demand, wasDenied)
      else demand.waits = undefined
    }
    const request = demand.request?.promise
    // Denied messages are older, so they are sent first.
    return wasDenied ? request : request?.then((obstacle) => obstacle)
  }

  decided(demands: ReadonlySet<Demand>, failure: ReplyError | undefined): void {
    for (const demand of this.#names.values()) {
      if (!demands.has(demand)) continue
      demand.request?.resolve(failure ?? this.#access.policy.obstacleOf(demand))
      demand.request = demand.waits = demand.deniedBy = undefined
    }
  }

  #needsToken(demand: Demand, wasDenied: boolean): boolean {
    const { policy, tokens } = this.#access
    const { answer } = tokens
    const { name } = demand
    if (wasDenied) return !policy.isFinal(demand)
    if (answer.isOverLimit(name)) return policy.fitting.includes(name)
    return answer.failed.has(name) || (this.#mode.asksAhead === true && !answer.channels.has(name))
  }

  #wait(demand: Published, wasDenied: boolean): void {
    if (wasDenied) this.#access.policy.denied?.(demand)
    demand.request = deferred()
    this.#access.advance()
  }
}
