import { EVENT_PREFIX } from '../../../shared/protocol/event-channels.ts'
import { sampleOfGlob } from '../../../shared/base/glob.ts'
import type { RespValue } from '../../../shared/protocol/resp/types.ts'
import type { Clock, Timer } from '../../foundation/base/clock.ts'
import type { Eventually } from '../../foundation/base/eventually.ts'
import type { Scheduler } from '../../foundation/base/scheduler.ts'
import type { DataLine } from '../../fleet/upstream/data-line.ts'
import { namespaceOf } from '../../fleet/upstream/settings.ts'
import type { DataLink } from '../../fleet/upstream/data-link.ts'
import { dataKey } from '../../fleet/upstream/names.ts'
import { textOf, itemsOf, numbersOf } from '../../fleet/upstream/replies.ts'
import type { Requirement } from '../../fleet/upstream/requirements.ts'
import type { Script } from '../../fleet/upstream/script.ts'
import type { Settings } from '../../foundation/config/settings.ts'
import type { Control } from '../../fleet/control/control.ts'
import type { Payload } from '../../core/delivery/segment.ts'
import type { ErrorLine } from '../../core/resp/reply-writer.ts'
import { withEventsRule, type Events } from '../events.ts'
import {
  NOT_MEMBER,
  UNAVAILABLE,
  type LocalMember,
  type LocalRooms,
  type PresenceStore,
  type RoomListener,
  type ScanPage,
  type StateWrite,
} from '../store.ts'
import { hasOrigin, readChanges, readMembers } from './codec.ts'
import { HAS_STATE, Holder, NO_MEMBER } from './holder.ts'
import { COUNT, RELEASE, SCAN, SNAPSHOT } from './scripts.ts'

/** The wait before a new holder after a failure. */
const RETRY_MS = 250
/** Replies can be large, and the upstream closes a subscriber that has too much waiting. */
const MAX_READS_IN_FLIGHT = 8
/**
 * Earlier holders that are remembered, to end them early. Others lapse by themselves. Released ones stay on the list, because a failover to a
 * stale replica brings them back.
 */
const MAX_RETIRED = 64
/** Doubtful rooms are read again at most this often: a deposed master can send many changes. */
const RECHECK_MS = 500
/** At shutdown, the longest wait for the last changes. */
const STOP_MS = 500

export interface UpstreamStoreParts {
  readonly clock: Clock
  readonly config: Settings
  readonly control: Pick<Control, 'refusal' | 'onFence'>
  readonly events: Events
  readonly line: DataLine
  readonly local: LocalRooms
  readonly scheduler: Scheduler
}

/**
 * The rooms of a namespace, in the upstream. Snapshots and changes arrive on one connection, so they need no versions to be joined. But the
 * cluster bus also brings the changes of a deposed master, which the room lacks. A change of unknown origin is therefore followed by a snapshot.
 */
export class UpstreamPresenceStore implements PresenceStore {
  readonly #parts: UpstreamStoreParts
  readonly #key: string
  readonly #sampleRooms: readonly string[]
  /** Watched rooms, and whether the connection is subscribed to their companion channel. */
  readonly #watched = new Map<string, boolean>()
  /** Reads that wait for their turn: snapshots by their room, and commands. */
  readonly #reads = new Map<string | symbol, () => void>()
  /** Rooms with a change of unknown origin, until their snapshot is requested. */
  readonly #doubtful = new Set<string>()
  /** As of the latest snapshot. */
  #origin = ''
  #recheckPause: Timer | undefined
  #readsInFlight = 0
  #link: DataLink | undefined
  #holder: Holder | undefined
  #retired: string[] = []
  #retry: Timer | undefined
  #listener: RoomListener | undefined

  constructor(parts: UpstreamStoreParts) {
    this.#parts = parts
    this.#key = dataKey(namespaceOf(parts.config), 'presence')
    this.#sampleRooms = parts.config
      .lines('presence')
      .flatMap(([glob = '']) => sampleOfGlob(glob) ?? [])
    parts.control.onFence((isFenced) => {
      if (!isFenced) return this.#begin()
      this.#retire()
      this.#release(this.#graceMs)
    })
  }

