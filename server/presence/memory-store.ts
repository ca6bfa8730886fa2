import type { Clock } from '../foundation/base/clock.ts'
import { SortedList } from '../foundation/base/sorted-list.ts'
import type { ErrorLine } from '../core/resp/reply-writer.ts'
import type { Events } from './events.ts'
import { Expiries } from './expiries.ts'
import {
  NOT_MEMBER,
  type LocalMember,
  type LocalRooms,
  type PresenceStore,
  type RoomListener,
  type ScanPage,
  type StateWrite,
} from './store.ts'

/** A smaller room is scanned from its start, which saves the memory of an index. */
const INDEXED_MEMBERS = 64

/** The rooms of a standalone server: its own members are all there are. */
export class MemoryPresenceStore implements PresenceStore {
  readonly isAvailable = true
  readonly problems = []
  readonly backlog = { reads: 0, writes: 0 }
  readonly #local: LocalRooms
  readonly #events: Events
  readonly #maxList: number
  /** The members of large rooms by serial, so that a scan finds its cursor. */
  readonly #indexes = new Map<string, SortedList<LocalMember>>()
  readonly #expiries: Expiries
  #listener: RoomListener | undefined

  constructor(local: LocalRooms, events: Events, maxList: number, clock: Clock) {
    this.#local = local
    this.#events = events
    this.#maxList = maxList
    this.#expiries = new Expiries(clock, (member) => this.#changeState(member, undefined))
  }

  start(): void {}

  stop(): Promise<void> {
    this.#expiries.stop()
    return Promise.resolve()
  }

  listen(listener: RoomListener): void {
    this.#listener = listener
  }

  put(member: LocalMember, isNew: boolean): void {
    const { room, user } = member
    const count = this.#countOf(room)
    if (isNew) this.#index(member, count)
    this.#listener?.changed(room, count, user, member)
    if (isNew) this.#events.joined(room, user, count)
  }

  remove(member: LocalMember): void {
    const { room, user } = member
    const count = this.#countOf(room)
    this.#expiries.set(member, undefined)
    if (count < INDEXED_MEMBERS / 2) this.#indexes.delete(room)
    this.#indexes.get(room)?.delete(member)
    this.#listener?.changed(room, count, user, undefined)
    this.#events.left(room, user, count)
  }

  watch(room: string): void {
    const count = this.#countOf(room)
    const members = count > this.#maxList ? undefined : (this.#local.room(room) ?? [])
    this.#listener?.snapshot(room, count, members)
  }

  unwatch(): void {}

  setState(room: string, user: string, write: StateWrite): boolean | ErrorLine {
    const member = this.#local.room(room)?.get(user)
    if (member === undefined) return NOT_MEMBER
    if (write.onlyIfUnset && member.state !== undefined) return false
    this.#expiries.set(member, write.ttlMs)
    this.#changeState(member, write.state)
    return true
  }

  count(rooms: readonly string[]): readonly number[] {
    return rooms.map((room) => this.#countOf(room))
  }

  /** The cursor is the serial of the last member returned, so members that stay are returned once, even if others leave. */
  scan(room: string, cursor: string, count: number): ScanPage {
    const members: (readonly [string, LocalMember])[] = []
    let last = Number(cursor)
    const indexed = this.#indexes.get(room)?.from(({ serial }) => serial > last)
    for (const member of indexed ?? this.#local.room(room)?.values() ?? []) {
      if (member.serial <= last) continue
      if (members.length === count) return { cursor: String(last), members }
      members.push([member.user, member])
      last = member.serial
    }
    return { cursor: '0', members }
  }

  #changeState(member: LocalMember, state: string | undefined): void {
    if (member.state === state) return
    member.state = state
    this.put(member, false)
  }

  #index(member: LocalMember, count: number): void {
    const known = this.#indexes.get(member.room)
    known?.add(member)
    if (known || count < INDEXED_MEMBERS) return
    const index = new SortedList<LocalMember>((a, b) => a.serial - b.serial)
    for (const one of this.#local.room(member.room)?.values() ?? []) index.add(one)
    this.#indexes.set(member.room, index)
  }

  #countOf(room: string): number {
    return this.#local.room(room)?.size ?? 0
  }
}
