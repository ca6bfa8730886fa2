import type { RespcastClient } from '../../client/client.ts'
import type { Room } from '../../client/presence/room.ts'
import type { PresenceMember, PresenceOptions, StateOptions } from '../../client/presence/types.ts'
import type { BindingOptions, Handle } from '../../client/registry/handle.ts'
import type { Bytes, Denial, Pause, SubscriptionStatus } from '../../client/types.ts'
import type { AnyClient } from './channel-store.ts'
import { LingeringStore, retryWhenAllowed } from './lingering-store.ts'

/** State of a room, as components see it. Each change makes a new object. */
export interface PresenceState<Info = unknown> {
  /** `denied` also where the server rejected the watch from the start; it is tried again when a token is accepted. */
  readonly status: SubscriptionStatus
  /** By user. Undefined with `countOnly`, and while the room is too large to list. */
  readonly members: ReadonlyMap<string, PresenceMember<Info>> | undefined
  readonly count: number
  /** The last denial, until the room is live again. */
  readonly denial: Denial | undefined
  /** The temporary error that keeps the room `pending`. */
  readonly paused: Pause | undefined
  /** Sets the user's state, as `PresenceRoom.setState` does. Rejects without a name, or with `enabled: false`. */
  readonly setState: (state: string, options?: StateOptions) => Promise<void>
  /** Asks again for a room that is `denied`. The outcome shows in `status`. */
  readonly retry: () => void
}

/** The {@link PresenceState} that the bindings return. */
export interface PresenceSnapshot<Info = unknown> extends PresenceState<Info> {
  /** True until the first list or count has arrived, or the room was denied. */
  readonly loading: boolean
  /** Why the room or the whole login is denied, as text for people: the moderator's message, if there is one. */
  readonly error?: string | undefined
}

/** A type of its own, so that a {@link PresenceSnapshot} that an application builds needs no further field. */
export interface PresenceResult<Info = unknown> extends PresenceSnapshot<Info> {
  /** The ids of the members, such as `42`. Empty if there is no list of `members`. */
  readonly subjects: readonly string[]
}

/** Options of a room, as the bindings take them. */
export interface PresenceStoreOptions {
  /** False: nothing is watched, and the status is `pending`. Default true. */
  readonly enabled?: boolean
  /** Receives only the number of members. */
  readonly countOnly?: boolean | undefined
  /** Also subscribes to the channel, which makes the user a member. */
  readonly join?: boolean | undefined
}

/** The members of one channel as a store, for the bindings of React, Vue and Svelte. */
export class PresenceStore<Info> extends LingeringStore<PresenceResult<Info>> {
  protected override readonly withoutLogin: Partial<PresenceResult<Info>>
  readonly #client: AnyClient
  readonly #name: Bytes | null | undefined
  readonly #countOnly: boolean
  readonly #joins: boolean
  #room: Room | undefined
  #membership: Handle | undefined
  /** A state that was set before the room was watched. */
  #early: string | undefined
  #endRetries: () => void = () => undefined

  /** @param name Undefined or null: not known yet. */
  constructor(
    client: AnyClient,
    name: Bytes | null | undefined,
    { enabled = true, countOnly = false, join = false }: PresenceStoreOptions,
  ) {
    const empty = {
      members: countOnly ? undefined : new Map<string, never>(),
      subjects: [],
      count: 0,
    }
    super(client, enabled ? name : undefined, {
      status: 'pending',
      ...empty,
      denial: undefined,
      paused: undefined,
      loading: true,
      setState: (state, options) => this.#setState(state, options),
      retry: () => this.retry(this.#membership, this.#room),
    })
    this.withoutLogin = empty
    this.#client = client
    this.#name = enabled ? name : undefined
    this.#countOnly = countOnly
    this.#joins = join
  }

  protected start(): void {
    if (this.#room || this.#name === null || this.#name === undefined) return
    this.#endRetries = retryWhenAllowed(
      this.#client,
      () => this.#membership,
      () => this.#room,
    )
    // Before the watch, so that the first list has the user.
    if (this.#joins) this.#membership = this.#join(this.#name)
    const options: PresenceOptions<Info> & BindingOptions = {
      countOnly: this.#countOnly,
      ...this.binding,
      on: {
        change: ({ members, count }) => {
          const subjects = Array.from(
            members?.values() ?? [],
            ({ subject, user }) => subject ?? user,
          )
          this.change({ members, subjects, count, loading: false })
        },
        status: (status) => this.#status(status),
        denied: (denial) => this.denied(denial),
        paused: (paused) => this.change({ paused }),
      },
    }
    const room = (this.#client as RespcastClient).presence<Info>(this.#name, options)
    // Only the class has the `retry` that causes no token request.
    this.#room = room as unknown as Room
    this.#status(room.status)
    const early = this.#early
    this.#early = undefined
    // Its caller has had its answer.
    if (early !== undefined) this.#setState(early).catch((error: unknown) => console.error(error))
  }

  #join(name: Bytes): Handle {
    // A denial of the channel usually comes with one of the room. Otherwise the client prints it.
    const options: { codec: 'bytes' } & BindingOptions = {
      codec: 'bytes',
      overlooksGaps: () => false,
      showsDenial: () => this.state.denial !== undefined,
      rendered: () => this.decided(),
    }
    const subscription = (this.#client as RespcastClient).subscribe(name, () => undefined, options)
    return subscription as unknown as Handle
  }

  async #setState(state: string, options?: StateOptions): Promise<void> {
    if (this.#name === null || this.#name === undefined)
      throw new Error('Cannot set a state: the room is not being watched')
    // The effects of a child run before those of its parent, which watch the room and subscribe.
    await Promise.resolve()
    if (this.#room) return this.#room.setState(state, options)
    // A state with a TTL would be shown at the wrong time.
    this.#early = options?.ttlMs === undefined ? state : undefined
  }

  protected stop(): void {
    this.#endRetries()
    const room = this.#room
    this.#room = undefined
    void room?.close()
    void this.#membership?.unsubscribe()
    this.#membership = undefined
  }

  #status(status: SubscriptionStatus): void {
    this.changeStatus(status, this.#room !== undefined)
  }
}
