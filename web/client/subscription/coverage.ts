// A load that has succeeded *covers* whatever happened before its start. Data counts as current only while everything is covered in
// time, so the bound holds whatever delays a load, and for changes that no message reports.

/** The time for which a change may be uncovered while the status stays `live`. */
const GRACE_MS = 5000

/** A message can wait for a load, the rest after it, and the next load. With loads this quick, that stays well within the grace. */
const QUICK_MS = GRACE_MS / 4

/** Decides whether the data of one kind of load is behind. Times are by `elapsedMs`. */
export class Coverage {
  /** When the data is too old, whatever messages have said. */
  expiresMs = Infinity
  /** How often changes may have been missed: in all, before the running load, and before the last successful one. */
  #losses = 0
  #lossesAtStart = 0
  #coveredLosses = 0
  /** The oldest change that is not covered, the oldest since the running load began, and the newest. */
  #oldestMs = Infinity
  #nextOldestMs = Infinity
  #newestMs = -Infinity
  /** The grace has run out. It stays set while a slow list is busy, whose status would flicker otherwise. */
  #isLate = false

  /** Changes may have been missed, so the data is behind at once. */
  lose(): void {
    this.#losses++
  }

  /** @returns True if it is the only change that waits, and so sets the deadline. */
  change(nowMs: number): boolean {
    const isFirst = this.#oldestMs === Infinity
    this.#oldestMs = Math.min(this.#oldestMs, nowMs)
    this.#nextOldestMs = Math.min(this.#nextOldestMs, nowMs)
    this.#newestMs = nowMs
    return isFirst
  }

  /** A load begins, and has the grace to succeed. @param coversLosses False if it may miss further changes unnoticed. */
  begin(nowMs: number, coversLosses: boolean): void {
    this.#lossesAtStart = coversLosses ? this.#losses : this.#coveredLosses
    this.#oldestMs = Math.min(this.#oldestMs, nowMs)
    this.#nextOldestMs = Infinity
  }

  /** The load has succeeded. @param isHidden The next one is then far away. */
  succeed(tookMs: number, isHidden: boolean): void {
    this.#coveredLosses = this.#lossesAtStart
    this.#oldestMs = this.#nextOldestMs
    if (tookMs <= QUICK_MS && !(isHidden && this.#oldestMs < Infinity)) this.#isLate = false
  }

  /** @param isHidden No load runs for the age, so that has no grace. */
  isBehind(nowMs: number, isHidden: boolean): boolean {
    const isExpired = nowMs >= this.expiresMs
    if (nowMs >= this.#deadlineMs || (isExpired && isHidden)) this.#isLate = true
    else if (!isExpired && this.#oldestMs === Infinity && nowMs >= this.#quietMs)
      this.#isLate = false
    return this.#isLate || this.#coveredLosses < this.#losses
  }

  /** The times at which {@link isBehind} can change without an event. */
  get turnsMs(): number[] {
    return [this.expiresMs, this.#deadlineMs, this.#isLate ? this.#quietMs : Infinity]
  }

  get #deadlineMs(): number {
    return Math.min(this.#oldestMs, this.expiresMs) + GRACE_MS
  }

  get #quietMs(): number {
    return this.#newestMs + GRACE_MS
  }
}
