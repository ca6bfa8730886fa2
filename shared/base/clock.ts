/** A longer timer would fire at once. */
const LONGEST_TIMER_MS = 2 ** 31 - 1

/** A pending timer. */
export interface Timer {
  cancel(): void
}

/** The Unix time. On workerd, it advances only with I/O. */
export function wallMs(): number {
  return Date.now()
}

/** A time that never goes back. */
export function monotonicMs(): number {
  return performance.now()
}

/** Calls back once after a delay, and keeps the process alive until then. */
export function after(ms: number, callback: () => void): Timer {
  const timer = setTimeout(callback, Math.min(Math.max(Math.ceil(ms), 0), LONGEST_TIMER_MS))
  return { cancel: () => clearTimeout(timer) }
}

/** Waits, and keeps the process alive. An abort ends the wait without an error. */
export function sleep(ms: number, signal?: AbortSignal): Promise<void> {
  return new Promise((resolve) => {
    if (signal?.aborted) return resolve()
    const end = (): void => {
      timer.cancel()
      signal?.removeEventListener('abort', end)
      resolve()
    }
    const timer = after(ms, end)
    signal?.addEventListener('abort', end)
  })
}
