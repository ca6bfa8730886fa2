import type { FailureKind } from './failure.ts'

/** The final reply for a message that a hook cannot process. */
export const UNPROCESSABLE = 'REJECTED the message could not be processed'

/** One call of a hook. Times are monotonic milliseconds. */
export interface HookCall {
  readonly user: string
  /** Identifies the user, channel and payload. Not called while nothing fails. */
  readonly key: () => string
  /** With an id, its sender can use XCHECK to show that other messages fail too. */
  readonly hasId: boolean
  readonly startMs: number
}

/** A message whose last call failed. */
interface Suspect {
  readonly user: string
  readonly firstMs: number
  lastMs: number
  kind: FailureKind
  /** Failures while the hook seemed up, minus those while it seemed down. */
  strikes: number
  /** The strikes after which another message passed. They stay, or frequent outages would hide a bad message. */
  confirmed: number
  /** When another message first passed after its failure. */
  overtakenMs: number
  /** Messages that do not need this hook wait behind it. */
  isBlocking: boolean
}

const STRIKES = 5
/** While retries of other messages succeed, a run of failures may be bad luck. */
const STRIKES_IF_FLAKY = 10

/** A message may fail for at least this long while others pass. */
const OVERTAKEN_MS = 2_000

/** Without others, an error may be a database's restart, which the message outlasts unless it is blocking or hits a bug. */
const ALONE_MS = 45_000
const ALONE_SHORT_MS = 6_000

/** A message that passes shows for this long that the hook is up. */
const PROOF_MS = 5_000

/** Longer than a client's wait between two attempts. */
const MEMORY_MS = 30_000
const MAX_SUSPECTS = 1_024

/** Tells a message that fails from a hook that is down, by what happens to other messages. */
export class HookHealth {
  /** By key, in the order of their last failure. */
  readonly #suspects = new Map<string, Suspect>()
  /** Suspects that no recent pass accounts for, and since when. Two of them mean an outage. */
  readonly #open = new Map<Suspect, number>()
  #passMs = -Infinity
  #outageMs = -Infinity
  #recoveryMs = -Infinity

  /** Reports whether a call for another message would help to decide about one of this user's. */
  isInDoubt(user: string, nowMs: number): boolean {
    this.#expire(nowMs)
    return [...this.#suspects.values()].some((one) => one.user === user && one.kind !== 'outage')
  }

  /** Notes that a user's message which does not need this hook waits behind those that fail here. */
  noteBlocked(user: string): void {
    for (const suspect of this.#suspects.values()) suspect.isBlocking ||= suspect.user === user
  }

  /** @param hasPassed A rejection proves nothing, since it usually needs no database. */
  answered({ key, startMs }: HookCall, hasPassed: boolean, nowMs: number): void {
    this.#expire(nowMs)
    if (this.#suspects.size > 0 && this.#forget(key())) this.#recoveryMs = nowMs
    if (!hasPassed) return
    this.#passMs = nowMs
    // A hook that is shutting down still answers the calls that it had.
    if (startMs >= this.#outageMs) this.#outageMs = -Infinity
    for (const [suspect, sinceMs] of this.#open) {
      if (sinceMs > startMs) break
      this.#open.delete(suspect)
      suspect.overtakenMs = Math.min(suspect.overtakenMs, nowMs)
    }
  }

  /** @returns True if the message is the cause, so that it should not be retried. */
  failed(call: HookCall, kind: FailureKind, nowMs: number): boolean {
    this.#expire(nowMs)
    const key = call.key()
    const isFinal = kind === 'message' || this.#strike(this.#note(key, call, kind, nowMs), call)
    if (isFinal) this.#forget(key)
    return isFinal
  }

  #note(key: string, { user, startMs }: HookCall, kind: FailureKind, nowMs: number): Suspect {
    const known = this.#suspects.get(key)
    if (known && known.lastMs < this.#passMs) known.confirmed = known.strikes
    const first = {
      user,
      firstMs: nowMs,
      strikes: 0,
      confirmed: 0,
      overtakenMs: Infinity,
      isBlocking: false,
    }
    const suspect = Object.assign(known ?? first, { kind, lastMs: nowMs })
    this.#suspects.delete(key)
    this.#suspects.set(key, suspect)
    if (kind === 'outage') this.#outageMs = nowMs
    if (!known || (startMs > this.#passMs + PROOF_MS && !this.#open.has(suspect))) {
      this.#open.set(suspect, nowMs)
    }
    return suspect
  }

  /** @returns True if it was the last strike. */
  #strike(suspect: Suspect, { hasId, startMs }: HookCall): boolean {
    const { kind, firstMs, lastMs } = suspect
    const othersFail = this.#open.size > Number(this.#open.has(suspect))
    const isDown = othersFail || lastMs < this.#outageMs + MEMORY_MS
    suspect.strikes = Math.max(suspect.confirmed, suspect.strikes + (isDown ? -1 : 1))
    const isFlaky = lastMs < this.#recoveryMs + MEMORY_MS
    if (isDown || suspect.strikes < (isFlaky ? STRIKES_IF_FLAKY : STRIKES)) return false
    if (suspect.overtakenMs <= startMs) return lastMs >= firstMs + OVERTAKEN_MS
    if (!hasId || kind === 'silence') return false
    return lastMs >= firstMs + (kind === 'bug' || suspect.isBlocking ? ALONE_SHORT_MS : ALONE_MS)
  }

  #expire(nowMs: number): void {
    for (const [key, { lastMs }] of this.#suspects) {
      if (nowMs < lastMs + MEMORY_MS && this.#suspects.size < MAX_SUSPECTS) return
      this.#forget(key)
    }
  }

  #forget(key: string): boolean {
    const suspect = this.#suspects.get(key)
    if (suspect) this.#open.delete(suspect)
    return this.#suspects.delete(key)
  }
}
