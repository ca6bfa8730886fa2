import { monotonicMs } from '../../../shared/base/clock.ts'

/** The time limit of a channel's callback, and of the wait for a slot. */
export const CALLBACK_MS = 5_000

/** No younger callback is overdue. Pages may wait this long behind a tenant that has just begun to hang. */
export const OVERDUE_MS = 600

/** An answer shows for this long how slow a callback can be without hanging. */
const RECENT_MS = 10_000

/** A callback that ends this close to its timeout has only honored its `signal`. */
const ABORT_MS = 100

/** The latency without load is the highest of this many samples, so that jitter and cache hits do not look like a queue. */
const SAMPLES = 16

/** Constant load gives no such samples. After this time, the latency without growth replaces them, since the service may have changed. */
const STALE_MS = 60_000

/** Latency is level up to this multiple of the latency without load. */
const LEVEL = 1.25

/** Growth stops at this wait for a slot. Any further slot would only add to the queue if the service slowed down. */
const TARGET_WAIT_MS = 500

/** Failures of this many tenants in a row are taken for a service that rejects the load. */
const FAILING_TENANTS = 8

/** The most slots that a family gains. */
const MAX_GROWTH = 512

/** A family's callbacks, without the overdue ones. */
export interface Load {
  readonly running: number
  /** Those of `running` that have an extra slot. */
  readonly extra: number
  readonly waiting: number
  /** The most slots that it may gain now. */
  readonly room: number
  /** No family has a timely callback in an extra slot. */
  readonly isCalm: boolean
}

/** As many answers as there are callbacks running. */
interface Round {
  count: number
  totalMs: number
  /** Callbacks that start later do not prolong it. */
  readonly size: number
  /** Set if it began with growth. */
  readonly grownAtMs?: number
}

/** Learns from a family's answers when a callback is overdue, and how many extra slots its service can take without queueing. */
export class Pace {
  /** The extra slots that the family has gained. */
  growth = 0
  /** Slowest first, and so oldest first. */
  #recent: { readonly ms: number; readonly atMs: number }[] = []
  #unloadedMs: number[] = []
  #sampledAtMs = -Infinity
  /** The tenants whose callbacks have failed since the last answer. */
  readonly #failing = new Set<string>()
  #rejectedAtMs = -Infinity
  #round: Round = { count: 0, totalMs: 0, size: Infinity }

  /** The age from which a callback seems to hang. In a queue that moves, none gets much older than the last to leave it. */
  get overdueMs(): number {
    const sinceMs = monotonicMs() - RECENT_MS
    return Math.max(OVERDUE_MS, 2 * (this.#recent.find(({ atMs }) => atMs > sinceMs)?.ms ?? 0))
  }

  /** Reports whether a sample would raise the latency without load. */
  isSlower(ms: number): boolean {
    return this.#unloadedMs.length > 0 && ms > Math.max(...this.#unloadedMs)
  }

  /** Records an answer, also a late one. @param isUnloaded The callback started under light load. */
  answered(ms: number, isUnloaded: boolean, load: Load): void {
    if (Math.abs(ms - CALLBACK_MS) < ABORT_MS) return
    this.#failing.clear()
    const atMs = monotonicMs()
    if (2 * ms > OVERDUE_MS) {
      const slower = this.#recent.filter((each) => each.ms > ms && atMs - each.atMs < RECENT_MS)
      this.#recent = [...slower, { ms, atMs }]
    }
    // Cache hits would hide a queue, and displace the samples.
    const isHit = ms < Math.max(...this.#unloadedMs) / 4
    if (isUnloaded && !isHit) this.#sample(ms)
    // Without a slower sample for this long, the service has become faster.
    else if (isUnloaded && atMs - this.#sampledAtMs > RECENT_MS) this.#unloadedMs = []
    if (isHit) return
    this.#round.totalMs += ms
    if (++this.#round.count >= Math.min(load.running, this.#round.size)) this.#endRound(load)
  }

  /** Records a callback that threw. A service with a quota stays level, and fails fast, so the whole queue would drain into its error. */
  failed(tenant: string): void {
    if (this.growth === 0 || this.#failing.add(tenant).size < FAILING_TENANTS) return
    this.growth = 0
    this.#rejectedAtMs = monotonicMs()
  }

  /** Gives up a gained slot that is unused, or whose callback is overdue. */
  shrink(): void {
    if (this.growth > 0) this.growth--
  }

  #sample(ms: number): void {
    this.#unloadedMs = [...this.#unloadedMs.slice(1 - SAMPLES), ms]
    this.#sampledAtMs = monotonicMs()
  }

  /** Doubles the callbacks in flight while their latency is level, and halves them when it is not. */
  #endRound({ running, extra, waiting, room, isCalm }: Load): void {
    const nowMs = monotonicMs()
    const { count, totalMs, grownAtMs = nowMs } = this.#round
    const meanMs = totalMs / count
    const isStale = isCalm && nowMs - this.#sampledAtMs > STALE_MS
    if (isStale || this.#unloadedMs.length === 0) this.#sample(meanMs)
    // By Little's law, a round lasts as long as a callback. It shows a new queue before the answers from its end do.
    const latencyMs = Math.max(meanMs, nowMs - grownAtMs)
    // Twice the latency must still be in time.
    const isLevel = latencyMs <= Math.min(LEVEL * Math.max(...this.#unloadedMs), CALLBACK_MS / 2)
    const step = Math.min(Math.floor((waiting * meanMs) / TARGET_WAIT_MS) - running, running, room)
    this.#round = { count: 0, totalMs: 0, size: running }
    if (!isLevel) this.growth = Math.max(0, this.growth - Math.ceil(running / 2))
    else if (step > 0 && nowMs - this.#rejectedAtMs > RECENT_MS) {
      this.growth = Math.min(extra + step, MAX_GROWTH)
      this.#round = { count: 0, totalMs: 0, size: running + step, grownAtMs: nowMs }
    }
  }
}