  get isAvailable(): boolean {
    return this.#holder?.isCreated === true
  }

  get problems(): readonly string[] {
    // Being created is not enough: if one member is denied, each new holder gets that far.
    if (this.#holder?.isCurrent === true) return []
    return [withEventsRule(this.#link?.problem ?? 'presence: registering with the upstream')]
  }

  get backlog(): PresenceStore['backlog'] {
    return { reads: this.#reads.size, writes: this.#holder?.backlog ?? 0 }
  }

  get #graceMs(): number {
    return this.#parts.config.seconds('presence-grace') * 1000
  }

  start(): void {
    this.#link = this.#parts.line.connect(this.#key, {
      requires: this.#eventRequirements(),
      up: () => this.#begin(),
      down: () => {
        for (const room of this.#watched.keys()) this.#watched.set(room, false)
        this.#retire()
      },
      message: (channel, payload) =>
        this.#changed(channel.slice(this.#companion('').length), payload),
    })
  }

  /** Its members stay for their grace period, in which they can move to another gateway. */
  async stop(): Promise<void> {
    const link = this.#link
    this.#recheckPause?.cancel()
    this.#holder?.flush()
    this.#retire()
    await new Promise<void>((resolve) => {
      const timer = this.#parts.clock.after(STOP_MS, resolve)
      this.#release(this.#graceMs, () => {
        timer.cancel()
        resolve()
      })
      this.#link = undefined
    })
    link?.stop()
  }

  listen(listener: RoomListener): void {
    this.#listener = listener
  }

  put(member: LocalMember): void {
    this.#holder?.write('join', member)
  }

  remove(member: LocalMember): void {
    this.#holder?.write('leave', member)
  }

