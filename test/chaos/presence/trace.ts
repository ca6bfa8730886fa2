/** The gateways' `presence-grace` and `upstream-lease`. */
export const GRACE_MS = 6_000
export const LEASE_MS = 10_000
/** The time that a change may take to reach a watcher on a busy machine. It is well below the grace period, so that the two can be told apart. */
export const SLACK_MS = 3_000
/** The members of a dead or cut-off gateway are gone after this time. */
export const LAPSE_MS = LEASE_MS + GRACE_MS + SLACK_MS

export const BUSY_ROOMS = ['lobby:1', 'lobby:2'] as const
/** Only operations use it. In a busy room, the next change makes a gateway notice a wrong list. */
export const QUIET_ROOM = 'lobby:quiet'
export const ROOMS = [...BUSY_ROOMS, QUIET_ROOM] as const

/** One connection's subscription to its user's room. A time is Infinity if that did not happen. */
export interface Tab {
  readonly gateway: number
  readonly sentMs: number
  confirmedMs: number
  /** UNSUBSCRIBE was sent. */
  leavingMs: number
  /** UNSUBSCRIBE was confirmed. */
  leftMs: number
  closedMs: number
}

/** A `PRESENCE SET`. */
export interface StateWrite {
  readonly state: string
  readonly sentMs: number
  /** Infinity unless it was accepted. */
  acceptedMs: number
}

/** A token user. Each has one room, and its name is not used again. */
export interface User {
  readonly name: string
  readonly room: string
  readonly tabs: Tab[]
  readonly writes: StateWrite[]
  /** TOKEN REVOKE was sent. */
  revokingMs: number
  /** The revocation was stored in the upstream. */
  revokedMs: number
}

/** Info and state by user. */
export type Listing = Readonly<Record<string, readonly (string | null)[]>>

/** One connection that watches a room. */
export interface Watch {
  readonly gateway: number
  readonly room: string
  /** The users that it lists after each push. */
  readonly views: { readonly atMs: number; readonly users: readonly string[] }[]
  /** Pushes that do not fit the ones before them. */
  readonly errors: { readonly atMs: number; readonly text: string }[]
  closedMs: number
}

/** A join or a leave, as a backend receives it. */
export interface MemberEvent {
  readonly atMs: number
  readonly kind: 'join' | 'leave'
  readonly user: string
}

/** One connection to the upstream that receives member events. */
export interface Listener {
  readonly events: MemberEvent[]
  closedMs: number
}

/** A room while its members rest: as `PRESENCE SCAN` lists it, and as each gateway's watcher does. */
export interface Census {
  readonly room: string
  readonly startedMs: number
  readonly endedMs: number
  /** Undefined if the scan failed, or if the watcher has no snapshot. */
  readonly scanned: Listing | undefined
  readonly watched: readonly (Listing | undefined)[]
}

/** A fault, until all gateways are ready again. */
export interface Disturbance {
  /** Their indexes. */
  readonly gateways: readonly number[]
  /**
   * - `delay`: they lose time or connections.
   * - `exit`: their processes end.
   * - `isolation`: they cannot reach the upstream until `isolatedUntilMs`.
   * - `loss`: the upstream may lose writes.
   */
  readonly kind: 'delay' | 'exit' | 'isolation' | 'loss'
  readonly startedMs: number
  readonly isolatedUntilMs?: number
  endedMs: number
}

/** Everything that a run has observed of presence. */
export class PresenceTrace {
  readonly users: User[] = []
  readonly watches: Watch[] = []
  readonly listeners: Listener[] = []
  readonly censuses: Census[] = []
  readonly disturbances: Disturbance[] = []
  /** Nothing later is checked. */
  endedMs = Infinity
}
