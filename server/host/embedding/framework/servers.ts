import type { Server } from 'node:http'
import type { AddressInfo } from 'node:net'
import { atEndOfTurn } from '../../../foundation/base/clock.ts'
import { isReferenced } from '../../../net/transport/raw-socket.ts'
import type { GroupMembers } from '../host/server-group.ts'
import { adopt, isAvailable, openServers, watchServers, type RequestEvent } from './adopt.ts'
import { isBuild } from './environment.ts'

/** The owner of {@link Servers}. */
interface ServersHost {
  /** The option `server`. */
  named(): Server | number | undefined
  /** With its final slash. */
  prefix(): string
  /** The application has a further server. */
  onServer(server: Server | undefined): void
  serve(server: Server, event: RequestEvent, pass: () => void): void
  onClose(closing: Closing): Promise<void>
}

/** A server whose `close` has been called. */
export interface Closing {
  readonly hasPages: boolean
  /** No other server of the application listens. */
  readonly isLast: boolean
  /** Resolves when its last connection has ended. */
  readonly drained: Promise<void>
}

interface Member {
  readonly release: () => void
  /** It has had a request below the prefix. */
  hasPages: boolean
}

/** The HTTP servers of a process. It adopts all that `embed` may use, and tells the application's own from those of tools. */
export class Servers implements GroupMembers {
  /** With those that are closing. */
  readonly members = new Map<Server, Member>()
  /** `closed` from when the last server has drained until there is another. */
  phase: 'none' | 'open' | 'closed' = 'none'
  readonly #host: ServersHost

  constructor(host: ServersHost) {
    this.#host = host
    watchServers((server) => this.#adopt(server))
  }

  get hasServed(): boolean {
    return this.phase !== 'none'
  }

  get isListening(): boolean {
    return this.members.keys().some((server) => server.listening && this.#isOwn(server))
  }

  /** Applies a new call of `embed`. */
  review(): void {
    if (this.phase === 'closed') this.phase = 'open'
    for (const server of this.members.keys()) if (!this.#wants(server)) this.#release(server)
    const named = this.#host.named()
    if (typeof named === 'object' && isAvailable(named)) this.#adopt(named)
  }

  /** Finds a server that has shown no sign of life since `embed` was called, as when its current request has loaded the module. */
  search(): void {
    if (this.hasServed) return
    for (const server of openServers()) this.#adopt(server)
    for (const server of this.members.keys()) this.#count(server)
  }

  /** Takes other proof of a server, such as a request to the token route. */
  prove(): void {
    this.search()
    if (this.hasServed) return
    this.phase = 'open'
    this.#host.onServer(undefined)
  }

  #wants(server: Server): boolean {
    const named = this.#host.named() ?? server
    return named === server || named === (server.address() as AddressInfo | null)?.port
  }

  /** A metrics exporter's server is unreferenced, and a build may render its pages through one. */
  #isOwn(server: Server): boolean {
    if (this.members.get(server)?.hasPages) return true
    return !isBuild() && (this.#host.named() !== undefined || isReferenced(server))
  }

  #adopt(server: Server): void {
    if (!this.#wants(server)) return
    const release = adopt(server, {
      claims: ({ url = '' }) => url.startsWith(this.#host.prefix()),
      serve: (event, pass) => {
        const isFirst = !member.hasPages
        member.hasPages = true
        if (isFirst) this.#count(server)
        this.#host.serve(server, event, pass)
      },
      onClose: (drained) => this.#onClose(server, member, drained),
    })
    const member = { release, hasPages: false }
    this.members.set(server, member)
    // `unref` may follow `listen`.
    if (this.phase === 'closed') this.#count(server)
    else atEndOfTurn(() => this.#count(server))
  }

  #count(server: Server): void {
    if (!this.members.has(server) || !server.listening || !this.#isOwn(server)) return
    this.phase = 'open'
    this.#host.onServer(server)
  }

  async #onClose(server: Server, { hasPages }: Member, connections: Promise<void>): Promise<void> {
    const others = this.members.keys().filter((other) => other !== server)
    const hasOthers = others.some((other) => other.listening && this.#isOwn(other))
    const isLast = this.hasServed && this.#isOwn(server) && !hasOthers
    const drained = connections.then(() => {
      if (!server.listening) this.#release(server)
      if (isLast && !this.isListening) this.phase = 'closed'
    })
    await this.#host.onClose({ hasPages, isLast, drained })
  }

  #release(server: Server): void {
    this.members.get(server)?.release()
    this.members.delete(server)
  }
}
