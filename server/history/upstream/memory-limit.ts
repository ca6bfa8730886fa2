import type { MemoryBudget } from '../../upstream/memory-budget.ts'
import type { Policy } from './policy.ts'

/**
 * The limit that a recorder applies. A history that exceeds a lowered limit keeps its size, until it has shrunk by itself or the upstream
 * is nearly full. Meanwhile a write evicts only as much as it adds.
 */
export class MemoryLimit {
  readonly #budget: MemoryBudget
  readonly #policy: () => Policy
  /** As of the last check-in. */
  #lowered: number | undefined
  /** The size that the history had when the limit was lowered, or 0. */
  #heldBytes = 0

  constructor(budget: MemoryBudget, policy: () => Policy) {
    this.#budget = budget
    this.#policy = policy
  }

  /** The limits as the scripts take them. */
  get scriptLimits(): readonly string[] {
    const policy = this.#policy()
    const lowered = this.#budget.historyBytes(policy.maxMemory)
    // A new limit waits for the check-in that shows the history's size.
    if (lowered !== this.#lowered) return policy.limits
    return policy.limitsWithin(this.#heldBytes || lowered, this.#heldBytes > 0)
  }

  /** Takes the result of a check-in. */
  note(storedBytes: number, hasEvicted: boolean): void {
    const { maxMemory } = this.#policy()
    const lowered = this.#budget.historyBytes(maxMemory)
    if (lowered !== this.#lowered) this.#heldBytes = Math.min(storedBytes, maxMemory)
    this.#lowered = lowered
    if (Math.min(storedBytes, this.#heldBytes) <= lowered || this.#budget.isNearlyFull)
      this.#heldBytes = 0
    if (hasEvicted && lowered < maxMemory) this.#budget.noteEviction('history-max-memory')
  }
}
