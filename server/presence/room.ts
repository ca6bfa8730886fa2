import type { Subscriber } from '../core/pubsub/subscriber.ts'
import { PresenceFrame } from './frames.ts'
import type { Profile } from './store.ts'

/** Counts are sent at most this often. */
const COUNT_MS = 1_000

/** A room that has become a count is listed again below this share of the limit, so that it does not flip with every join. */
const RELIST_SHARE = 0.9

/** A watcher gets a snapshot only with at most this much waiting, and skips changes if its socket is blocked with more. */
const SLOW_BYTES = 65_536
/** It skips changes with this much waiting in any case. */
const FULL_BYTES = 262_144

/** The watchers of one room on this server, and what they still have to be sent. */
export class WatchedRoom {
  readonly name: string
  readonly #maxList: number
  readonly #listWatchers = new Set<Subscriber>()
  /** Kept apart, so that a change of the list costs them nothing. */
  readonly #countWatchers = new Set<Subscriber>()
  /** Watchers that wait for the whole state: new ones, and slow ones. */
  readonly #stale = new Set<Subscriber>()
  /** Undefined before the first snapshot. */
  #count: number | undefined
  /** Undefined while the room is too large to list. */
  #members: Map<string, Profile> | undefined
  #changes = new Map<string, Profile | undefined>()
  #snapshot: PresenceFrame | undefined
  #isCountDue = false
  #countedMs = -Infinity
  #hasAskedForList = false

  constructor(name: string, maxList: number) {
    this.name = name
    this.#maxList = maxList
  }

  get size(): number {
    return this.#listWatchers.size + this.#countWatchers.size
  }

  /** Something is waiting for {@link flush}. */
  get isPending(): boolean {
    if (this.#count === undefined) return false
    return this.#stale.size > 0 || this.#changes.size > 0 || this.#isCountDue
  }

  /** The changes do not add up: the upstream has lost the room since the snapshot. Valid between the store's messages. */
  get #isOutdated(): boolean {
    return this.#members !== undefined && this.#members.size !== this.#count
  }

  /** Adds a watcher, or changes its mode. It gets the whole state as soon as it can. */
  add(watcher: Subscriber, isCountOnly: boolean): void {
    this.delete(watcher)
    const watchers = isCountOnly ? this.#countWatchers : this.#listWatchers
    watchers.add(watcher)
    this.#stale.add(watcher)
    this.#refresh(watcher, this.#countFrame())
  }

  delete(watcher: Subscriber): void {
    this.#listWatchers.delete(watcher)
    this.#countWatchers.delete(watcher)
    this.#stale.delete(watcher)
  }

  /** Forgets the room, which is no longer current, until the next snapshot. */
  forget(): void {
    this.#count = this.#members = this.#snapshot = undefined
  }

  /** Takes a snapshot. Watchers that have the list get only what differs. */
  replace(count: number, members: Iterable<readonly [string, Profile]> | undefined): void {
    const wasCounting = this.#count !== undefined
    const before = this.#members
    this.#isCountDue = wasCounting && (this.#isCountDue || count !== this.#count)
    this.#count = count
    this.#members = members && new Map(members)
    this.#snapshot = undefined
    this.#hasAskedForList = false
    if (before && this.#members) return addDifferences(this.#changes, before, this.#members)
    this.#changes = new Map()
    for (const watcher of !wasCounting || members ? this.#listWatchers : [])
      this.#stale.add(watcher)
    for (const watcher of wasCounting ? [] : this.#countWatchers) this.#stale.add(watcher)
  }

  change(count: number, user: string, profile: Profile | undefined): void {
    if (this.#count === undefined) return
    if (count !== this.#count) this.#isCountDue = true
    this.#count = count
    this.#snapshot = undefined
    if (count > this.#maxList && this.#members) {
      this.#members = undefined
      this.#changes = new Map()
    }
    if (this.#members === undefined) return
    if (profile) this.#members.set(user, profile)
    else this.#members.delete(user)
    this.#changes.set(user, profile)
  }

  /** Reports, once, that the room is outdated or has shrunk enough to ask for its members again. */
  takeListRequest(): boolean {
    if (this.#isOutdated) {
      this.forget()
      return true
    }
    const isSmall = (this.#count ?? Infinity) < this.#maxList * RELIST_SHARE
    if (!isSmall || this.#members || this.#hasAskedForList) return false
    return (this.#hasAskedForList = true)
  }

  /** Sends the merged changes, and the count if it is due. @param nowMs Monotonic. */
  flush(nowMs: number): void {
    if (this.#count === undefined) return
    const changes = this.#changes
    const change = changes.size > 0 && new PresenceFrame(this.name, 'change', this.#count, changes)
    const count = this.#countFrame()
    const sendsCount = this.#isCountDue && nowMs - this.#countedMs >= COUNT_MS
    if (change) this.#changes = new Map()
    if (sendsCount) {
      this.#isCountDue = false
      this.#countedMs = nowMs
    }
    const listFrame = this.#members ? change : sendsCount && count
    if (listFrame) this.#broadcast(this.#listWatchers, listFrame)
    if (sendsCount) this.#broadcast(this.#countWatchers, count)
    for (const watcher of this.#stale) this.#refresh(watcher, count)
  }

  #broadcast(watchers: ReadonlySet<Subscriber>, frame: PresenceFrame): void {
    for (const watcher of watchers) {
      if (this.#stale.has(watcher)) continue
      const { heldBytes, isBlocked } = watcher.output
      if (heldBytes > (isBlocked ? SLOW_BYTES : FULL_BYTES)) this.#stale.add(watcher)
      else send(watcher, frame)
    }
  }

  #refresh(watcher: Subscriber, count: PresenceFrame): void {
    if (this.#count === undefined || this.#isOutdated) return
    const { heldBytes, requested } = watcher.output
    if (heldBytes > SLOW_BYTES || requested?.isSpent) return
    this.#stale.delete(watcher)
    if (this.#countWatchers.has(watcher) || !this.#members) return send(watcher, count)
    this.#snapshot ??= new PresenceFrame(this.name, 'snapshot', this.#count, this.#members)
    send(watcher, this.#snapshot)
    requested?.charge(this.#snapshot.segment(watcher.encoding).length)
  }

  #countFrame(): PresenceFrame {
    return new PresenceFrame(this.name, 'count', this.#count ?? 0)
  }
}

function addDifferences(
  changes: Map<string, Profile | undefined>,
  before: ReadonlyMap<string, Profile>,
  after: ReadonlyMap<string, Profile>,
): void {
  for (const user of before.keys()) if (!after.has(user)) changes.set(user, undefined)
  for (const [user, profile] of after) {
    const known = before.get(user)
    if (!known || known.info !== profile.info || known.state !== profile.state)
      changes.set(user, profile)
  }
}

function send({ encoding, output }: Subscriber, frame: PresenceFrame): void {
  const segment = frame.segment(encoding)
  output.deliver(segment, 0, segment.length)
}
