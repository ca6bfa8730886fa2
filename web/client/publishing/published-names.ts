import { utf8Text } from '../../../shared/base/bytes.ts'
import { RIGHTS } from '../../../shared/token/status.ts'
import type { Access } from '../connection/access.ts'
import type { Demand, Demands } from '../connection/demand.ts'
import type { FollowChannels } from '../connection/follow-channels.ts'
import { deferred, type Deferred } from '../deferred.ts'
import type { ReplyError } from '../errors.ts'
import type { Settings } from '../options.ts'

/** A token also has this many of the channels that the page last published to. */
const MAX_PUBLISHED = 32

interface Published extends Demand {
  /** Set while its messages wait. Resolves to the reason why there is no token for it. */
  request?: Deferred<ReplyError | undefined> | undefined
}

/** The channels that a page publishes to, as demands on its token. */
export class PublishedNames implements Demands {
  readonly #access: Access
  readonly #policy: FollowChannels
  readonly #settings: Pick<Settings, 'mode' | 'share'>
  /** Oldest first. */
  readonly #names = new Map<string, Published>()

  constructor(access: Access, settings: Pick<Settings, 'mode' | 'share'>) {
    access.holders.push(this)
    this.#access = access
    this.#policy = access.policy as FollowChannels
    this.#settings = settings
  }

  get demands(): Demand[] {
    return [...this.#names.values()]
  }

  /** Has the token requested for a channel. @returns Undefined if the message need not wait, or its denial is final. */
  prepare(
    channel: Uint8Array,
    wasDenied: boolean,
    isOnline: boolean,
  ): Promise<ReplyError | undefined> | undefined {
    const name = utf8Text(channel)
    const names = this.#names
    // Another tab may have been denied the channel long ago.
    const since = this.#settings.share ? this.#access.tokens.mark() : 0
    const demand = names.get(name) ?? { name, right: RIGHTS.publish, since, mayAsk: true }
    names.delete(name)
    for (const [oldest, { waits }] of names)
      if (names.size >= MAX_PUBLISHED && !waits) names.delete(oldest)
    names.set(name, demand)
    if (!demand.request && isOnline) {
      // First, because it changes the rank, and so whether the name fits.
      demand.waits = 'next'
      if (this.#needsToken(demand, wasDenied)) {
        if (wasDenied) this.#policy.denied(demand)
        demand.request = deferred()
        this.#access.demandsChanged()
      } else demand.waits = undefined
    }
    const request = demand.request?.promise
    // Denied messages are older, so they are sent first.
    return wasDenied ? request : request?.then((obstacle) => obstacle)
  }

  decided(isDecided: (demand: Demand) => boolean, failure: ReplyError | undefined): void {
    for (const demand of this.#names.values()) {
      if (!isDecided(demand)) continue
      demand.request?.resolve(failure ?? this.#policy.obstacleOf(demand))
      demand.request = demand.waits = demand.deniedBy = undefined
    }
  }

  #needsToken(demand: Demand, wasDenied: boolean): boolean {
    const policy = this.#policy
    const { answer } = policy.tokens
    const { name } = demand
    if (wasDenied) return !policy.isFinal(demand)
    if (answer.isOverLimit(name)) return policy.fitting.includes(name)
    // An identity provider would only grant the same again.
    return (
      answer.failed.has(name) || (this.#settings.mode === 'authorize' && !answer.channels.has(name))
    )
  }
}
