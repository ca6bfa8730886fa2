import type { Denial, Pause, SubscriptionStatus } from '../types.ts'

/** A user in a room, however many connections it has. */
export interface PresenceMember<Info = unknown> {
  /** The verified user: `jwt:42`. */
  readonly user: string
  /** The subject of the user's token: `42`. The client always sets it; a member that you build may omit it. */
  readonly subject?: string
  /** The `respcast.info` claim of the user's token. */
  readonly info: Info | undefined
  /** The text that the user last set. It is not verified. */
  readonly state: string | undefined
}

/** The differences from the last list of members. The arrays are empty while the room is only counted. */
export interface PresenceChange<Info = unknown> {
  readonly joined: readonly PresenceMember<Info>[]
  readonly left: readonly PresenceMember<Info>[]
  /** Members with a new `info` or `state`. */
  readonly changed: readonly PresenceMember<Info>[]
  readonly members: ReadonlyMap<string, PresenceMember<Info>> | undefined
  readonly count: number
}

/** Events of a room: name → `detail` of the event. */
export interface PresenceEvents<Info = unknown> {
  /** The first list or count has arrived, or it has changed. */
  readonly change: PresenceChange<Info>
  readonly status: SubscriptionStatus
  readonly denied: Denial
  readonly paused: Pause
}

/** Listeners to the events of a room. */
export type PresenceListeners<Info = unknown> = {
  readonly [Name in keyof PresenceEvents]?: (detail: PresenceEvents<Info>[Name]) => void
}

/** Options of `client.presence`. */
export interface PresenceOptions<Info = unknown> {
  /** Receives only the number of members. */
  readonly countOnly?: boolean | undefined
  /** Closes the room when it is aborted. */
  readonly signal?: AbortSignal
  /** Listeners by event. Unlike `addEventListener` they need no `EventTarget`, which React Native may lack. */
  readonly on?: PresenceListeners<Info>
}

/** Options of `setState`. */
export interface StateOptions {
  /** The server clears the state after this many milliseconds, even if the page is gone by then. */
  readonly ttlMs?: number | undefined
}

/** A live view of the members of a channel. While it is `pending`, `members` and `count` are the last known values. A denied room is empty. */
export interface PresenceRoom<Info = unknown> {
  /** The channel, read as UTF-8 for display. */
  readonly name: string
  /** By user; a new Map after each change. Undefined with `countOnly`, and while the room is too large to list. */
  readonly members: ReadonlyMap<string, PresenceMember<Info>> | undefined
  readonly count: number
  readonly status: SubscriptionStatus
  /** Resolves with the first list or count; rejects with a `DeniedError` or `ClosedError`. Need not be awaited. */
  readonly ready: Promise<void>
  /**
   * Sets the user's state, at most 512 bytes. Without a connection, or while the subscription is pending, it is kept for then. If the
   * server forgets it with the member, it is sent again, unless another page of the user has replaced it. `PRESENCE SET`.
   *
   * @throws {RespcastError} `ReplyError` (`NOTMEMBER` without a subscription); `ClosedError` if the room has ended.
   */
  setState(state: string, options?: StateOptions): Promise<void>
  /** Stops watching. The user stays a member while subscribed. Never rejects. */
  close(): Promise<void>
  /** Asks again after a denial. @returns `ready`, which a new request renews. */
  retry(): Promise<void>
  /** As in `EventTarget`. */
  addEventListener<Name extends keyof PresenceEvents>(
    name: Name,
    listener: (event: CustomEvent<PresenceEvents<Info>[Name]>) => void,
    options?: boolean | { once?: boolean; signal?: AbortSignal },
  ): void
  removeEventListener<Name extends keyof PresenceEvents>(
    name: Name,
    listener: (event: CustomEvent<PresenceEvents<Info>[Name]>) => void,
  ): void
  /** The same as `close()`, for `await using`. */
  [Symbol.asyncDispose](): Promise<void>
}
