import type { Clock } from '../../foundation/base/clock.ts'
import { LONGEST_WAIT_MS } from '../../core/delivery/requested-output.ts'
import type { Client } from './client.ts'
import { PeerRates } from './peer-rates.ts'
import type { PublicLimits } from './public-limits.ts'
import { peerOf } from './reply-rates.ts'

/**
 * Enforces `ws-subscription-rate` on HTTP requests, event streams and a token's reads over RESP. Each of them may be a new
 * connection, so those of one user and address share a bucket.
 */
export class SubscriptionRates {
  readonly #clock: Clock
  readonly #limits: PublicLimits
  readonly #peers = new PeerRates()

  constructor(clock: Clock, limits: PublicLimits) {
    this.#clock = clock
    this.#limits = limits
  }

  /** Settles when a connection is within its own rates again. @returns Undefined if it is now. */
  whenPaid(client: Client): Promise<void> | undefined {
    const waitMs = client.closed ? 0 : client.rates?.waitMs(this.#clock.monotonicMs())
    return waitMs ? this.#wait(waitMs).then(() => this.whenPaid(client)) : undefined
  }

  /** Counts subscriptions if the rate allows any. @returns Otherwise a promise that settles when it is worth asking again. */
  take(client: Client, count: number): Promise<void> | undefined {
    const perSecond = this.#limits.threshold('ws-subscription-rate')
    if (count === 0 || perSecond === 0 || client.origin.listener === 'admin') return undefined
    const nowMs = this.#clock.monotonicMs()
    const bucket = this.#peers.bucketOf(peerOf(client), perSecond, nowMs)
    const waitMs = bucket.take(perSecond, nowMs, 0)
    if (waitMs === 0) return void bucket.take(perSecond, nowMs, count)
    const { address } = client.origin
    return this.#limits.exceeded('ws-subscription-rate', { address })
      ? this.#wait(waitMs)
      : undefined
  }

  #wait(waitMs: number): Promise<void> {
    return new Promise((resolve) => {
      this.#clock.after(Math.min(waitMs, LONGEST_WAIT_MS), resolve)
    })
  }
}
