import { MAX_CLIENTS, TOO_MANY_NEW_CONNECTIONS } from '../../../shared/protocol/texts.ts'
import { claimsOf } from '../../../shared/token/decode.ts'
import { isGuestToken } from '../../../shared/token/status.ts'
import type { UserTable } from '../../access/acl/users.ts'
import { BackendLogins } from '../../access/auth/backend-logins.ts'
import { isLoopback, networkOf, splitAddress } from '../../foundation/base/addresses.ts'
import {
  comesByHttp,
  type Client,
  type ClientOrigin,
  type Place,
  type TransportName,
} from '../../access/client/client.ts'
import type { ClientTable } from '../../access/client/clients.ts'
import { CLOSES, type CodedCause } from '../../access/client/close.ts'
import type { Clock } from '../../foundation/base/clock.ts'
import type { Rejection, Counters } from '../../commands/stats/counters.ts'
import { ADMIN_PLACES } from '../../foundation/config/open-files.ts'
import type { Config } from '../../foundation/config/store.ts'
import type { PeerLog } from '../../foundation/base/log.ts'
import type { Scheduler } from '../../foundation/base/scheduler.ts'
import { AddressRates, PeerRates } from '../../access/client/peer-rates.ts'
import type { PublicLimits } from '../../access/client/public-limits.ts'
import { UpgradeBatches } from './upgrade-batches.ts'

/** A connection before it is admitted. */
interface Arrival {
  readonly transport: TransportName
  /** Empty for a Unix socket. */
  readonly ip: string
  /** Of one that comes by HTTP; the public one by default. */
  readonly listener?: 'public' | 'admin'
  readonly isExposed?: boolean | undefined
  /** A call of the backend API, which may use `maxclients-reserve`. */
  readonly isBackend?: boolean
  /** The token of its request. It is not verified yet. */
  readonly token?: string | undefined
}

interface AdmissionServer {
  readonly clients: ClientTable
  readonly clock: Clock
  readonly scheduler: Scheduler
  readonly config: Config
  readonly counters: Counters
  readonly peerLog: PeerLog
  readonly publicLimits: PublicLimits
  readonly users: UserTable
}

/** Something that waits until the server has opened all of its listeners. */
interface EarlyArrival {
  readonly listener: ClientOrigin['listener']
  readonly go: () => void
  readonly drop: () => void
}

/** Answer to a RESP connection of an address that opens them too fast. */
export const TOO_FAST = `-${TOO_MANY_NEW_CONNECTIONS}\r\n`

/** Redis' answer to a client that has no place, or no longer one. */
export const FULL = `-${MAX_CLIENTS}\r\n`

/** Public WebSockets never take more of `maxclients` than this share. */
const LARGEST_RESERVE = 1 / 4

/** Of the administrators' listener, clients that have not logged in: half of its own places. */
const ADMIN_UNAUTHENTICATED = ADMIN_PLACES / 2

/** Connections of one listener that may exceed its limit until their login shows whether they take a guest's slot. */
const MAX_CONTENDERS = 32

/** The burst of the default `http-connection-rate-per-ip`. The users behind a proxy may all connect before the first has logged in. */
const SHARED_BURST_SECONDS = 20

/**
 * Limits on connections that hold for all listeners together or for each address, and protected mode.
 *
 * Public WebSockets are strangers: they may not take the last places of `maxclients` (`maxclients-reserve`), and the
 * administrators' listener has some places of its own beyond it. A client that has not logged in gives way to a newcomer where
 * there is no room, the oldest first. Refusing the newcomer would let a flood of sockets that never log in keep everybody out for
 * as long as it lasts; an honest browser logs in within a round trip, long before it is the oldest.
 *
 * Anyone can have any number of guest ids, so at the limit any other client that logs in takes a guest's slot.
 */
export class Admission {
  readonly backends: BackendLogins
  readonly #server: AdmissionServer
  readonly #byPlace = new Map<string, Place>()
  readonly #rates = { http: new AddressRates(), tcp: new AddressRates() }
  /** Takes the place of the HTTP rate while that spares signed-in users. */
  readonly #sharedRates = new AddressRates(SHARED_BURST_SECONDS)
  readonly #userRates = new PeerRates()
  readonly #upgrades: UpgradeBatches
  /** Undefined once all listeners are open. */
  #early: EarlyArrival[] | undefined = []
  #closing = false
  /** The listeners that admit no more connections. */
  readonly #closed = new Set<ClientOrigin['listener']>()

