import { atEndOfTurn, type Clock } from './clock.ts'

/** Longest time that a long piece of work takes of one turn of the event loop, in ms. */
const SLICE_MS = 8

/**
 * Divides a long piece of work among turns of the event loop, so that clients, heartbeats and the lease get theirs meanwhile:
 * `if (slices.isOver) await slices.next()`.
 */
export class Slices {
  readonly #clock: Pick<Clock, 'monotonicMs'>
  #startMs: number

  constructor(clock: Pick<Clock, 'monotonicMs'>) {
    this.#clock = clock
    this.#startMs = clock.monotonicMs()
  }

  /** The work has had its time of this turn. */
  get isOver(): boolean {
    return this.#clock.monotonicMs() - this.#startMs >= SLICE_MS
  }

  /** Settles in the next turn, with a new slice. */
  async next(): Promise<void> {
    await new Promise<void>(atEndOfTurn)
    this.#startMs = this.#clock.monotonicMs()
  }
}

/** Longest time that a {@link Sweep} takes of one turn, in ms: several may be under way. */
const SWEEP_SLICE_MS = 2

/** Items between two readings of the clock. */
const ITEMS_PER_LOOK = 32

/** A visit of many clients, divided among turns of the event loop. Few are visited within the call. */
export class Sweep {
  readonly #clock: Pick<Clock, 'monotonicMs'>
  #isUnderWay = false

  constructor(clock: Pick<Clock, 'monotonicMs'>) {
    this.#clock = clock
  }

  get isUnderWay(): boolean {
    return this.#isUnderWay
  }

  /**
   * Begins a visit, unless the last one is still under way.
   *
   * @param items May change meanwhile, as a map or a set may.
   * @param visit Is told when its slice began, in monotonic milliseconds.
   */
  run<T>(items: Iterable<T>, visit: (item: T, nowMs: number) => void, done?: () => void): void {
    if (this.#isUnderWay) return
    this.#isUnderWay = true
    const iterator = items[Symbol.iterator]()
    const slice = (): void => {
      const startMs = this.#clock.monotonicMs()
      for (let count = 1; ; count++) {
        const next = iterator.next()
        if (next.done === true) break
        visit(next.value, startMs)
        if (count % ITEMS_PER_LOOK === 0 && this.#clock.monotonicMs() - startMs > SWEEP_SLICE_MS) {
          atEndOfTurn(slice)
          return
        }
      }
      this.#isUnderWay = false
      done?.()
    }
    slice()
  }
}
