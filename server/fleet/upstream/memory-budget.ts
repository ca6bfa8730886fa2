import type { Logger } from '../../foundation/base/log.ts'
import type { Settings } from '../../foundation/config/settings.ts'
import { FULL_SHARE, memoryOf, type NodeMemory, REREAD_GROWTH, UNREAD } from './node-memory.ts'

/** The share of `maxmemory` that each limit has by default, and the upstream's bytes for one unit of it. */
const SHARES = {
  'history-max-memory': { share: 0.3, unitBytes: 1.5 },
  'publish-max-ids': { share: 0.1, unitBytes: 250 },
} as const

/** An empty Redis needs about this much. A lower `maxmemory`, as without its unit, is no reason to erase what is kept. */
const LEAST_BYTES = 2_097_152

/** Some providers leave `maxmemory` out of INFO. Their smallest plans have about this much. */
const ASSUMED_BYTES = 33_554_432

/** Parts of `maxmemory` in use. */
const MARKS = {
  /** A history above {@link SMALL} stops growing. */
  busy: 0.75,
  /** A store is evicted down to its share. */
  nearlyFull: 0.9,
  /** A store above {@link TINY} stops growing, and a history above {@link SMALL} makes room. */
  last: 0.93,
}

/** Parts of `maxmemory` that a store has. */
const SMALL = 0.05
const TINY = 0.01

type Limit = keyof typeof SHARES

/**
 * Lowers the limits that the operator has not set, so that the application keeps most of an upstream's memory. While the upstream has room,
 * a lowered limit deletes nothing: a store above it only stops growing.
 */
export class MemoryBudget {
  onMemory: ((memory: NodeMemory) => void) | undefined
  readonly #settings: Settings
  readonly #log: Logger
  readonly #readMemory: () => Promise<void>
  #memory = UNREAD
  /** The base of the shares: 0 if there are none, and undefined before the first reading. */
  #maxmemory: number | undefined
  /** The size of the ids that no reading includes yet. */
  #unreadBytes = 0
  #isReading = false
  /** The limits whose evictions have been logged under this `maxmemory`. */
  readonly #warned = new Set<Limit>()

  /** @param readMemory Causes a call of {@link note}. */
  constructor(settings: Settings, log: Logger, readMemory: () => Promise<void>) {
    this.#settings = settings
    this.#log = log
    this.#readMemory = readMemory
  }

  get isNearlyFull(): boolean {
    return this.#roomBelow(MARKS.nearlyFull) <= 0
  }

