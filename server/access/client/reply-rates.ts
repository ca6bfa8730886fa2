import { networkOf, splitAddress } from '../../foundation/base/addresses.ts'
import type { Clock } from '../../foundation/base/clock.ts'
import { RequestedOutput } from '../../core/delivery/requested-output.ts'
import type { Client } from './client.ts'
import { PeerRates } from './peer-rates.ts'
import type { PublicLimits } from './public-limits.ts'

/** A reply may hold a channel's whole history. Those above this size count against {@link MAX_UNSENT_BYTES} until they are sent. */
const HUGE_REPLY_BYTES = 1_048_576

/** A user's requests from one address wait while this much is unsent. */
const MAX_UNSENT_BYTES = 16_777_216
const UNSENT_WAIT_MS = 100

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
  readonly #limits: PublicLimits
  readonly #counters: { replyWaits: number }
  readonly #peers = new PeerRates()
  /** Clients that got a huge reply, and their peers. */
  readonly #sending = new Map<Client, string>()

  constructor(clock: Clock, limits: PublicLimits, counters: { replyWaits: number }) {
    this.#counters = counters
    this.#clock = clock
    this.#limits = limits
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
    const bytesPerSecond = this.#limits.threshold('reply-rate-per-user')
    if (bytesPerSecond === 0 || client.origin.listener === 'admin') return 0
    const nowMs = this.#clock.monotonicMs()
    const peer = peerOf(client)
    if (bytes > HUGE_REPLY_BYTES) this.#sending.set(client, peer)
    const waitMs =
      this.#peers.bucketOf(peer, bytesPerSecond, nowMs).take(bytesPerSecond, nowMs, bytes) ||
      (this.#unsentBytes(peer) < MAX_UNSENT_BYTES ? 0 : UNSENT_WAIT_MS)
    // Without bytes it is the question whether to wait.
    if (waitMs === 0 || bytes > 0) return waitMs
    if (!this.#limits.exceeded('reply-rate-per-user', { address: client.origin.address })) {
      this.#sending.clear()
      return 0
    }
    this.#counters.replyWaits++
    return waitMs
  }

  #unsentBytes(peer: string): number {
    let sum = 0
    for (const [client, itsPeer] of this.#sending) {
      const bytes = client.output.requested?.exemptBytes ?? 0
      if (client.closed || bytes === 0) this.#sending.delete(client)
      else if (itsPeer === peer) sum += bytes
    }
    return sum
  }
}
