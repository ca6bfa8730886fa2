import type { Client } from './client.ts'

const NOBODY: ReadonlySet<Client> = new Set()

/** Clients by a name. Most users, subjects and token ids have one client, which then needs no set (184 bytes). */
export class ClientIndex {
  readonly #byName = new Map<string, Client | Set<Client>>()
  /**
   * Those of the empty name, which every WebSocket has until its login. A map walks over the deleted entries of a key until it is
   * rebuilt, so a key that comes and goes with each login would cost time in proportion to all clients.
   */
  readonly #nameless = new Set<Client>()

  add(name: string, client: Client): void {
    const known = this.#known(name)
    if (known === undefined) this.#byName.set(name, client)
    else if (known instanceof Set) known.add(client)
    else if (known !== client) this.#byName.set(name, new Set([known, client]))
  }

  delete(name: string, client: Client): void {
    const known = this.#known(name)
    const wasLast =
      known instanceof Set ? known.delete(client) && known.size === 0 : known === client
    if (wasLast) this.#byName.delete(name)
  }

  /** The clients of a name, oldest first. A loop over them may delete any. */
  get(name: string): ReadonlySet<Client> {
    const known = this.#known(name)
    if (known === undefined) return NOBODY
    return known instanceof Set ? known : new Set([known])
  }

  /** The names that have a client. */
  *names(): IterableIterator<string> {
    if (this.#nameless.size > 0) yield ''
    yield* this.#byName.keys()
  }

  #known(name: string): Client | Set<Client> | undefined {
    return name === '' ? this.#nameless : this.#byName.get(name)
  }
}
