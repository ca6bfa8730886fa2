import type { Client } from './client.ts'

const NOBODY: ReadonlySet<Client> = new Set()

/**
 * Maps that the names are spread over; a power of two. V8 rebuilds a map in one go as it grows or shrinks, and all indexes reach
 * that point with the same client. With shards and fewer indexes, the worst PING while 100,000 are revoked fell from 45 to 26 ms.
 */
const SHARDS = 16

type Shard = Map<string, Client | Set<Client>>

/** Clients by a name. Most users, subjects and token ids have one client, which then needs no set (184 bytes). */
export class ClientIndex {
  readonly #shards = Array.from({ length: SHARDS }, (): Shard => new Map())
  /**
   * Those of the empty name, which every WebSocket has until its login. A map walks over the deleted entries of a key until it is
   * rebuilt, so a key that comes and goes with each login would cost time in proportion to all clients.
   */
  readonly #nameless = new Set<Client>()

  add(name: string, client: Client): void {
    const shard = this.#shardOf(name)
    const known = this.#known(shard, name)
    if (known === undefined) shard.set(name, client)
    else if (known instanceof Set) known.add(client)
    else if (known !== client) shard.set(name, new Set([known, client]))
  }

  delete(name: string, client: Client): void {
    const shard = this.#shardOf(name)
    const known = this.#known(shard, name)
    const wasLast =
      known instanceof Set ? known.delete(client) && known.size === 0 : known === client
    if (wasLast) shard.delete(name)
  }

  /** The clients of a name, oldest first. A loop over them may delete any. */
  get(name: string): ReadonlySet<Client> {
    const known = this.#known(this.#shardOf(name), name)
    if (known === undefined) return NOBODY
    return known instanceof Set ? known : new Set([known])
  }

  /** The names that have a client. */
  *names(): IterableIterator<string> {
    if (this.#nameless.size > 0) yield ''
    for (const shard of this.#shards) yield* shard.keys()
  }

  #shardOf(name: string): Shard {
    let sum = 0
    for (let at = 0; at < name.length; at++) sum += name.charCodeAt(at)
    return this.#shards[sum & (SHARDS - 1)] as Shard
  }

  #known(shard: Shard, name: string): Client | Set<Client> | undefined {
    return name === '' ? this.#nameless : shard.get(name)
  }
}
