import { systemClock } from '../../base/clock.ts'
import type { Logger } from '../../base/log.ts'
import { emitWarning } from '../host/log.ts'

/** Every page retries a start that fails, so each problem is logged at most this often. */
const REPEAT_MS = 60_000

/** Logs a problem. @param cause An error, or a text. */
export type Report = (text: string, cause?: unknown) => void

/** Returns the log of one call of `embed`. It works while no server runs. */
export function reporterOf(log: Logger | undefined, hidesUserData: () => boolean): Report {
  const reportedMs = new Map<string, number>()
  return (text, cause) => {
    const nowMs = systemClock.monotonicMs()
    if (nowMs - (reportedMs.get(text) ?? -Infinity) < REPEAT_MS) return
    reportedMs.set(text, nowMs)
    const fields = hidesUserData() ? {} : { cause: cause instanceof Error ? cause.message : cause }
    if (log) log.error(fields, text)
    else emitWarning(fields, text)
  }
}
