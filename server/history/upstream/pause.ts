import { scriptOf } from '../../fleet/upstream/script.ts'
import { isWorking, type Member } from './members.ts'

/** A recorder that is this far behind while the head stands still cannot write. */
const STUCK_MS = 1_000
/** One check could fall between the upstream's return and the recorders' first heartbeat. */
const BLOCKED_CHECKS = 2

/**
 * Returns 0 if the upstream rejects writes, which the recorders learn only from the next message. It changes nothing. Without a shebang, the
 * script itself is not rejected.
 */
export const CAN_WRITE = scriptOf(`
return type(redis.pcall('ZADD', KEYS[1] .. ':probe', 'XX', 0, '')) == 'number' and 1 or 0
`)

/** How long all working recorders have been unable to write, by their own reports. 0 if one can. */
export function stuckMs(recorders: readonly Member[]): number {
  const working = recorders.filter(isWorking)
  const isStuck = working.every(({ lagMs, problem }) => problem !== undefined || lagMs >= STUCK_MS)
  if (!isStuck) return 0
  return Math.max(0, ...working.map(({ lagMs, rejectedMs = 0 }) => Math.max(lagMs, rejectedMs)))
}

/**
 * Detects that the upstream is reachable, and so accepts publishes, while nothing is recorded. A gateway that is merely disconnected does not
 * pause: the others may be recording, and its followers catch up when it returns.
 */
export class Pause {
  isPaused = false
  #hasAnswer = false
  #blockedChecks = 0

  /** Notes the reply to a check-in. */
  answered(isRecorded: boolean): void {
    this.#hasAnswer = true
    if (!isRecorded) return
    this.isPaused = false
    this.#blockedChecks = 0
  }

  /** Called once a second. @returns True if a pause begins. */
  check(isRecorded: boolean, isRejected: boolean): boolean {
    const isBlocked = !isRecorded && (this.#hasAnswer || isRejected)
    this.#hasAnswer = false
    this.#blockedChecks = isBlocked ? this.#blockedChecks + 1 : 0
    if (this.isPaused || this.#blockedChecks < BLOCKED_CHECKS) return false
    this.isPaused = true
    return true
  }
}
