// When a page's loads may run, so that many pages do not overload the application's database. Times are by `elapsedMs`.

import { narrowJitter } from '../../../shared/base/backoff.ts'

/** The default of `maxAgeMs` in a page. */
export const MAX_AGE_MS = 60_000

/** The least time between the starts of two loads that messages cause. */
const INTERVAL_MS = 1000
const HIDDEN_INTERVAL_MS = 30_000

/** A hidden page loads within 10 s of a message, although browsers delay its timers by up to a second. */
const HIDDEN_SPREAD_MS = 9000

/** Twice the first and the longest wait before a repeat. */
const FIRST_CEILING_MS = 2000
const LAST_CEILING_MS = 60_000

export class Pace {
  readonly #random: () => number
  #restedMs = 0
  #hiddenRestedMs = 0
  /** The time that a hidden page has drawn for the load that is due. */
  #hiddenStartMs: number | undefined
  /** This page's place in each period of `maxAgeMs`, from 0 to 1. */
  #phase: number | undefined

  constructor(random: () => number) {
    this.#random = random
  }

  /** When the load that is due may start. */
  startMs(nowMs: number, isHidden: boolean): number {
    if (!isHidden) return this.#restedMs
    this.#hiddenStartMs ??= nowMs + this.#random() * HIDDEN_SPREAD_MS
    return Math.max(this.#hiddenStartMs, this.#hiddenRestedMs, this.#restedMs)
  }

  began(startMs: number, isHidden: boolean): void {
    this.#hiddenStartMs = undefined
    if (isHidden) this.#hiddenRestedMs = startMs + HIDDEN_INTERVAL_MS
  }

  /** A slow query gets as much rest as it has taken. */
  ended(startMs: number, tookMs: number): void {
    this.#restedMs = startMs + Math.max(INTERVAL_MS, 2 * tookMs)
  }

  /** @param repeats 0 before the first repeat. */
  repeatDelayMs(repeats: number): number {
    return narrowJitter(Math.min(FIRST_CEILING_MS * 2 ** repeats, LAST_CEILING_MS), this.#random)
  }

  /**
   * When the data of a load expires: after half of `maxAgeMs` or more, and from the second time on at this page's own place in the period.
   * Pages that loaded together are then spread evenly, which a random wait each time would take many periods to do.
   */
  expiresMs(startMs: number, maxAgeMs: number): number {
    if (maxAgeMs === Infinity) return Infinity
    this.#phase ??= this.#random()
    const waitMs = maxAgeMs - ((startMs + this.#phase * maxAgeMs) % maxAgeMs)
    return Math.ceil(startMs + (waitMs < maxAgeMs / 2 ? (waitMs + maxAgeMs) / 2 : waitMs))
  }
}
