import type { DataLine } from '../../upstream/data-line.ts'
import type { Policy } from './policy.ts'

/**
 * The limit that a recorder applies. A history that exceeds a lowered limit keeps its size, until it has shrunk by itself or the upstream
 * is nearly full. Meanwhile a write evicts only as much as it adds.
 */
export class MemoryLimit {
  readonly #line: Pick<DataLine, 'budget' | 'readMemory'>
  readonly #policy: () => Policy
  /** As of the last check-in. */
  #lowered: number | undefined
  /** The size that the history had when the limit was lowered, or 0. */
  #heldBytes = 0

  constructor(line: Pick<DataLine, 'budget' | 'readMemory'>, policy: () => Policy) {
    this.#line = line
    this.#policy = policy
  }

  /** The limits as the scripts take them. */
  get scriptLimits(): readonly string[] {
    const policy = this.#policy()
    const lowered = this.#line.budget.historyBytes(policy.maxMemory)
    // A new limit waits for the check-in that shows the history's size.
    if (lowered !== this.#lowered) return policy.limits
    const isHeld = this.#heldBytes > 0 && !this.#line.budget.isNearlyFull
    return isHeld ? policy.limitsWithin(this.#heldBytes, true) : policy.limitsWithin(lowered)
  }

  /** Takes the result of a check-in. */
  note(storedBytes: number, hasEvicted: boolean): void {
    const { maxMemory } = this.#policy()
    const lowered = this.#line.budget.historyBytes(maxMemory)
    if (lowered !== this.#lowered) this.#heldBytes = Math.min(storedBytes, maxMemory)
    this.#lowered = lowered
    if (Math.min(storedBytes, this.#heldBytes) <= lowered || this.#line.budget.isNearlyFull)
      this.#heldBytes = 0
    // The application may need the room sooner than the next regular poll.
    if (this.#heldBytes > 0) void this.#line.readMemory()
    if (hasEvicted && lowered < maxMemory) this.#line.budget.noteEviction('history-max-memory')
  }
}
