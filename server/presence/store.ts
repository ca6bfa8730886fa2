import { MAX_STATE_BYTES, MAX_STATE_TTL_MS } from '../../shared/protocol/state-limits.ts'
import type { Eventually } from '../foundation/base/eventually.ts'
import type { ErrorLine } from '../core/resp/reply-writer.ts'

export { MAX_STATE_BYTES, MAX_STATE_TTL_MS }
/** For errors. */
export const STATE_TTL_RANGE = `an integer from 1 to ${MAX_STATE_TTL_MS} (milliseconds)`

export function isStateTtl(ms: number): boolean {
  return ms >= 1 && ms <= MAX_STATE_TTL_MS
}

export const NOT_MEMBER = 'NOTMEMBER subscribe first'
export const UNAVAILABLE = 'TRYAGAIN presence is not available'

/** What watchers see of a member. Rooms, users and these values are byte strings. */
export interface Profile {
  /** The JSON text of the token's `info` claim. */
  readonly info: string | undefined
  readonly state: string | undefined
}

/** A user in a room, as far as this server's connections go. */
export interface LocalMember extends Profile {
  readonly room: string
  readonly user: string
  info: string | undefined
  state: string | undefined
  /** Rises with each member of this server, so it orders a room. */
  readonly serial: number
}

/** What PRESENCE SET asks for. */
export interface StateWrite {
  readonly state: string
  /** Undefined keeps the state until it is replaced or the user leaves. */
  readonly ttlMs: number | undefined
  /** NX: a member that has a state keeps it, and its TTL. */
  readonly onlyIfUnset: boolean
}

/** The members of this server. */
export interface LocalRooms {
  /** In the order in which they joined. */
  room(name: string): ReadonlyMap<string, LocalMember> | undefined
  all(): Iterable<LocalMember>
}

export interface ScanPage {
  /** `0` after the last page. */
  readonly cursor: string
  readonly members: readonly (readonly [user: string, profile: Profile])[]
}

/** Receives the state of watched rooms. A snapshot and the changes after it add up to the room. */
export interface RoomListener {
  /** @param members Undefined if there are more than `presence-max-list`. */
  snapshot(
    room: string,
    count: number,
    members: Iterable<readonly [string, Profile]> | undefined,
  ): void
  /** @param profile Undefined if the user has left. */
  changed(room: string, count: number, user: string, profile: Profile | undefined): void
  /** Changes may be missed from now on. Each watched room gets another snapshot later. */
  interrupted(): void
}

/** The rooms of all gateways, or of a standalone server. */
export interface PresenceStore {
  /** While it is not, watchers get nothing; afterwards they get snapshots. */
  readonly isAvailable: boolean
  /** Sentences for `/readyz`. */
  readonly problems: readonly string[]
  /** The reads, most of which subscribe to a room, and the changes that wait for their turn at the upstream. */
  readonly backlog: { readonly reads: number; readonly writes: number }
  start(): void
  stop(): Promise<void>
  listen(listener: RoomListener): void
  /** A user's first subscription here, or new info. */
  put(member: LocalMember, isNew: boolean): void
  /** The end of a user's last subscription here, and of its grace period. */
  remove(member: LocalMember): void
  /** Reports a room to the listener, beginning with a snapshot. Calling it again asks for another snapshot. */
  watch(room: string): void
  unwatch(room: string): void
  /** @returns Whether the state is set. */
  setState(room: string, user: string, write: StateWrite): Eventually<boolean | ErrorLine>
  count(rooms: readonly string[]): Eventually<readonly number[] | ErrorLine>
  scan(room: string, cursor: string, count: number): Eventually<ScanPage | ErrorLine>
}
