import type { Clock } from '../../foundation/base/clock.ts'
import type { Settings } from '../../foundation/config/settings.ts'
import type { DataLink } from '../../fleet/upstream/data-link.ts'
import type { HistoryCache } from './cache.ts'
import { READ } from './scripts.ts'

/** The time between two probes while messages arrive. */
const PROBE_MS = 250

/** Without messages for so long, the last result is outdated. */
const IDLE_MS = 1_000

/** All followers wait for a reload, and on a saturated link a deep one would never end. */
const MAX_RELOAD_MS = 3_000

interface LinkLagParts {
  readonly cache: Pick<HistoryCache, 'isAvailable' | 'abandonReload'>
  readonly clock: Clock
  readonly config: Settings
}

/**
 * Measures how late the messages for followers are: the reply to a probe queues behind them on their connection. Above
 * `upstream-max-lag`, followers continue from the stored history instead of that backlog.
 */
export class LinkLag {
  readonly #parts: LinkLagParts
  #sentMs = -Infinity
  /** Undefined while a probe is in flight. */
  #answeredMs: number | undefined = -Infinity
  #lastMs = 0
  /** When the backlog was dropped, until the cache is reloaded. */
  #droppedMs: number | undefined

  constructor(parts: LinkLagParts) {
    this.#parts = parts
  }

  get ms(): number {
    const { cache, clock } = this.#parts
    const nowMs = clock.monotonicMs()
    const isReloading = this.#droppedMs !== undefined && !cache.isAvailable
    if (this.#answeredMs === undefined || isReloading)
      return Math.max(this.#lastMs, nowMs - this.#sentMs)
    return nowMs - this.#answeredMs < IDLE_MS ? this.#lastMs : 0
  }

  noteMessage(link: Pick<DataLink, 'run' | 'dropBacklog'>): void {
    const { cache, clock, config } = this.#parts
    // Reloading delays the link too, and must be able to finish.
    if (!cache.isAvailable) return
    const nowMs = clock.monotonicMs()
    const ageMs = nowMs - this.#sentMs
    if (this.#answeredMs !== undefined) {
      if (ageMs >= PROBE_MS) this.#probe(link, nowMs)
    } else if (ageMs > (config.integer('upstream-max-lag') || Infinity)) {
      this.#droppedMs = nowMs
      link.dropBacklog()
    }
  }

  /** Called once a second. */
  tick(): void {
    const { cache, clock } = this.#parts
    if (cache.isAvailable) this.#droppedMs = undefined
    if (clock.monotonicMs() - (this.#droppedMs ?? Infinity) >= MAX_RELOAD_MS) cache.abandonReload()
  }

  #probe(link: Pick<DataLink, 'run'>, nowMs: number): void {
    this.#lastMs = this.ms
    this.#sentMs = nowMs
    this.#answeredMs = undefined
    link.run(READ, [], () => {
      this.#answeredMs = this.#parts.clock.monotonicMs()
      this.#lastMs = this.#answeredMs - nowMs
    })
  }
}
