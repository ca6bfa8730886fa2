import type { Ledger } from './ledger.ts'
import type { Journal } from '../journal.ts'
import type { SharedPart } from '../part.ts'
import { splitKey } from '../register.ts'

/** Registers that each round checks for having ended, at least. */
const SWEPT_REGISTERS = 200

/** A pass over all registers takes at most this many rounds. At a fixed pace, it would never end once they are added faster. */
const PASS_ROUNDS = 300

/** Keys of one command to the upstream. */
const BATCH_KEYS = 500

/** A joining gateway delays no more keys than this, in case it never finishes. */
const MAX_DELAYED_KEYS = 100_000

/** In a shared upstream, a lift is remembered for 30 days. A gateway whose disk is older brings the revocation back, which opens nothing. */
const DELETION_MS = 30 * 86_400_000

/** Lower versions are counters in data stored by an early release, and say nothing about a deletion's age. */
const FIRST_TIME_MS = 1e12

interface ForgettingHost {
  readonly journal: Pick<Journal, 'forgetDeletion'>
  /** By the upstream's clock. */
  readonly nowMs: () => number
  /** Otherwise lifts are kept for good, so that a disk of any age can return. */
  readonly forgetsLifts: boolean
  readonly ledger: Ledger
  readonly parts: ReadonlyMap<string, SharedPart>
  /** The uuids of this gateway's entries that may not have come back from the log. */
  readonly unsettled: () => ReadonlySet<string>
  readonly isCurrent: () => boolean
  /** This gateway has the lowest number. */
  readonly isFirst: () => boolean
  readonly hasJoiningPeer: () => boolean
  readonly forget: (keys: readonly string[]) => Promise<void>
}

/** Removes the registers that their owner has dropped, here and at the upstream. Unlike a deletion, this leaves no tombstone. */
export class Forgetting {
  readonly #host: ForgettingHost
  readonly #found = new Set<string>()
  /** One of the entries in `after` may hold a register's replacement, which has to reach the upstream first. */
  #due: { readonly keys: string[]; readonly after: readonly string[] } = { keys: [], after: [] }
  #isRunning = false

  constructor(host: ForgettingHost) {
    this.#host = host
  }

  /** Call at each heartbeat. */
  async run(): Promise<void> {
    const { ledger, parts, unsettled, isFirst, hasJoiningPeer } = this.#host
    for (const part of parts.values()) {
      for (const key of part.takeDropped?.() ?? []) this.#found.add(key)
    }
    for (const key of ledger.sweep(Math.max(SWEPT_REGISTERS, ledger.size / PASS_ROUNDS))) {
      if (this.#found.has(key) || !this.#isDropped(key)) continue
      // When a value ends depends on the configuration, so only one gateway decides that for the upstream.
      if (isFirst()) this.#found.add(key)
      else this.#forgetHere(key)
    }
    // A gateway that reads the state starts over if it shrinks meanwhile.
    if (this.#isRunning || (hasJoiningPeer() && this.#found.size < MAX_DELAYED_KEYS)) return
    this.#isRunning = true
    try {
      await this.#forgetDue()
      if (this.#due.keys.length > 0) return
      this.#due = { keys: [...this.#found], after: [...unsettled()] }
      this.#found.clear()
      await this.#forgetDue()
    } finally {
      this.#isRunning = false
    }
  }

  async #forgetDue(): Promise<void> {
    const { unsettled, isCurrent, forget } = this.#host
    const { keys, after } = this.#due
    const waiting = unsettled()
    if (after.some((uuid) => waiting.has(uuid))) return
    while (keys.length > 0 && isCurrent()) {
      const batch = keys.splice(-BATCH_KEYS).filter((key) => this.#isDropped(key))
      for (const key of batch) this.#forgetHere(key)
      if (batch.length > 0) await forget(batch)
    }
  }

  #forgetHere(key: string): void {
    this.#host.ledger.forget(key)
    this.#host.journal.forgetDeletion?.(key)
  }

  #isDropped(key: string): boolean {
    const { ledger, parts, nowMs, forgetsLifts } = this.#host
    const [prefix, name] = splitKey(key)
    const part = parts.get(prefix)
    if (part?.forgets !== true || part.valueOf(name) !== undefined) return false
    if (ledger.hasValue(key)) return true
    const deletedMs = ledger.stampOf(key)?.version ?? 0
    return forgetsLifts && deletedMs >= FIRST_TIME_MS && deletedMs < nowMs() - DELETION_MS
  }
}
