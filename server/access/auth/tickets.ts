import { mayEverRun } from '../acl/authorize.ts'
import type { CommandCatalog } from '../acl/catalog.ts'
import { generatePassword, hashPassword } from '../acl/password.ts'
import type { UserChange, UserTable } from '../acl/users.ts'
import type { Clock } from '../../foundation/base/clock.ts'
import type { Client } from '../client/client.ts'
import type { ClientTable } from '../client/clients.ts'

/** Lifetime of a ticket that no open connection uses. */
const IDLE_MS = 30 * 60_000

/** Lifetime of a ticket, however much it is used. */
const LIFETIME_MS = 12 * 3_600_000

const MAX_TICKETS = 1_024

/** Keeps one user from evicting the tickets of the others. */
const MAX_TICKETS_PER_USER = 32

/** Times are wall-clock milliseconds, which keep running while the machine is suspended. */
interface Ticket {
  readonly user: string
  readonly issuedMs: number
  /** When a connection last stopped using it. */
  releasedMs: number
  /** Open connections that requested it or logged in with it. */
  holders: number
}

/** The login of a WebSocket on the admin listener. */
interface AdminLogin {
  readonly user: string
  /** Only a password earns a ticket. Otherwise a ticket could renew itself forever. */
  readonly byPassword: boolean
  readonly ticket: Ticket | undefined
}

interface TicketsHost {
  readonly clients: Pick<ClientTable, 'onClosed'>
  readonly clock: Clock
  readonly table: { readonly catalog: CommandCatalog }
  readonly users: Pick<UserTable, 'onChange'>
}

/**
 * Session tickets: random secrets that replace a user's password on the admin listener's WebSocket, so that the console
 * survives a reload without storing the password.
 */
export class Tickets {
  readonly #host: TicketsHost
  /** By the hash of the secret, oldest first. */
  readonly #tickets = new Map<string, Ticket>()
  readonly #logins = new Map<Client, AdminLogin>()

  constructor(host: TicketsHost) {
    this.#host = host
    host.clients.onClosed((client) => this.noteLogout(client))
    host.users.onChange((changes) => {
      for (const change of changes) if (this.#endsTickets(change)) this.#revokeUser(change.name)
      return 0
    })
  }

  /** Reports whether a secret is a ticket that logs this client in as `user`. */
  accepts(client: Client, user: string, secret: string): boolean {
    if (!isAdminWebSocket(client)) return false
    const ticket = this.#tickets.get(hashPassword(secret))
    return ticket?.user === user && !this.#isExpired(ticket)
  }

  /** Records a successful login. @param ticket The accepted ticket; undefined for a password. */
  noteLogin(client: Client, user: string, ticket: string | undefined): void {
    if (!isAdminWebSocket(client)) return
    const byPassword = ticket === undefined
    const held = byPassword ? undefined : this.#tickets.get(hashPassword(ticket))
    this.#setLogin(client, { user, byPassword, ticket: held })
  }

  /** Records that a client's login has ended. Its ticket starts to idle. */
  noteLogout(client: Client): void {
    const ticket = this.#logins.get(client)?.ticket
    this.#logins.delete(client)
    if (!ticket) return
    ticket.holders--
    ticket.releasedMs = this.#host.clock.wallMs()
  }

  /** Returns a new ticket, or undefined unless the client logged in on the admin WebSocket with a password that is still current. */
  issue(client: Client): string | undefined {
    const login = this.#logins.get(client)
    if (!login?.byPassword) return undefined
    const { user } = login
    this.#makeRoom(user)
    const nowMs = this.#host.clock.wallMs()
    const ticket = { user, issuedMs: nowMs, releasedMs: nowMs, holders: 0 }
    const secret = generatePassword()
    this.#tickets.set(hashPassword(secret), ticket)
    this.#setLogin(client, { ...login, ticket })
    return secret
  }

  /** Revokes a ticket. @returns Whether it existed. */
  revoke(secret: string): boolean {
    return this.#tickets.delete(hashPassword(secret))
  }

  #setLogin(client: Client, login: AdminLogin): void {
    this.noteLogout(client)
    this.#logins.set(client, login)
    if (login.ticket) login.ticket.holders++
  }

  #isExpired({ issuedMs, releasedMs, holders }: Ticket): boolean {
    const nowMs = this.#host.clock.wallMs()
    return nowMs - issuedMs >= LIFETIME_MS || (holders === 0 && nowMs - releasedMs >= IDLE_MS)
  }

  #makeRoom(user: string): void {
    const own: string[] = []
    for (const [hash, ticket] of this.#tickets) {
      if (this.#isExpired(ticket)) this.#tickets.delete(hash)
      else if (ticket.user === user) own.push(hash)
    }
    const isOwnFull = own.length >= MAX_TICKETS_PER_USER
    if (!isOwnFull && this.#tickets.size < MAX_TICKETS) return
    const [oldest = ''] = isOwnFull ? own : this.#tickets.keys()
    this.#tickets.delete(oldest)
  }

  #endsTickets({ before, after }: UserChange): boolean {
    if (!before || before === after) return false
    if (!after?.enabled) return true
    if (before.passwords.toSorted().join() !== after.passwords.toSorted().join()) return true
    // Without the command, the user could not revoke a ticket at logout.
    return !mayEverRun(after, this.#host.table.catalog.get('respcast|ticket'))
  }

  #revokeUser(name: string): void {
    for (const [hash, { user }] of this.#tickets) if (user === name) this.#tickets.delete(hash)
    // A connection outlives its password, but must not trade the old login for a new ticket.
    for (const [client, { user }] of this.#logins) if (user === name) this.#logins.delete(client)
  }
}

function isAdminWebSocket(client: Client): boolean {
  return client.isWebSocket && client.origin.listener === 'admin'
}
