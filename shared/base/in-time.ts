import type { Timer } from './clock.ts'

/**
 * Waits for a result until a signal aborts or a timer fires. The work itself goes on.
 *
 * @param startTimer Starts the time limit, if there is one, and rejects the wait at its end.
 * @throws The signal's reason, the timer's error, or what the work rejects with.
 */
export function inTime<Result>(
  work: Promise<Result>,
  signal: AbortSignal | undefined,
  startTimer?: (reject: (error: Error) => void) => Timer | undefined,
): Promise<Result> {
  let abort: () => void
  let timer: Timer | undefined
  return new Promise<Result>((resolve, reject) => {
    abort = () => reject(signal?.reason as Error)
    signal?.addEventListener('abort', abort)
    timer = startTimer?.(reject)
    work.then(resolve, reject)
  }).finally(() => {
    timer?.cancel()
    signal?.removeEventListener('abort', abort)
  })
}
