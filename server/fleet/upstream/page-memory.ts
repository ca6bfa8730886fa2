import type { Clock } from '../../foundation/base/clock.ts'
import type { DataLine } from './data-line.ts'
import { type NodeMemory, REREAD_GROWTH, UNREAD } from './node-memory.ts'

/** `held`: a member, a state or a subscription. `passing`: a message or a state that expires, whose stores have their own limits. */
export type Growth = 'held' | 'passing'

type Marks = Readonly<Record<'guest' | 'user', Readonly<Record<Growth, number>>>>

/** The parts of `maxmemory` from which pages add nothing. Those that have joined can go on talking when others are kept out. */
const MARKS: Marks = { guest: { held: 0.75, passing: 0.8 }, user: { held: 0.9, passing: 0.95 } }

/** Beyond their marks, users can still have this part of `maxmemory`, if they leave as much free as they hold. */
const GUARANTEED = 0.1

/** What a subscription takes in the upstream, roughly. */
const SUBSCRIPTION_BYTES = 300

/** A page that asks for room renews a reading of this age. */
const REREAD_MS = 1_000

/** The parts of a gateway that {@link PageMemory} uses. */
export interface PageMemoryParts {
  readonly clock: Pick<Clock, 'monotonicMs'>
  readonly line: Pick<DataLine, 'budget' | 'readMemory' | 'subscriptionCount'>
  readonly presence: {
    readonly members: { readonly bytes: number }
    readonly store: { readonly backlog: { readonly reads: number; readonly writes: number } }
  }
  readonly gateways: () => number
}

/**
 * Keeps the members and subscriptions of pages from filling the upstream. They are never evicted, and the upstream accepts them above its
 * `maxmemory`, where the application's writes fail. A flood outruns any reading of INFO, so this gateway adds its own growth to the last one.
 */
export class PageMemory {
  readonly #parts: PageMemoryParts
  #memory = UNREAD
  #gateways = 1
  /** The memory that is not this gateway's pages, and the monotonic time from which a lower reading has to wait. */
  #others = { bytes: 0, atMs: -Infinity }
  /** What was held when the last reading was requested, and that time. */
  #asked = { heldBytes: 0, atMs: -Infinity }
  #isReading = false
  /** Bytes of `passing` growth that no reading includes yet. */
  #passingBytes = 0
  /** The most that guests can be holding: they have added nothing since that much was held. */
  #guestBytes = 0

  constructor(parts: PageMemoryParts) {
    this.#parts = parts
    parts.line.budget.onMemory = (memory) => this.#note(memory)
  }

  /** Reports whether a token session may add to the upstream's memory. */
  hasRoom(isGuest: boolean, growth: Growth): boolean {
    const { limit, isCache, hasEvicted } = this.#memory
    if (limit === 0) return true
    const heldBytes = this.#heldBytes
    const isOld = this.#parts.clock.monotonicMs() - this.#asked.atMs >= REREAD_MS
    const grownBytes = heldBytes - this.#asked.heldBytes + this.#passingBytes
    if (isOld || grownBytes >= limit * REREAD_GROWTH) void this.#read()
    const used = this.#others.bytes + heldBytes + this.#passingBytes
    const mark = limit * MARKS[isGuest ? 'guest' : 'user'][growth]
    // A cache is always full. But one key with a TTL does not make a shared upstream a cache.
    const makesRoom = isCache && hasEvicted
    // Each gateway has an equal part of a guarantee, so none needs to know what the others hold.
    const fleetBytes = heldBytes * this.#gateways
    this.#guestBytes = Math.min(this.#guestBytes, heldBytes)
    if (isGuest) {
      const hasRoom = used < mark || (makesRoom && fleetBytes < (limit * GUARANTEED) / 2)
      if (hasRoom && growth === 'held') this.#guestBytes = heldBytes
      return hasRoom
    }
    if (used < mark || (makesRoom && fleetBytes < mark / 2)) return true
    const userBytes = fleetBytes - this.#guestBytes * this.#gateways
    return userBytes < Math.min(limit * GUARANTEED, limit - used)
  }

  /** Counts `passing` growth. */
  add(bytes: number): void {
    if (this.#memory.limit > 0) this.#passingBytes += bytes
  }

  get #heldBytes(): number {
    const { line, presence } = this.#parts
    // No reading corrects the estimate for a watch that is still queued, so it allows for the longest name.
    const subscriptions = line.subscriptionCount + 2 * presence.store.backlog.reads
    return presence.members.bytes + subscriptions * SUBSCRIPTION_BYTES
  }

  async #read(): Promise<void> {
    if (this.#isReading) return
    this.#isReading = true
    this.#asked = { heldBytes: this.#heldBytes, atMs: this.#parts.clock.monotonicMs() }
    const passingBytes = this.#passingBytes
    await this.#parts.line.readMemory()
    this.#passingBytes -= passingBytes
    this.#isReading = false
  }

  #note(memory: NodeMemory): void {
    const atMs = this.#parts.clock.monotonicMs()
    const bytes = memory.used - (this.#isReading ? this.#asked.heldBytes : this.#heldBytes)
    this.#memory = memory
    this.#gateways = this.#parts.gateways()
    // A reading lacks what is queued or in flight, so a lower one counts only once the writes have caught up.
    const { reads, writes } = this.#parts.presence.store.backlog
    if (bytes >= this.#others.bytes) this.#others = { bytes, atMs }
    else if (reads + writes > 0) this.#others.atMs = atMs
    else if (atMs - this.#others.atMs >= REREAD_MS) this.#others = { bytes, atMs }
  }
}
