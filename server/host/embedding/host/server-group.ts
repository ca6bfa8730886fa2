import { Server } from 'node:http'
import type { AddressInfo } from 'node:net'
import { REQUEST_EVENTS } from '../divert.ts'
import { publicAddressOf } from './listener.ts'

/** The owner's own view of its servers. */
export interface GroupMembers {
  readonly members: ReadonlyMap<Server, unknown>
  /** The process has had a server of the application. */
  readonly hasServed: boolean
}

/**
 * Stands in for servers that come and go, so that one Respcast can run on it. It never listens itself. `emit` reports whether
 * Respcast has taken a request.
 */
export class ServerGroup extends Server {
  readonly members: ReadonlyMap<Server, unknown>

  constructor(servers: GroupMembers) {
    super()
    this.members = servers.members
    Object.defineProperty(this, 'listening', { get: () => servers.hasServed })
  }

  /** That of a member on a public interface, if there is one: it decides which configurations are safe. */
  override address(): AddressInfo | string | null {
    const all = [...this.members.keys()]
    return (all.find((each) => publicAddressOf(each)) ?? all[0])?.address() ?? null
  }

  override closeIdleConnections(): void {
    // HTTP/2 servers lack the method.
    for (const member of this.members.keys()) if (!member.listening) member.closeIdleConnections?.()
  }

  override emit(event: string, ...args: unknown[]): boolean {
    return !REQUEST_EVENTS.has(event) && super.emit(event, ...args)
  }
}

/** Reports whether a server is `host` or one of its members. */
export function isServedBy(host: Server, server: unknown): boolean {
  return server === host || (host instanceof ServerGroup && host.members.has(server as Server))
}

/** The servers that `host` stands for. */
export function serversOf(host: Server): Server[] {
  return host instanceof ServerGroup ? [...host.members.keys()] : [host]
}