  watch(room: string): void {
    if (!this.#watched.has(room)) this.#watched.set(room, false)
    this.#enqueue(room, () => {
      const holder = this.#holder
      if (!this.isAvailable || !this.#watched.has(room)) return
      if (this.#watched.get(room) === false) this.#link?.subscribe('shard', this.#companion(room))
      this.#watched.set(room, true)
      const maxList = `${this.#parts.config.integer('presence-max-list')}`
      this.#read(SNAPSHOT, [room, maxList], (reply) => {
        // If the room was left and watched again meanwhile, this reply is older than the subscription.
        if (holder !== this.#holder || !this.#watched.get(room) || this.#reads.has(room)) return
        if (reply === undefined) return this.#beginLater()
        const [count = 0] = numbersOf(reply)
        const [, origin, members] = itemsOf(reply)
        this.#origin = textOf(origin)
        this.#listener?.snapshot(
          room,
          count,
          members === undefined ? undefined : readMembers(members),
        )
      })
    })
  }

  unwatch(room: string): void {
    if (this.#watched.get(room)) this.#link?.unsubscribe(this.#companion(room))
    this.#watched.delete(room)
    this.#reads.delete(room)
    this.#doubtful.delete(room)
  }

  setState(room: string, user: string, write: StateWrite): Eventually<boolean | ErrorLine> {
    const holder = this.#holder
    if (holder?.isCreated !== true) return UNAVAILABLE
    return new Promise((resolve) => {
      holder.setState({ room, user }, write, (result) => {
        if (result === undefined) return resolve(UNAVAILABLE)
        if (result === NO_MEMBER) return resolve(NOT_MEMBER)
        if (result === HAS_STATE) return resolve(false)
        // Kept for a new holder, in case the upstream loses the room. One with a TTL is not, because it would return without it.
        const member = this.#parts.local.room(room)?.get(user)
        if (member) member.state = write.ttlMs === undefined ? write.state : undefined
        resolve(true)
      })
    })
  }

  count(rooms: readonly string[]): Promise<readonly number[] | ErrorLine> {
    return this.#ask(COUNT, rooms, numbersOf)
  }

  scan(room: string, cursor: string, count: number): Promise<ScanPage | ErrorLine> {
    return this.#ask(SCAN, [room, cursor, `${count}`], (reply) => {
      const [next, members] = itemsOf(reply)
      return { cursor: textOf(next), members: readMembers(members) }
    })
  }

  #ask<T>(
    script: Script,
    args: readonly string[],
    convert: (reply: RespValue) => T,
  ): Promise<T | ErrorLine> {
    return new Promise((resolve) => {
      this.#enqueue(Symbol(), () => {
        if (!this.isAvailable) return resolve(UNAVAILABLE)
        this.#read(script, args, (reply) =>
          resolve(reply === undefined ? UNAVAILABLE : convert(reply)),
        )
      })
    })
  }

  #enqueue(key: string | symbol, read: () => void): void {
    this.#reads.set(key, read)
    this.#readMore()
  }

  #readMore(): void {
    for (const [key, read] of this.#reads) {
      if (this.#readsInFlight >= MAX_READS_IN_FLIGHT) return
      this.#reads.delete(key)
      read()
    }
  }

  #read(
    script: Script,
    args: readonly string[],
    done: (reply: RespValue | undefined) => void,
  ): void {
    this.#holder?.flush()
    this.#readsInFlight++
    this.#link?.run(script, args, (reply) => {
      this.#readsInFlight--
      this.#parts.scheduler.enqueue('presence', () => this.#readMore())
      done(reply)
    })
  }

  #changed(room: string, payload: Payload): void {
    const bytes = payload.kept()
    for (const [count, user, profile] of readChanges(bytes)) {
      this.#listener?.changed(room, count, user, profile)
    }
    if (hasOrigin(bytes, this.#origin) || !this.#watched.has(room)) return
    this.#doubtful.add(room)
    if (this.#recheckPause === undefined) this.#recheck()
  }

  #recheck(): void {
    this.#recheckPause = undefined
    if (this.#doubtful.size === 0 || !this.isAvailable) return
    this.#recheckPause = this.#parts.clock.after(RECHECK_MS, () => this.#recheck())
    for (const room of this.#doubtful) {
      this.#doubtful.delete(room)
      this.watch(room)
    }
  }

  #eventRequirements(): Requirement[] {
    const { events } = this.#parts
    const kinds = [
      ...(events.hasMembers ? ['join', 'leave'] : []),
      ...(events.hasOccupancy ? ['occupied', 'vacated'] : []),
    ]
    return [
      ...this.#sampleRooms.flatMap((room) => kinds.map((kind) => `${kind}:${room}`)),
      ...(events.hasSessions ? ['connect:jwt:x', 'disconnect:jwt:x'] : []),
      ...(events.hasFeed ? ['events'] : []),
    ].map((name) => ['publish', EVENT_PREFIX + name])
  }

  #companion(room: string): string {
    return `${this.#key}:c:${room}`
  }

  #begin(): void {
    const { clock, config, control, events, local, scheduler } = this.#parts
    const link = this.#link
    if (link?.isUp !== true || control.refusal !== undefined || this.#holder) return
    const parts = {
      clock,
      link,
      scheduler,
      events: `${events.hasMembers ? 'm' : ''}${events.hasOccupancy ? 'o' : ''}${events.hasFeed ? 'f' : ''}`,
      sampleRooms: this.#sampleRooms,
      // The clients of a dead gateway get their grace period too.
      leaseMs: () => config.seconds('upstream-lease') * 1000 + this.#graceMs,
      created: () => {
        for (const room of this.#watched.keys()) this.watch(room)
      },
      restored: () => this.#release(0),
      failed: () => this.#beginLater(),
    }
    this.#holder = new Holder(parts, local.all())
  }

  #beginLater(): void {
    try {
      this.#retire()
    } finally {
      this.#retry = this.#parts.clock.after(RETRY_MS, () => this.#begin())
    }
  }

  #retire(): void {
    const holder = this.#holder
    this.#retry?.cancel()
    this.#holder = undefined
    if (holder === undefined) return
    holder.stop()
    if (holder.mayHoldMembers) this.#retired = [...this.#retired, holder.id].slice(-MAX_RETIRED)
    this.#listener?.interrupted()
  }

  /** Ends the earlier holders within a time, so that users who have left since do not stay for a whole lease. */
  #release(withinMs: number, done = (): void => {}): void {
    const retired = this.#retired
    if (this.#link === undefined || retired.length === 0) return done()
    this.#link.run(RELEASE, [`${withinMs}`, ...retired], () => done())
  }
}
