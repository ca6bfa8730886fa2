import { Client } from '../access/client/client.ts'
import type { Registry } from '../core/pubsub/registry.ts'
import type { LeaveCause, SubscriptionEvent } from '../core/pubsub/subscriber.ts'
import type { CompiledGrant } from '../access/token/grant/grants.ts'
import type { SessionChange, TokenSessions } from '../access/token/session/sessions.ts'
import { Graces, type ClosedSubscription, type GracesParts } from './graces.ts'
import type { LocalMember, LocalRooms, PresenceStore } from './store.ts'

/** The subscriptions that make a member. */
const SPACES = ['channel', 'follow'] as const

/** What a member takes in an upstream besides its texts, roughly. */
const MEMBER_BYTES = 200

interface Member extends LocalMember {
  subscriptions: number
  /** Its part of {@link Members.bytes}. */
  bytes: number
}

export interface MembersParts extends GracesParts {
  readonly registry: Registry
  readonly tokens: Pick<TokenSessions, 'onChange' | 'revocations'>
  readonly hasRule: (room: string) => boolean
}

/** Derives this server's members from its subscriptions: one for each token user and room, however many connections it has. */
export class Members implements LocalRooms {
  /** Users in rooms: one user counts once for each room. */
  size = 0
  /** An estimate of the members' memory in an upstream. */
  bytes = 0
  readonly #parts: MembersParts
  readonly #rooms = new Map<string, Map<string, Member>>()
  /** Outlives the session, since a closed client's subscriptions end after it. */
  readonly #grants = new WeakMap<Client, CompiledGrant>()
  readonly #graces: Graces
  #store: Pick<PresenceStore, 'put' | 'remove'> | undefined
  #serial = 0

  constructor(parts: MembersParts) {
    this.#parts = parts
    this.#graces = new Graces(parts, this, (member) => this.#removeIfGone(member))
  }

  get roomCount(): number {
    return this.#rooms.size
  }

  /** Begins to report members to a store. */
  track(store: Pick<PresenceStore, 'put' | 'remove'>): void {
    const { registry, tokens } = this.#parts
    this.#store = store
    registry.listen({
      joined: (event) => this.#subscriptionChanged(event, undefined),
      left: (event, cause) => this.#subscriptionChanged(event, cause),
    })
    tokens.onChange((change) => this.#sessionChanged(change))
  }

  stop(): void {
    this.#graces.stop()
  }

  /** Removes every member, in its grace period or not. */
  clear(): void {
    for (const room of this.#rooms.values()) {
      for (const member of room.values()) {
        member.subscriptions = 0
        this.#graces.cancel(member)
        this.#removeIfGone(member)
      }
    }
  }

  room(name: string): ReadonlyMap<string, LocalMember> | undefined {
    return this.#rooms.get(name)
  }

  /** Counts a member with its largest state so far, because one with a TTL ends unseen. */
  countState(room: string, user: string, stateBytes: number): void {
    const member = this.#rooms.get(room)?.get(user)
    if (member === undefined) return
    const texts = room.length + 2 * user.length + (member.info?.length ?? 0) + stateBytes
    const growth = Math.max(0, MEMBER_BYTES + texts - member.bytes)
    member.bytes += growth
    this.bytes += growth
  }

  *all(): IterableIterator<LocalMember> {
    for (const room of this.#rooms.values()) yield* room.values()
  }

  #subscriptionChanged(event: SubscriptionEvent, cause: LeaveCause | undefined): void {
    const { space, name, subscriber } = event
    if ((space !== 'channel' && space !== 'follow') || !(subscriber instanceof Client)) return
    const grant = this.#grants.get(subscriber)
    if (grant === undefined || !this.#parts.hasRule(name)) return
    if (cause === undefined) return this.#join(name, grant, 1)
    const isGraceful = cause === 'disconnected' && subscriber.closeCause?.name !== 'revoked'
    const { identity, overlay } = subscriber
    this.#leave(name, grant, isGraceful ? { identity, overlay, grant, space } : undefined)
  }

  #sessionChanged({ client, before, after }: SessionChange): void {
    if (client.closed) return
    if (after) this.#grants.set(client, after)
    else this.#grants.delete(client)
    const isRefresh = before?.userName === after?.userName
    for (const space of SPACES) {
      for (const room of client.subscriptions.names(space).keys()) {
        if (!this.#parts.hasRule(room)) continue
        if (before && !isRefresh) this.#leave(room, before, undefined)
        if (after) this.#join(room, after, isRefresh ? 0 : 1)
      }
    }
  }

  #join(room: string, { userName: user, token }: CompiledGrant, subscriptions: number): void {
    const { info } = token.claimed
    const members = this.#rooms.get(room) ?? new Map<string, Member>()
    const known = members.get(user)
    if (known) {
      known.subscriptions += subscriptions
      // The new connection replaces the closed one, so that it alone decides when the user leaves.
      if (subscriptions > 0) this.#graces.cancel(known)
      if (known.info === info) return
      known.info = info
      this.#store?.put(known, false)
      return
    }
    const member = {
      room,
      user,
      info,
      state: undefined,
      serial: ++this.#serial,
      subscriptions,
      bytes: 0,
    }
    this.#rooms.set(room, members.set(user, member))
    this.size++
    this.countState(room, user, 0)
    this.#store?.put(member, true)
  }

  #leave(room: string, { userName }: CompiledGrant, closed: ClosedSubscription | undefined): void {
    const member = this.#rooms.get(room)?.get(userName)
    if (member === undefined) return
    member.subscriptions--
    if (closed) this.#graces.begin(member, closed)
    this.#removeIfGone(member)
  }

  #removeIfGone({ room, user }: LocalMember): void {
    const members = this.#rooms.get(room)
    const member = members?.get(user)
    if (member === undefined || member.subscriptions > 0 || this.#graces.has(member)) return
    members?.delete(user)
    if (members?.size === 0) this.#rooms.delete(room)
    this.size--
    this.bytes -= member.bytes
    this.#store?.remove(member)
  }
}
