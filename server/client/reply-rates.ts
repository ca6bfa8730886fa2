import { networkOf, splitAddress } from '../base/addresses.ts'
import type { Clock } from '../base/clock.ts'
import type { Settings } from '../config/settings.ts'
import { RequestedOutput } from '../delivery/requested-output.ts'
import type { Client } from './client.ts'
import { PeerRates } from './peer-rates.ts'

/** Names the bucket that a user's connections and requests from one address share. */
export function peerOf({ identity, origin }: Client): string {
  return `${networkOf(splitAddress(origin.address).ip)} ${identity.user.name}`
}

/**
 * Enforces `reply-rate-per-user`. A user's connections and requests from one address share a bucket, so reconnecting earns nothing.
 * Other addresses have their own, since many guests may share a user.
 */
export class ReplyRates {
  readonly #clock: Clock
  readonly #limit: { readonly bytesPerSecond: number }
  readonly #counters: { replyWaits: number }
  readonly #peers = new PeerRates()

  constructor(clock: Clock, settings: Settings, counters: { replyWaits: number }) {
    this.#counters = counters
    this.#clock = clock
    this.#limit = settings.cached((now) => ({ bytesPerSecond: now.memory('reply-rate-per-user') }))
  }

  /**
   * Starts to pace what a client asks for, and settles when it may be worth asking for a large reply again.
   *
   * @returns Undefined if it may have one now. A password user over RESP always may: as with Redis, it can write a whole pipeline
   *   before it reads.
   */
  whenReady(client: Client): Promise<void> | undefined {
    const { output } = client
    if (!client.isWeb && client.identity.token === undefined) return (output.requested = undefined)
    output.requested ??= new RequestedOutput(this.#clock, (bytes) => this.#take(client, bytes))
    // An event stream sends nothing until all its commands have run.
    return client.encoding === 'events'
      ? output.requested.whenEarned()
      : output.requested.whenReady()
  }

  #take(client: Client, bytes: number): number {
    const { bytesPerSecond } = this.#limit
    if (bytesPerSecond === 0 || client.origin.listener === 'admin') return 0
    const nowMs = this.#clock.monotonicMs()
    const waitMs = this.#peers
      .bucketOf(peerOf(client), bytesPerSecond, nowMs)
      .take(bytesPerSecond, nowMs, bytes)
    // Without bytes it is the question whether to wait.
    if (waitMs > 0 && bytes === 0) this.#counters.replyWaits++
    return waitMs
  }
}
