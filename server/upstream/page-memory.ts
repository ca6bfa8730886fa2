import type { Clock } from '../base/clock.ts'
import type { Settings } from '../config/settings.ts'
import type { DataLine } from './data-line.ts'
import { FULL_SHARE, type NodeMemory } from './node-memory.ts'

/** `held`: a member, a state or a subscription. `passing`: a message or a state that expires, whose stores have their own limits. */
export type Growth = 'held' | 'passing'

type Marks = Readonly<Record<'guest' | 'user', Readonly<Record<Growth, number>>>>

/** The parts of `maxmemory` from which pages add nothing. Those that have joined can go on talking when others are kept out. */
const SHARED: Marks = { guest: { held: 0.75, passing: 0.8 }, user: { held: 0.9, passing: 0.95 } }

/** Without `upstream-reserve-memory`, the upstream may have been sized for its pages, so they stop only when it is full. */
const DEDICATED: Marks = {
  guest: { held: FULL_SHARE, passing: Infinity },
  user: { held: 0.98, passing: Infinity },
}

/** Pages can always have this part of `maxmemory`, however much the application takes. */
const GUARANTEED = 0.1

/** What a subscription takes in the upstream, roughly. */
const SUBSCRIPTION_BYTES = 300

/** The memory is read again when pages have added this part of `maxmemory`, or at this age while they exceed {@link GUARANTEED}. */
const REREAD_GROWTH = 0.01
const REREAD_MS = 1_000

/** The parts of a gateway that {@link PageMemory} uses. */
export interface PageMemoryParts {
  readonly clock: Pick<Clock, 'monotonicMs'>
  readonly config: Settings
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
  readonly #marks: Marks
  #memory: NodeMemory = { limit: 0, used: 0, isCache: false, hasEvicted: false }
  #gateways = 1
  /** The memory that is not this gateway's pages, and the monotonic time from which a lower reading has to wait. */
  #others = { bytes: 0, atMs: -Infinity }
  /** What was held when the last reading was requested, and that time. */
  #asked = { heldBytes: 0, atMs: -Infinity }
  #isReading = false
  /** Bytes of `passing` growth that no reading includes yet. */
  #passingBytes = 0

  constructor(parts: PageMemoryParts) {
    this.#parts = parts
    this.#marks = parts.config.boolean('upstream-reserve-memory') ? SHARED : DEDICATED
    parts.line.budget.onMemory = (memory) => this.#note(memory)
  }

  /** Reports whether a token session may add to the upstream's memory. */
  hasRoom(isGuest: boolean, growth: Growth): boolean {
    const { limit, isCache, hasEvicted } = this.#memory
    if (limit === 0) return true
    const heldBytes = this.#heldBytes
    // Each gateway has an equal part of the guarantee, so none needs to know what the others hold.
    const fleetBytes = heldBytes * this.#gateways
    const isOver = fleetBytes >= limit * GUARANTEED
    const isOld = this.#parts.clock.monotonicMs() - this.#asked.atMs >= REREAD_MS
    const grownBytes = heldBytes - this.#asked.heldBytes + this.#passingBytes
    if ((isOver && isOld) || grownBytes >= limit * REREAD_GROWTH) void this.#read()
    const used = this.#others.bytes + heldBytes + this.#passingBytes
    // A cache is always full, so there pages may take up to half. But one key with a TTL does not make a shared upstream a cache.
    const hasSlack = isCache && (this.#marks === DEDICATED || (hasEvicted && !isGuest))
    const counted = hasSlack ? Math.min(used, 2 * fleetBytes) : used
    return !isOver || counted < limit * this.#marks[isGuest ? 'guest' : 'user'][growth]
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
