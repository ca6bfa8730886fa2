import { networkOf, splitAddress } from '../../foundation/base/addresses.ts'
import type { Client, ClientOrigin } from './client.ts'
import { ClientIndex } from './client-index.ts'

/** Clients that have to log in and have not: by listener, and by the network of their address. The oldest comes first. */
export class UnauthenticatedClients {
  readonly #byListener: Readonly<Record<ClientOrigin['listener'], Set<Client>>> = {
    resp: new Set(),
    public: new Set(),
    admin: new Set(),
  }
  /** Of the public listener. */
  readonly #byNetwork = new ClientIndex()

  add(client: Client): void {
    const { address, isExposed } = client.origin
    const listener = isExposed ? 'public' : client.origin.listener
    this.#byListener[listener].add(client)
    if (listener !== 'public') return
    this.#byNetwork.add(networkOf(splitAddress(address).ip), client)
  }

  delete(client: Client): void {
    const { address, isExposed } = client.origin
    const listener = isExposed ? 'public' : client.origin.listener
    if (!this.#byListener[listener].delete(client) || listener !== 'public') return
    this.#byNetwork.delete(networkOf(splitAddress(address).ip), client)
  }

  /** All of a listener. */
  of(listener: ClientOrigin['listener']): ReadonlySet<Client> {
    return this.#byListener[listener]
  }

  /** Those of the public listener from the network of an address. */
  from(ip: string): ReadonlySet<Client> {
    return this.#byNetwork.get(networkOf(ip))
  }
}
