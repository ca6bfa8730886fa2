import type { Ledger } from './ledger.ts'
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

interface ForgettingHost {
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
      else ledger.forget(key)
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
    const { ledger, unsettled, isCurrent, forget } = this.#host
    const { keys, after } = this.#due
    const waiting = unsettled()
    if (after.some((uuid) => waiting.has(uuid))) return
    while (keys.length > 0 && isCurrent()) {
      const batch = keys.splice(-BATCH_KEYS).filter((key) => this.#isDropped(key))
      for (const key of batch) ledger.forget(key)
      if (batch.length > 0) await forget(batch)
    }
  }

  /** A lift is kept for good, or a gateway with an old disk would bring the revocation back. */
  #isDropped(key: string): boolean {
    const { ledger, parts } = this.#host
    const [prefix, name] = splitKey(key)
    const part = parts.get(prefix)
    return part?.forgets === true && part.valueOf(name) === undefined && ledger.hasValue(key)
  }
}
