import type { Logger } from '../base/log.ts'
import type { Settings } from '../config/settings.ts'
import { memoryOf, type NodeMemory } from './node-memory.ts'

/** The share of `maxmemory` that each limit has by default, and the upstream's bytes for one unit of it. */
const SHARES = {
  'history-max-memory': { share: 0.3, unitBytes: 1.5 },
  'publish-max-ids': { share: 0.1, unitBytes: 250 },
} as const

/** An empty Redis needs about this much. A lower `maxmemory`, as without its unit, is no reason to erase what is kept. */
const LEAST_BYTES = 2_097_152

/** From this part of `maxmemory`, a store that exceeds its lowered limit is evicted down to it. */
const NEARLY_FULL = { shared: 0.75, dedicated: 0.9 }

type Limit = keyof typeof SHARES

/**
 * Lowers the limits that the operator has not set, so that the application keeps most of an upstream's memory. Without
 * `upstream-share-memory`, it lowers only a limit that does not fit at all, because an upstream may have been sized for the default.
 * While the upstream has room, a lowered limit deletes nothing: a store above it only stops growing.
 */
export class MemoryBudget {
  isNearlyFull = false
  onMemory: ((memory: NodeMemory) => void) | undefined
  readonly #settings: Settings
  readonly #log: Logger
  /** 0 if the upstream has none, or does not report it. */
  #maxmemory: number | undefined
  /** The limits whose evictions have been logged under this `maxmemory`. */
  readonly #warned = new Set<Limit>()

  constructor(settings: Settings, log: Logger) {
    this.#settings = settings
    this.#log = log
  }

  get maxIds(): number {
    return this.#within('publish-max-ids', this.#settings.integer('publish-max-ids'))
  }

  /** The most ids that stay in a store which is above {@link maxIds} already. */
  get keptIds(): number {
    return this.isNearlyFull ? this.maxIds : this.#settings.integer('publish-max-ids')
  }

  /** @param agreed The limit that the gateways share. If it is not this gateway's, it was set at the others. */
  historyBytes(agreed: number): number {
    const isOwn = agreed === this.#settings.memory('history-max-memory')
    return isOwn ? this.#within('history-max-memory', agreed) : agreed
  }

  /** Takes the fields of INFO from the node that has the data, and logs the limits if `maxmemory` has changed. */
  note(info: ReadonlyMap<string, string>): void {
    const memory = memoryOf(info)
    const { limit, used } = memory
    if (limit > 0 && limit < LEAST_BYTES) return
    if (limit !== this.#maxmemory) this.#changed(limit)
    const use = this.#settings.boolean('upstream-share-memory') ? 'shared' : 'dedicated'
    this.isNearlyFull = limit > 0 && used >= limit * NEARLY_FULL[use]
    this.onMemory?.(memory)
  }

  /** Warns once if a store evicts for a limit that the operator has not chosen. */
  noteEviction(name: Limit): void {
    const configured = Number(this.#settings.value(name))
    const lowered = this.#within(name, configured)
    if (lowered === configured || this.#warned.has(name)) return
    this.#warned.add(name)
    this.#log.warn(
      { directives: [name] },
      `upstream: evicting for ${name}, which is lowered to ${lowered} under its maxmemory of ${this.#maxmemory}. To keep more, set ${name}, or raise maxmemory`,
    )
  }

  #changed(maxmemory: number): void {
    this.#maxmemory = maxmemory
    this.#warned.clear()
    const hasHistory = this.#settings.lines('history').length > 0
    const history = this.historyBytes(this.#settings.memory('history-max-memory'))
    const limits: [Limit, number][] = [['publish-max-ids', this.maxIds]]
    if (hasHistory) limits.unshift(['history-max-memory', history])
    const bytes = limits.reduce((sum, [name, value]) => sum + value * SHARES[name].unitBytes, 0)
    const megabytes = Math.ceil(bytes / 1e6)
    const text = limits.map((limit) => limit.join(' ')).join(' and ')
    if (maxmemory === 0) {
      this.#log.info(
        `upstream: using ${text}, or up to ${megabytes} MB, because it reports no maxmemory`,
      )
    } else if (bytes < maxmemory) {
      const advice =
        bytes > maxmemory / 2 && !this.#settings.boolean('upstream-share-memory')
          ? `, or up to ${megabytes} MB. If your application needs the room, lower them or set upstream-share-memory yes`
          : ''
      this.#log.info(`upstream: using ${text} under its maxmemory of ${maxmemory}${advice}`)
    } else {
      this.#log.warn(
        { directives: limits.map(([name]) => name) },
        `upstream: ${text} can fill its maxmemory of ${maxmemory}, and then all writes fail: lower these limits, or leave them unset with upstream-share-memory yes`,
      )
    }
  }

  #within(name: Limit, configured: number): number {
    if (!this.#maxmemory || this.#settings.source(name).kind !== 'default') return configured
    const { share, unitBytes } = SHARES[name]
    const fits = configured * unitBytes <= this.#maxmemory
    if (fits && !this.#settings.boolean('upstream-share-memory')) return configured
    return Math.min(configured, Math.round((this.#maxmemory * share) / unitBytes))
  }
}
