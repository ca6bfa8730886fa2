import type { Liveness } from './liveness.ts'
import type { NodeConnections, NodeHost } from './node-host.ts'
import type { Source } from './source.ts'

/** While messages arrive, so many liveness probes are sent within `upstream-max-lag`. */
const PROBES_PER_LIMIT = 4

/** If skipping takes longer, reading itself is too slow, and only a new connection drops the backlog. */
const MAX_SKIP_MS = 3_000

/** Times are monotonic. */
interface Skip {
  readonly startMs: number
  /** Nothing that was published before is lost. */
  readonly provenMs: number
  readonly sources: Set<Source>
}

/**
 * Applies `upstream-max-lag` to the subscriber link of a node. A message that arrives ahead of an overdue liveness probe counts
 * as late. Such messages are discarded, which is far cheaper than delivering them, until the lag is half the limit. The connection stays up,
 * so the gateway remains ready and misses no revocation.
 */
export class LagLimit {
  readonly #host: NodeHost
  readonly #node: NodeConnections
  readonly #liveness: Liveness
  #skip: Skip | undefined

  constructor(host: NodeHost, node: NodeConnections, liveness: Liveness) {
    this.#host = host
    this.#node = node
    this.#liveness = liveness
  }

  /** The start of the gap that is not reported yet; `Infinity` without one. */
  get provenMs(): number {
    return this.#skip?.provenMs ?? Infinity
  }

  /** Reports whether to discard the message that has just arrived from a source. */
  skips(source: Source): boolean {
    const { clock, limits, provenMs, traffic } = this.#host
    this.endIfCaughtUp()
    if (limits.maxLagMs === 0) return false
    this.#liveness.probeEvery(limits.maxLagMs / PROBES_PER_LIMIT)
    if (this.#skip === undefined && this.#liveness.pendingMs <= limits.maxLagMs) return false
    const nowMs = clock.monotonicMs()
    this.#skip ??= { startMs: nowMs, provenMs: provenMs(), sources: new Set() }
    this.#skip.sources.add(source)
    traffic.skipped++
    if (nowMs - this.#skip.startMs > MAX_SKIP_MS) {
      const problem = 'upstream: messages arrive faster than this gateway can skip them'
      this.#node.subscriber.connection.disconnect('lag', problem)
    }
    return true
  }

  endIfCaughtUp(): void {
    if (this.#skip === undefined) return
    const { maxLagMs } = this.#host.limits
    if (maxLagMs === 0 || this.#liveness.pendingMs <= maxLagMs / 2) this.end()
  }

  /** Stops skipping, and reports the gap. */
  end(): void {
    const skip = this.#skip
    this.#skip = undefined
    if (skip) this.#host.skipped(skip.provenMs, [...skip.sources])
  }
}
