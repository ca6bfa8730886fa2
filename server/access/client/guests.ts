import { networkOf, splitAddress } from '../../foundation/base/addresses.ts'
import { addTo, deleteFrom } from '../../foundation/base/set-map.ts'
import type { Space } from '../../core/pubsub/subscriber.ts'
import type { Client } from './client.ts'

/** The clients that are logged in as guests. Their ids are free, so only their addresses tell a flood from a visitor. */
export class Guests {
  size = 0
  readonly #byNetwork = new Map<string, Set<Client>>()
  /** Networks by their number of guests. */
  readonly #byCount = new Map<number, Set<string>>()
  #highestCount = 0

  /** The oldest guest of the address with the most. */
  get nextToEvict(): Client | undefined {
    const [network = ''] = this.#byCount.get(this.#highestCount) ?? []
    const [oldest] = this.#byNetwork.get(network) ?? []
    return oldest
  }

  /** Counts the guests' WebSockets and event streams at a client's address. */
  connectionsBeside(client: Client): number {
    let count = 0
    for (const guest of this.#byNetwork.get(networkOfClient(client)) ?? [])
      if (isPerAddress(guest)) count++
    return count
  }

  add(client: Client): void {
    this.#change(client, addTo)
  }

  delete(client: Client): void {
    this.#change(client, deleteFrom)
  }

  /**
   * A limit on the subscriptions of all clients, as it applies to one of them. What guests hold counts only against guests, up to as
   * much again. This visits every guest, so call it only at the limit.
   */
  limitFor(client: Client, limit: number, space: Space): number {
    if (client.isGuest) return limit
    let held = 0
    for (const guests of this.#byNetwork.values()) {
      for (const { subscriptions } of guests) {
        const patterns = subscriptions.names('pattern').size
        held += space === 'pattern' ? patterns : subscriptions.total - patterns
      }
    }
    return limit + Math.min(limit, held)
  }

  #change(client: Client, change: typeof addTo<string, Client>): void {
    const network = networkOfClient(client)
    const before = this.#byNetwork.get(network)?.size ?? 0
    change(this.#byNetwork, network, client)
    const count = this.#byNetwork.get(network)?.size ?? 0
    this.size += count - before
    deleteFrom(this.#byCount, before, network)
    if (count > 0) addTo(this.#byCount, count, network)
    // A count changes by at most one.
    if (count > this.#highestCount || !this.#byCount.has(this.#highestCount))
      this.#highestCount = count
  }
}

/** Reports whether `ws-max-connections-per-ip` can count a client. Requests have rates instead, and a Unix socket has no address. */
export function isPerAddress({ isWeb, origin }: Client): boolean {
  return isWeb && origin.transport !== 'http' && splitAddress(origin.address).ip !== ''
}

function networkOfClient({ origin }: Client): string {
  return networkOf(splitAddress(origin.address).ip)
}