  constructor(server: AdmissionServer) {
    this.#server = server
    this.backends = new BackendLogins(server)
    this.#upgrades = new UpgradeBatches(server.scheduler, server.clock, 'upgrades')
    server.clients.onClosed((client) => this.#left(client))
    server.clients.onLoggedIn = (client) => {
      this.#chargeUser(client)
      this.#evictGuestFor(client)
    }
  }

  /** Reports whether the server is shutting down and admits no connection. */
  get closing(): boolean {
    return this.#closing
  }

  /** All listeners are open: lets in who has waited for it. */
  open(): void {
    for (const { listener, go } of this.#takeEarly()) this.#enter(listener, go)
  }

  /** Rejects all connections but administrators' WebSockets from now on. */
  drain(): void {
    this.#closed.add('public').add('resp')
  }

  /** Rejects connections to the public HTTP listener from now on. */
  closePublic(): void {
    this.#closed.add('public')
  }

  /** Rejects all connections from now on. If the server was never open, nobody has been answered. */
  close(): void {
    this.#closing = true
    for (const { drop } of this.#takeEarly()) drop()
  }

  /**
   * Calls `go` once all listeners are open, so that no peer is answered by a server that then fails to start; or `drop` if it
   * does. A burst is spread over event-loop iterations, first come, first served.
   * Otherwise 400 simultaneous upgrades with tokens block the loop for 220 ms.
   *
   * @param isUpgrade Public WebSockets go in batches.
   */
  whenDue(
    listener: ClientOrigin['listener'],
    go: () => void,
    drop: () => void,
    isUpgrade = false,
  ): void {
    if (this.#early) this.#early.push({ listener, go, drop })
    else if (isUpgrade && listener === 'public') this.#upgrades.add(go)
    else this.#enter(listener, go)
  }

  /** Each listener has its own queue, so that a flood on one does not delay the others. */
  #enter(listener: ClientOrigin['listener'], go: () => void): void {
    this.#server.scheduler.runOrEnqueue(listener, go)
  }

  #takeEarly(): readonly EarlyArrival[] {
    const early = this.#early ?? []
    this.#early = undefined
    return early
  }

  /**
   * Decides about a connection that was just accepted, before anything is done for it: by the rate at which its address opens them
   * (`http-connection-rate-per-ip`, `tcp-connection-rate-per-ip`). One that is refused is counted as rejected.
   *
   * @param ip Empty for a Unix socket, which has no limit.
   */
  isTooFast(kind: 'http' | 'tcp', ip: string): boolean {
    const { clock, publicLimits } = this.#server
    if (ip === '') return false
    const name = `${kind}-connection-rate-per-ip` as const
    const perSecond = publicLimits.threshold(name)
    const isShared = kind === 'http' && publicLimits.sparesUsers(name)
    const rates = isShared ? this.#sharedRates : this.#rates[kind]
    if (rates.admits(ip, perSecond, clock.monotonicMs())) return false
    if (!publicLimits.exceeded(name)) return false
    this.countTooFast(kind, ip)
    return true
  }

  /** Counts and logs a rejection by one of these rates. */
  countTooFast(kind: 'http' | 'tcp', ip: string): void {
    this.#server.counters.countRejection('rate')
    this.#server.peerLog.write('connectionRate', () => ({ ip, kind }))
  }

  /**
   * Decides about a connection, and counts it: as received, and as rejected if it is. One that is admitted may cost another its
   * place.
   *
   * @returns The reason of a rejection.
   */
  admit(arrival: Arrival): Rejection | undefined {
    const { counters, peerLog } = this.#server
    counters.connectionsReceived++
    const listener = listenerOf(arrival)
    const reason = this.#rejectionOf(arrival, listener)
    if (reason === undefined) {
      this.#makeRoom(listener, arrival)
      return undefined
    }
    counters.countRejection(reason)
    const { ip, transport } = arrival
    const isLimit = reason === 'address' || reason === 'maxclients'
    peerLog.write(isLimit ? 'connectionLimit' : 'connectionRejected', () => ({
      ip,
      transport,
      reason,
    }))
    return reason
  }

  /** Counts the address of an admitted client until it is closed. */
  joined(client: Client, ip: string): void {
    if (ip === '' || client.closed) return
    const name = placeOf(client.origin.transport, ip)
    let place = this.#byPlace.get(name)
    if (place === undefined) this.#byPlace.set(name, (place = { name, clients: 0 }))
    place.clients++
    client.place = place
  }

  #rejectionOf(
    { transport, ip, isBackend, token }: Arrival,
    listener: ClientOrigin['listener'],
  ): Rejection | undefined {
    const { config, publicLimits, users } = this.#server
    if (this.#closing || this.#closed.has(listener)) return 'shutdown'
    if (this.#isFull(listener, isBackend) && !this.#canMakeRoom(listener, token))
      return 'maxclients'
    const isWeb = comesByHttp(transport)
    const name = isWeb ? 'ws-max-connections-per-ip' : 'tcp-max-connections-per-ip'
    // `Login` applies the default, which counts only guests.
    const most = isWeb && publicLimits.sparesUsers(name) ? 0 : publicLimits.threshold(name)
    if (
      most > 0 &&
      ip !== '' &&
      transport !== 'http' &&
      (this.#byPlace.get(placeOf(transport, ip))?.clients ?? 0) >= most &&
      publicLimits.exceeded(name)
    ) {
      return 'address'
    }
    if (isWeb || transport === 'unix' || isLoopback(ip)) return undefined
    return config.boolean('protected-mode') && users.defaultIsOpen ? 'protected-mode' : undefined
  }

  /** Reports whether a newcomer has to take another's place. */
  #isFull(listener: ClientOrigin['listener'], isBackend = false): boolean {
    return this.#server.clients.sockets >= this.#slotsOf(listener, isBackend)
  }

  #slotsOf(listener: ClientOrigin['listener'], isBackend: boolean): number {
    const { config } = this.#server
    const most = config.integer('maxclients')
    if (listener === 'admin') return most + ADMIN_PLACES
    if (listener === 'resp' || isBackend) return most
    const reserve = Math.min(config.integer('maxclients-reserve'), most * LARGEST_RESERVE)
    return most - Math.floor(reserve)
  }

  /** The slots that are left, apart from the listener's connections that have yet to log in. */
  #freeSlots(listener: ClientOrigin['listener'], isBackend = false): number {
    const { size, unauthenticated } = this.#server.clients
    return this.#slotsOf(listener, isBackend) - size + unauthenticated.of(listener).size
  }

  #canMakeRoom(listener: ClientOrigin['listener'], token: string | undefined): boolean {
    // It would only be closed after its login, and could evict a user who is logging in.
    if (this.#freeSlots(listener) <= 0 && token && isGuestToken(claimsOf(token))) return false
    return (
      this.#server.clients.anyLingers ||
      this.#mayContend(listener) ||
      this.#oldestWithoutLogin(listener) !== undefined
    )
  }

  /** Reports whether a new connection may exceed the limit, because its login may take a guest's slot. */
  #mayContend(listener: ClientOrigin['listener']): boolean {
    const { guests, unauthenticated } = this.#server.clients
    const most = listener === 'admin' ? 0 : Math.min(guests.size, MAX_CONTENDERS)
    return unauthenticated.of(listener).size < most
  }

