import type { Identity } from '../acl/authorize.ts'
import type { Clock } from '../../foundation/base/clock.ts'
import type { Scheduler } from '../../foundation/base/scheduler.ts'
import { idBase } from '../../fleet/control/membership/node.ts'
import type { Client, ClientHost } from './client.ts'
import { ClientIndex } from './client-index.ts'
import { CLOSES, type CloseCause } from './close.ts'
import { Guests } from './guests.ts'
import { LingeringClients } from './lingering.ts'
import { UnauthenticatedClients } from './unauthenticated.ts'

/** Told that a client is closed, before its socket is. */
type ClosedListener = (client: Client, cause: CloseCause) => void

/** All clients, in the order in which they connected, and by the name of their user. */
export class ClientTable implements ClientHost {
  /** Clients that have a `blocked` read. */
  readonly blocked = new Set<Client>()
  /** Clients, also closed ones, with a message that has gone to its hook and not yet to the broker. */
  readonly hooked = new Set<Client>()
  readonly guests = new Guests()
  /** Called when a client that was not logged in has logged in. */
  onLoggedIn: ((client: Client) => void) | undefined
  /** During a shutdown, selects the clients whose further messages are neither published nor answered. */
  holdsPublishesOf: ((client: Client) => boolean) | undefined
  readonly #nodeNumber: () => number
  readonly #idOffset: number
  readonly #byId = new Map<number, Client>()
  readonly #byUser = new ClientIndex()
  readonly #ofStoredUsers = new Set<Client>()
  readonly #closedListeners: ClosedListener[] = []
  /** Closed clients whose socket is still there. */
  readonly #leaving = new Set<Client>()
  /** Those of them that still send their output or shake hands. */
  readonly #lingering: LingeringClients
  readonly #unauthenticated = new UnauthenticatedClients()
  #whenDrained: (() => void)[] = []
  #nextId = 1

  /**
   * @param nodeNumber The number of this gateway, as it is now; 0 alone.
   * @param idOffset Where a gateway's id counter starts.
   */
  constructor(
    clock: Clock,
    scheduler: Scheduler,
    nodeNumber: () => number = () => 0,
    idOffset = 0,
  ) {
    this.#lingering = new LingeringClients(clock, scheduler)
    this.#nodeNumber = nodeNumber
    this.#idOffset = idOffset
  }

  /** Clients that are connected and not being closed. */
  get size(): number {
    return this.#byId.size
  }

  /** Sockets that are connected: those of clients, and of closed clients that still send their output. */
  get sockets(): number {
    return this.#byId.size + this.#lingering.size
  }

  /** Clients that have to log in and have not. */
  get unauthenticated(): Omit<UnauthenticatedClients, 'add' | 'delete'> {
    return this.#unauthenticated
  }

  /** A closed client still sends its output. */
  get anyLingers(): boolean {
    return this.#lingering.size > 0
  }

  /** Ends the socket of the client that was closed first of those that still send their output. @returns False if there is none. */
  hurryOldest(): boolean {
    const { oldest } = this.#lingering
    if (oldest) this.hurry(oldest)
    return oldest !== undefined
  }

  /** The id for the next connection; never given twice, by no gateway of one namespace. */
  takeId(): number {
    return idBase(this.#nodeNumber(), this.#idOffset) + this.#nextId++
  }

  add(client: Client): void {
    this.#byId.set(client.id, client)
    if (!client.isWeb) this.#ofStoredUsers.add(client)
    this.#byUser.add(client.identity.user.name, client)
  }

  get(id: number): Client | undefined {
    return this.#byId.get(id)
  }

  all(): IterableIterator<Client> {
    return this.#byId.values()
  }

  /** Clients that are logged in (or would be) as a user, by its byte string. */
  ofUser(name: string): ReadonlySet<Client> {
    return this.#byUser.get(name)
  }

  /** Clients that are a stored user (or would be), and no token session. A change of such a user need not visit the crowd of sessions. */
  ofStoredUsers(): ReadonlySet<Client> {
    return this.#ofStoredUsers
  }

  /** Gives a client another identity. */
  setIdentity(client: Client, identity: Identity): void {
    if (client.closed) return
    client.blocked?.wake()
    if (identity.token) this.#ofStoredUsers.delete(client)
    else this.#ofStoredUsers.add(client)
    if (identity.token?.isGuest) this.guests.add(client)
    else if (client.isGuest) this.guests.delete(client)
    if (client.identity.user.name === identity.user.name) {
      // Its place in the index stays, so that a loop over a user's clients may do this to each.
      client.identity = identity
      return
    }
    this.#byUser.delete(client.identity.user.name, client)
    client.identity = identity
    this.#byUser.add(client.identity.user.name, client)
  }

  /** Adds a listener for closed clients; they are called in the order in which they were added. */
  onClosed(listener: ClosedListener): void {
    this.#closedListeners.push(listener)
  }

  closed(client: Client, cause: CloseCause): void {
    this.#byId.delete(client.id)
    this.#ofStoredUsers.delete(client)
    this.#byUser.delete(client.identity.user.name, client)
    if (client.isGuest) this.guests.delete(client)
    this.#leaving.add(client)
    this.#unauthenticated.delete(client)
    if (cause !== CLOSES.peerClosed) this.#lingering.add(client)
    for (const listener of this.#closedListeners) listener(client, cause)
  }

  gone(client: Client): void {
    this.#leaving.delete(client)
    this.#lingering.delete(client)
    if (this.#leaving.size > 0) return
    for (const resolve of this.#whenDrained.splice(0)) resolve()
  }

  loggedIn(client: Client): void {
    this.#unauthenticated.delete(client)
    this.onLoggedIn?.(client)
  }

  loggedOut(client: Client): void {
    if (!client.closed) this.#unauthenticated.add(client)
  }

  /** Settles once every closed client's socket is gone. */
  drained(): Promise<void> {
    if (this.#leaving.size === 0) return Promise.resolve()
    return new Promise((resolve) => this.#whenDrained.push(resolve))
  }

  /** Ends the socket of a closed client, which may still send its output. */
  hurry(client: Client): void {
    this.#lingering.delete(client)
    if (this.#leaving.has(client)) client.output.terminate()
  }
}
