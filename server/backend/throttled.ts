import { monotonicMs } from '../../shared/base/clock.ts'
import type { Warn } from './channels/decide.ts'

/** Pages repeat a request that failed, so each problem is logged at most this often. */
const REPEAT_MS = 60_000

/** Drops a warning whose text has been logged recently. */
export function throttled(warn: Warn): Warn {
  const lastMs = new Map<string, number>()
  return (text, detail) => {
    if (monotonicMs() - (lastMs.get(text) ?? -Infinity) < REPEAT_MS) return
    lastMs.set(text, monotonicMs())
    warn(text, detail)
  }
}