  /** Moves a signed-in user's connection from the rate of its address to that of the user, while the user is within it. */
  #chargeUser({ identity, isGuest, isWeb, origin }: Client): void {
    const { clock, publicLimits } = this.#server
    const name = 'http-connection-rate-per-ip'
    if (!isWeb || isGuest || !publicLimits.sparesUsers(name)) return
    const [perSecond, nowMs] = [publicLimits.threshold(name), clock.monotonicMs()]
    if (this.#userRates.admits(identity.user.name, perSecond, nowMs))
      this.#sharedRates.refund(splitAddress(origin.address).ip, perSecond, nowMs)
  }

  /** Closes one guest if a login exceeds the limit. A new guest displaces no other. */
  #evictGuestFor(client: Client): void {
    const { clients, peerLog } = this.#server
    const { isExposed, transport } = client.origin
    const listener = isExposed ? 'public' : client.origin.listener
    if (listener === 'admin' || this.#freeSlots(listener, transport === 'api') >= 0) return
    const guest = client.isGuest ? client : clients.guests.nextToEvict
    if (guest === undefined) return
    const { id, address } = guest.origin
    peerLog.write('guestEvicted', () => ({ id, address }))
    this.#close(guest, CLOSES.guestEvicted)
  }

  /** The client that gives way to a newcomer of a listener: a public WebSocket to anyone, an administrator's to another. */
  #oldestWithoutLogin(listener: ClientOrigin['listener']): Client | undefined {
    const { unauthenticated } = this.#server.clients
    const stranger = first(unauthenticated.of('public'))
    return stranger ?? (listener === 'admin' ? first(unauthenticated.of('admin')) : undefined)
  }

  #makeRoom(listener: ClientOrigin['listener'], { ip, isBackend }: Arrival): void {
    const { clients, config, users } = this.#server
    const { unauthenticated } = clients
    if (listener === 'public') {
      this.#makeRoomAt(ip)
      this.#keepBelow(config.integer('ws-max-unauthenticated'), unauthenticated.of('public'))
    } else if (listener === 'admin') {
      this.#keepBelow(ADMIN_UNAUTHENTICATED, unauthenticated.of('admin'))
    } else if (!users.defaultIsOpen) {
      this.#keepBelow(config.integer('tcp-max-unauthenticated'), unauthenticated.of('resp'))
    }
    if (!this.#isFull(listener, isBackend) || clients.hurryOldest()) return
    const oldest = this.#oldestWithoutLogin(listener)
    if (oldest && !this.#mayContend(listener)) this.#evict(oldest)
  }

  /** By default, an address may exceed its share of unauthenticated clients while the listener has room: they may be users who log in together. */
  #makeRoomAt(ip: string): void {
    const { clients, config, publicLimits } = this.#server
    const name = 'ws-max-unauthenticated-per-ip'
    const most = config.integer(name)
    const own = clients.unauthenticated.from(ip)
    if (!publicLimits.sparesUsers(name)) this.#keepBelow(most, own)
    else if (clients.unauthenticated.of('public').size >= config.integer('ws-max-unauthenticated'))
      this.#keepBelow(Math.max(most, own.size), own)
  }

  /** @param most 0 is no limit. */
  #keepBelow(most: number, waiting: ReadonlySet<Client>): void {
    if (most === 0) return
    // A limit that was lowered takes away several.
    for (const client of waiting) {
      if (waiting.size < most) return
      this.#evict(client)
    }
  }

  #evict(client: Client): void {
    this.#server.counters.unauthenticatedEvicted++
    this.#close(client, CLOSES.crowdedOut)
  }

  /** Closes a client, and its socket at once: its peer need not do anything for its place to be free. */
  #close(client: Client, cause: CodedCause): void {
    const { output, isWeb } = client
    if (!isWeb && !output.isBlocked) output.sink.write([Buffer.from(FULL, 'latin1')])
    client.close(cause)
    if (isWeb) output.sink.end(cause.close)
    this.#server.clients.hurry(client)
  }

  #left(client: Client): void {
    const { place } = client
    if (place !== undefined && --place.clients === 0) this.#byPlace.delete(place.name)
  }
}

function listenerOf({
  transport,
  listener = 'public',
  isExposed,
}: Arrival): ClientOrigin['listener'] {
  if (isExposed) return 'public'
  return comesByHttp(transport) ? listener : 'resp'
}

function first(clients: ReadonlySet<Client>): Client | undefined {
  for (const client of clients) return client
  return undefined
}

/** Who comes by HTTP counts apart from TCP and TLS, which count together. */
function placeOf(transport: TransportName, ip: string): string {
  return `${comesByHttp(transport) ? 'ws' : 'tcp'} ${networkOf(ip)}`
}