  get maxIds(): number {
    const share = this.#shareOf('publish-max-ids')
    if (this.#lastRoom > this.#unreadBytes || !this.#isDefault('publish-max-ids')) return share
    const { unitBytes } = SHARES['publish-max-ids']
    return Math.min(share, Math.round((this.#memory.limit * TINY) / unitBytes))
  }

  /** The most ids that stay in a store which is above {@link maxIds} already. */
  get keptIds(): number {
    return this.isNearlyFull
      ? this.#shareOf('publish-max-ids')
      : this.#settings.integer('publish-max-ids')
  }

  /** Call before an id is sent, because a flood outruns the regular readings. */
  countId(): void {
    const { limit } = this.#memory
    if (limit === 0) return
    this.#unreadBytes += SHARES['publish-max-ids'].unitBytes
    if (this.#unreadBytes >= limit * REREAD_GROWTH) void this.#read()
  }

  /** The share of the history. @param agreed The limit that the gateways share. */
  historyBytes(agreed: number): number {
    return this.#lowers(agreed) ? this.#shareOf('history-max-memory') : agreed
  }

  /** The size above which a history may have to make room. Infinity if the upstream's use does not matter. */
  smallHistoryBytes(agreed: number): number {
    const { limit } = this.#memory
    return limit > 0 && this.#lowers(agreed) ? limit * SMALL : Infinity
  }

  /**
   * The size that a history may reach before the next reading. No flood can overshoot it, since it allows only for the room that is left.
   *
   * @param storedBytes Its size at the last reading.
   * @param heldBytes The size that it keeps while the upstream has room.
   */
  historyLimit(agreed: number, storedBytes: number, heldBytes: number): number {
    const share = this.historyBytes(agreed)
    const small = this.smallHistoryBytes(agreed)
    if (small === Infinity) return Math.min(agreed, Math.max(share, heldBytes))
    const filling = (room: number): number =>
      storedBytes + room / SHARES['history-max-memory'].unitBytes
    const last = filling(this.#lastRoom)
    const busy = filling(this.#roomBelow(MARKS.busy))
    const grown = Math.min(share, Math.max(busy, Math.min(small, last), this.#memory.limit * TINY))
    const kept = Math.min(heldBytes, this.isNearlyFull ? share : agreed, Math.max(small, last))
    return Math.round(Math.max(grown, kept))
  }

  /** Takes the fields of INFO from the node that has the data, and logs the limits if `maxmemory` has changed. */
  note(info: ReadonlyMap<string, string>): void {
    const memory = memoryOf(info)
    if (memory.limit > 0 && memory.limit < LEAST_BYTES) return
    this.#memory = memory
    const maxmemory = info.has('maxmemory') ? memory.limit : ASSUMED_BYTES
    if (maxmemory !== this.#maxmemory) this.#changed(maxmemory)
    this.onMemory?.(memory)
  }

  /** Warns once if a store evicts for a limit that the operator has not chosen. @param lowered The limit in effect. */
  noteEviction(name: Limit, lowered: number): void {
    if (lowered >= Number(this.#settings.value(name)) || this.#warned.has(name)) return
    this.#warned.add(name)
    const { limit, used } = this.#memory
    const cause =
      limit === 0
        ? `because it does not report its maxmemory. To keep more, set ${name}`
        : `while it uses ${used} of its maxmemory of ${limit}. To keep more, raise maxmemory, or set ${name}`
    this.#log.warn(
      { directives: [name] },
      `upstream: evicting for ${name}, which is lowered to ${lowered} ${cause}`,
    )
  }

  /** A cache that is at its limit makes room by itself. */
  get #lastRoom(): number {
    const { isCache, hasEvicted } = this.#memory
    const makesRoom = isCache && hasEvicted && this.#roomBelow(FULL_SHARE) <= 0
    return makesRoom ? Infinity : this.#roomBelow(MARKS.last)
  }

  #roomBelow(mark: number): number {
    const { limit, used } = this.#memory
    return limit === 0 ? Infinity : limit * mark - used
  }

  async #read(): Promise<void> {
    if (this.#isReading) return
    this.#isReading = true
    const bytes = this.#unreadBytes
    await this.#readMemory()
    this.#unreadBytes -= bytes
    this.#isReading = false
  }

  #changed(maxmemory: number): void {
    this.#maxmemory = maxmemory
    this.#warned.clear()
    const names: Limit[] = ['publish-max-ids']
    if (this.#settings.lines('history').length > 0) names.unshift('history-max-memory')
    const bytes = names.reduce((sum, name) => sum + this.#shareOf(name) * SHARES[name].unitBytes, 0)
    const text = names.map((name) => `${name} ${this.#shareOf(name)}`).join(' and ')
    const unset = names.filter((name) => this.#isDefault(name))
    if (maxmemory !== this.#memory.limit && unset.length > 0) {
      this.#log.warn(
        { directives: unset },
        `upstream: using ${text}, as for 32 MB, because it does not report its maxmemory. If it has more, set ${unset.join(' and ')}`,
      )
    } else if (this.#memory.limit === 0) {
      this.#log.info(
        `upstream: using ${text}, or up to ${Math.ceil(bytes / 1e6)} MB, because it reports no maxmemory`,
      )
    } else if (bytes < maxmemory) {
      this.#log.info(`upstream: using ${text} under its maxmemory of ${maxmemory}`)
    } else {
      this.#log.warn(
        { directives: names },
        `upstream: ${text} can fill its maxmemory of ${maxmemory}, and then all writes fail: lower these limits, or leave them unset`,
      )
    }
  }

  /** A limit that is not this gateway's was set at the others. */
  #lowers(agreed: number): boolean {
    const name = 'history-max-memory'
    return this.#isDefault(name) && agreed === this.#settings.memory(name)
  }

  #isDefault(name: Limit): boolean {
    return this.#settings.source(name).kind === 'default'
  }

  #shareOf(name: Limit): number {
    const configured = Number(this.#settings.value(name))
    if (!this.#maxmemory || !this.#isDefault(name)) return configured
    const { share, unitBytes } = SHARES[name]
    return Math.min(configured, Math.round((this.#maxmemory * share) / unitBytes))
  }
}
