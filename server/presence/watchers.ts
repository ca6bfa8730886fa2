import type { Clock, Timer } from '../foundation/base/clock.ts'
import type { Scheduler } from '../foundation/base/scheduler.ts'
import type { Registry } from '../core/pubsub/registry.ts'
import type { Subscriber } from '../core/pubsub/subscriber.ts'
import { WatchedRoom } from './room.ts'
import type { PresenceStore } from './store.ts'

/** Changes are merged for this long. */
const MERGE_MS = 100

interface WatchersParts {
  readonly clock: Clock
  readonly registry: Registry
  readonly scheduler: Scheduler
  readonly store: PresenceStore
  readonly maxList: number
}

/** All watches. The registry holds them in its `watch` space, so that limits, revocations and disconnects treat them as subscriptions. */
export class Watchers {
  /** One client counts once for each room. */
  size = 0
  readonly #parts: WatchersParts
  readonly #rooms = new Map<string, WatchedRoom>()
  readonly #pending = new Set<WatchedRoom>()
  #timer: Timer | undefined

  constructor(parts: WatchersParts) {
    this.#parts = parts
    parts.store.listen({
      snapshot: (name, count, members) => {
        const room = this.#rooms.get(name)
        room?.replace(count, members)
        if (room) this.#flush(room, parts.clock.monotonicMs())
      },
      changed: (name, count, user, profile) => {
        const room = this.#rooms.get(name)
        room?.change(count, user, profile)
        if (room) this.#flushSoon(room)
      },
      interrupted: () => {
        for (const room of this.#rooms.values()) room.forget()
      },
    })
    parts.registry.listen({
      joined: () => {},
      left: ({ space, name, subscriber }) => {
        if (space === 'watch') this.#remove(subscriber, name)
      },
    })
  }

  /** @param owner The user whose permissions allowed it. */
  add(watcher: Subscriber, name: string, isCountOnly: boolean, owner: string): void {
    const { registry, store, maxList } = this.#parts
    if (registry.subscribe('watch', watcher, name, owner)) this.size++
    const known = this.#rooms.get(name)
    const room = known ?? new WatchedRoom(name, maxList)
    this.#rooms.set(name, room)
    room.add(watcher, isCountOnly)
    if (known === undefined) store.watch(name)
    this.#flushSoon(room)
  }

  stop(): void {
    this.#timer?.cancel()
  }

  #remove(watcher: Subscriber, name: string): void {
    const room = this.#rooms.get(name)
    room?.delete(watcher)
    this.size--
    if (room?.size !== 0) return
    this.#rooms.delete(name)
    this.#pending.delete(room)
    this.#parts.store.unwatch(name)
  }

  #flushSoon(room: WatchedRoom): void {
    if (!room.isPending) return
    this.#pending.add(room)
    this.#arm()
  }

  #arm(): void {
    const { clock, scheduler } = this.#parts
    this.#timer ??= clock.after(MERGE_MS, () => {
      this.#timer = undefined
      try {
        scheduler.forEach([...this.#pending], (room, nowMs) => {
          if (this.#pending.delete(room)) this.#flush(room, nowMs)
        })
      } catch (error) {
        // The rooms after the one that failed are still pending.
        this.#arm()
        throw error
      }
    })
  }

  #flush(room: WatchedRoom, nowMs: number): void {
    if (room.size === 0) return
    try {
      if (room.takeListRequest()) this.#parts.store.watch(room.name)
      room.flush(nowMs)
    } finally {
      this.#flushSoon(room)
    }
  }
}
