import type { Clock, Timer } from '../../../foundation/base/clock.ts'
import type { Progress, Scheduler } from '../../../foundation/base/scheduler.ts'

/** Receives the stages of the end of a token. None of the calls may throw. */
export interface ExpiryListener {
  /** The token is going to expire. Called once, by default at 60 to 85 % of the life that it had left. */
  expiring(remainingMs: number): void
  /** The token has expired; the session lives on for `graceMs`. */
  expired(graceMs: number): void
  /** The grace is over. This is the last call. */
  end(): void
}

/** A session as its owner holds it. */
export interface ExpiryEntry {
  /** The time of `expiring`; undefined once that has passed. */
  readonly refreshAtMs: number | undefined
  /** Removes the session. May be called at any time, also by a listener, and twice. */
  remove(): void
}

/** The life of one token, in ms of the wall clock. */
export interface TokenLife {
  readonly expiresAtMs: number
  readonly graceMs: number
  /** The latest time for `expiring`. */
  readonly refreshByMs?: number
}

/** The longest delay of a call, and the number of slots. */
const TICK_MS = 250
const SLOTS = 4096

type Stage = 'expiring' | 'expired' | 'end'

/** A session as the wheel holds it. */
class Entry implements ExpiryEntry {
  readonly expiresAtMs: number
  readonly endsAtMs: number
  readonly listener: ExpiryListener
  readonly #wheel: ExpiryWheel
  stage: Stage | 'done' = 'expiring'
  /** Wall clock. */
  dueMs: number
  slot = 0

  constructor(wheel: ExpiryWheel, life: TokenLife, listener: ExpiryListener, dueMs: number) {
    this.#wheel = wheel
    this.expiresAtMs = life.expiresAtMs
    this.endsAtMs = life.expiresAtMs + life.graceMs
    this.listener = listener
    this.dueMs = dueMs
  }

  get refreshAtMs(): number | undefined {
    return this.stage === 'expiring' ? this.dueMs : undefined
  }

  remove(): void {
    this.#wheel.remove(this)
  }
}

/**
 * Timing wheel for the ends of all tokens. It has one timer, and none while there are no sessions.
 *
 * A session waits in slot `tick of its due time mod slots`; if it is due in a later turn of the wheel it stays there. Each
 * tick reads the wall clock, so a clock that is set forwards makes tokens expire at once, and one that is set backwards
 * makes them last. Calls are never early, and at most a quarter of a second late, unless very many are due at once: they are
 * made in slices.
 */
export class ExpiryWheel {
  readonly #clock: Clock
  readonly #slots: readonly Set<Entry>[] = Array.from({ length: SLOTS }, () => new Set<Entry>())
  readonly #scheduler: Scheduler
  #pass: Progress | undefined
  #size = 0
  #tick = 0
  #timer: Timer | undefined

  constructor(clock: Clock, scheduler: Scheduler) {
    this.#clock = clock
    this.#scheduler = scheduler
  }

  /** Sessions in the wheel. */
  get size(): number {
    return this.#size
  }

  /** @param random 0 to 1, one draw per session, so that a fleet does not refresh in the same second. */
  add(life: TokenLife, listener: ExpiryListener, random: number): ExpiryEntry {
    const nowMs = this.#clock.wallMs()
    const leftMs = Math.max(life.expiresAtMs - nowMs, 0)
    const dueMs = Math.min(
      nowMs + leftMs * (0.6 + 0.25 * random),
      life.expiresAtMs,
      life.refreshByMs ?? Infinity,
    )
    const entry = new Entry(this, life, listener, dueMs)
    if (this.#size === 0) {
      this.#tick = tickBefore(nowMs)
      this.#timer = this.#clock.every(TICK_MS, () => this.#turn())
    }
    this.#size++
    this.#place(entry)
    return entry
  }

  /** Removes all sessions and stops the timer. */
  stop(): void {
    for (const slot of this.#slots) for (const entry of slot) this.remove(entry)
  }

  /** Removes a session, see {@link ExpiryEntry.remove}. */
  remove(entry: Entry): void {
    if (entry.stage === 'done') return
    entry.stage = 'done'
    this.#slots[entry.slot]?.delete(entry)
    if (--this.#size > 0) return
    this.#timer?.cancel()
    this.#timer = undefined
  }

  #place(entry: Entry): void {
    const tick = Math.max(Math.ceil(entry.dueMs / TICK_MS), this.#tick + 1)
    entry.slot = tick % SLOTS
    this.#slots[entry.slot]?.add(entry)
  }

  #turn(): void {
    if (this.#pass?.isDone === false) return
    const nowMs = this.#clock.wallMs()
    const tick = tickBefore(nowMs)
    const from = this.#tick
    this.#tick = tick
    if (tick < from) {
      this.#replaceAll()
      return
    }
    try {
      this.#pass = this.#scheduler.forEach(
        this.#waitingIn(from, Math.min(tick - from, SLOTS)),
        (entry) => {
          if (entry.dueMs <= nowMs) this.#advance(entry)
        },
      )
    } catch (error) {
      // Otherwise the other sessions in these slots would wait for a whole revolution.
      this.#tick = from
      throw error
    }
  }

  /** The sessions in so many slots after that of a tick. */
  *#waitingIn(tick: number, slots: number): Iterable<Entry> {
    for (let visit = 1; visit <= slots; visit++) yield* this.#slots[(tick + visit) % SLOTS] ?? []
  }

  /** Places the session where it is due next even if its listener throws, or it would never end. */
  #advance(entry: Entry): void {
    this.#slots[entry.slot]?.delete(entry)
    try {
      this.#fire(entry, this.#clock.wallMs())
    } finally {
      if (entry.stage !== 'done') this.#place(entry)
    }
  }

  /** Makes all calls that are due. */
  #fire(entry: Entry, nowMs: number): void {
    const { expiresAtMs, endsAtMs, listener } = entry
    if (entry.stage === 'expiring' && entry.dueMs <= nowMs) {
      entry.stage = 'expired'
      entry.dueMs = expiresAtMs
      if (nowMs < expiresAtMs) listener.expiring(expiresAtMs - nowMs)
    }
    if (entry.stage === 'expired' && entry.dueMs <= nowMs) {
      entry.stage = 'end'
      entry.dueMs = endsAtMs
      listener.expired(Math.max(endsAtMs - nowMs, 0))
    }
    if (entry.stage === 'end' && entry.dueMs <= nowMs) {
      this.remove(entry)
      listener.end()
    }
  }

  /** Places all sessions again: the clock went back, so their slots no longer follow from their due times. */
  #replaceAll(): void {
    const entries = this.#slots.flatMap((slot) => [...slot])
    for (const slot of this.#slots) slot.clear()
    for (const entry of entries) this.#place(entry)
  }
}

function tickBefore(ms: number): number {
  return Math.floor(ms / TICK_MS)
}
