import { byteString } from '../../../shared/base/bytes.ts'
import type { Outgoing } from './message.ts'

/** Most outages are over before this many attempts. */
const FAILURES_BEFORE_CHECKS = 4
/** Once a check has passed, those of further bad messages would only make the hook look down. */
const FAILURES_BEFORE_MORE_CHECKS = 12
const MAX_CHECKS = 16

/**
 * Chooses the messages to send with XCHECK after the first one in the outbox has failed. If the hook passes one, the server can end the
 * first. If they fail too, it knows that the hook is down.
 *
 * @returns A generator that takes true after a check that the server skipped, as for a channel without that hook.
 */
export function* checksAfter(
  messages: ReadonlySet<Outgoing>,
  failures: number,
): Generator<Outgoing, undefined, boolean> {
  const waiting = [...messages].slice(1)
  const hasPassed = waiting.some(({ isChecked }) => isChecked)
  if (failures < (hasPassed ? FAILURES_BEFORE_MORE_CHECKS : FAILURES_BEFORE_CHECKS)) return
  // The lowest set bit: mostly one call to a hook that is down, but sometimes enough to get past several bad messages.
  let calls = Math.min(failures & -failures, MAX_CHECKS)
  const skipped = new Set<string>()
  for (const message of waiting) {
    if (calls === 0 || skipped.size === MAX_CHECKS) return
    const channel = byteString(message.channel)
    if (!messages.has(message) || message.isChecked || skipped.has(channel)) continue
    if (yield message) skipped.add(channel)
    else calls--
  }
}
