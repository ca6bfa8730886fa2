import type { Clock } from '../../../foundation/base/clock.ts'
import type { Subscriber } from '../../../core/pubsub/subscriber.ts'
import type { Gap, Interruption } from '../broker.ts'
import type { Source } from './source.ts'

/** Sources that went out together, from that moment until the last of them is in force again. */
interface OpenGap {
  readonly cause: string
  /** Monotonic milliseconds: the wall clock may be set during a gap. */
  readonly lastProofMs: number
  readonly missing: Set<Source>
  readonly holders: Iterable<Subscriber>
  readonly name: string | undefined
}

/** The gaps of a gateway: which are open, and how many there have been. */
export class Gaps {
  readonly #clock: Clock
  readonly #open = new Set<OpenGap>()
  readonly #counts = new Map<string, number>()
  readonly #listeners: ((gap: Gap) => void)[] = []
  #seconds = 0

  constructor(clock: Clock) {
    this.#clock = clock
  }

  /** Gaps so far, by cause. */
  get counts(): ReadonlyMap<string, number> {
    return this.#counts
  }

  /** Their length in seconds, together. */
  get seconds(): number {
    return this.#seconds
  }

  get open(): Iterable<Interruption> {
    return this.#open
  }

  /** Sources that are to come back. */
  get missing(): number {
    let count = 0
    for (const { missing } of this.#open) count += missing.size
    return count
  }

  /** The start of the oldest gap that has not been reported yet, in monotonic milliseconds; `Infinity` without one. */
  get oldestProofMs(): number {
    let oldestMs = Infinity
    for (const { lastProofMs } of this.#open) oldestMs = Math.min(oldestMs, lastProofMs)
    return oldestMs
  }

  onGap(listener: (gap: Gap) => void): void {
    this.#listeners.push(listener)
  }

  /**
   * A gap begins: messages of these sources may be lost from now on.
   *
   * @param lastProofMs Nothing that was published before was lost; monotonic milliseconds.
   * @param name See {@link Gap.name}.
   */
  begin(
    cause: string,
    lastProofMs: number,
    sources: readonly Source[],
    holders: Iterable<Subscriber>,
    name: string | undefined,
  ): void {
    if (sources.length === 0) return
    this.#count(cause)
    this.#open.add({ cause, lastProofMs, missing: new Set(sources), holders, name })
  }

  /** A source is in force again, or nobody needs it any more, or the upstream refuses it. */
  settled(source: Source): void {
    for (const gap of this.#open) {
      if (!gap.missing.delete(source) || gap.missing.size > 0) continue
      this.#open.delete(gap)
      this.#announce(gap)
    }
  }

  /** Reports a gap that ends now, during which all sources stayed subscribed. */
  report(cause: string, lastProofMs: number, holders: Iterable<Subscriber>): void {
    this.#count(cause)
    this.#announce({ lastProofMs, holders, name: undefined })
  }

  #count(cause: string): void {
    this.#counts.set(cause, (this.#counts.get(cause) ?? 0) + 1)
  }

  #announce({ lastProofMs, holders, name }: Omit<OpenGap, 'cause' | 'missing'>): void {
    const toMs = this.#clock.wallMs()
    const fromMs = toMs - (this.#clock.monotonicMs() - lastProofMs)
    this.#seconds += Math.max(toMs - fromMs, 0) / 1_000
    const told = { fromMs: Math.floor(fromMs), toMs: Math.ceil(toMs), holders, name }
    for (const listener of this.#listeners) listener(told)
  }
}
