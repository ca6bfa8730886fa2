/** A pending timer; `cancel` may be called at any time, also after it fired. */
export interface Timer {
  cancel(): void
}

/**
 * Time for the server. Each part that waits or reads the time is handed a clock, so that tests own time.
 */
export interface Clock {
  /** Wall clock: milliseconds since 1970. It may jump in both directions. */
  wallMs(): number
  /** Milliseconds, with fractions, of a clock that never goes back. */
  monotonicMs(): number
  /**
   * Calls `callback` once, when {@link monotonicMs} has advanced by at least `delayMs` (any size). Does not keep the process alive.
   * Check a wall-clock deadline again in the callback.
   */
  after(delayMs: number, callback: () => void): Timer
  /** Calls `callback` every `periodMs`, never early, and also after a call that throws. Does not keep the process alive. */
  every(periodMs: number, callback: () => void): Timer
}

/** The longest delay that Node's timers take: 2^31 - 1 ms, about 24.8 days; longer ones fire at once. */
const LONGEST_TIMEOUT_MS = 2_147_483_647

const { hrtime } = process

/** The origin of monotonic time, at least a second before this module was loaded: 0 stands for "never" in many places. */
const ORIGIN_SECONDS = hrtime()[0] - 1

function toMonotonicMs(time: readonly [number, number]): number {
  return (time[0] - ORIGIN_SECONDS) * 1e3 + time[1] * 1e-6
}

/** Monotonic time for timers. Looks up `hrtime` at each call, so that fake timers in an application's tests replace it with `setTimeout`. */
function timerNowMs(): number {
  return toMonotonicMs(process.hrtime())
}

/** Node.js counts timers in whole milliseconds, so they can fire up to one early. This waits again for the rest. */
function after(delayMs: number, callback: () => void): Timer {
  const dueMs = timerNowMs() + delayMs
  let handle: NodeJS.Timeout
  const wait = (leftMs: number): void => {
    handle = setTimeout(check, leftMs > 0 ? Math.min(Math.ceil(leftMs), LONGEST_TIMEOUT_MS) : 0)
    handle.unref()
  }
  const check = (): void => {
    const leftMs = dueMs - timerNowMs()
    if (leftMs > 0) wait(leftMs)
    else callback()
  }
  wait(delayMs)
  return { cancel: () => clearTimeout(handle) }
}

function every(periodMs: number, callback: () => void): Timer {
  const run = (): void => {
    // First, because the callback may throw or cancel.
    timer = after(periodMs, run)
    callback()
  }
  let timer = after(periodMs, run)
  return { cancel: () => timer.cancel() }
}

/** The clock of the machine. */
export const systemClock: Clock = {
  wallMs: () => Date.now(),
  // Read once for each command. `performance.now()` checks its receiver and boxes its result at every call.
  monotonicMs: () => toMonotonicMs(hrtime()),
  after,
  every,
}

/** Calls back once everything that is readable in this turn of the event loop has been handled. @returns The runtime's record of it. */
export function atEndOfTurn(callback: () => void): object {
  return setImmediate(callback)
}

/** Keeps the process alive until cancelled, which neither signal handlers nor the timers of a {@link Clock} do. */
export function keepProcessAlive(): Timer {
  const handle = setInterval(() => {}, LONGEST_TIMEOUT_MS)
  return { cancel: () => clearInterval(handle) }
}

/** Waits for so many milliseconds, and keeps the process alive, which the timers of a {@link Clock} do not. */
export function sleep(ms: number): Promise<void> {
  return new Promise((resolve) => void setTimeout(resolve, ms))
}
