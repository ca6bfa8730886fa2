/** A longer timer would fire at once. */
const LONGEST_TIMER_MS = 2 ** 31 - 1

/** The Unix time. On workerd, it advances only with I/O. */
export function wallMs(): number {
  return Date.now()
}

/** A time that never goes back. */
export function monotonicMs(): number {
  return performance.now()
}

/** Waits, and keeps the process alive. An abort ends the wait without an error. */
export function sleep(ms: number, signal: AbortSignal | undefined): Promise<void> {
  return new Promise((resolve) => {
    if (signal?.aborted) return resolve()
    const end = (): void => {
      clearTimeout(timer)
      signal?.removeEventListener('abort', end)
      resolve()
    }
    const timer = setTimeout(end, Math.min(Math.max(Math.ceil(ms), 0), LONGEST_TIMER_MS))
    signal?.addEventListener('abort', end)
  })
}
