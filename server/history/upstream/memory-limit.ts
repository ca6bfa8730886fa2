import type { DataLine } from '../../fleet/upstream/data-line.ts'
import type { Policy } from './policy.ts'

/** Eviction leaves a full history a little below its limit, which must not lower the next limit. */
const FULL = 0.95

/**
 * The limit that a recorder applies. A history that may not grow keeps its size, until it has shrunk by itself or the upstream is nearly
 * full. Meanwhile a write evicts only as much as it adds.
 */
export class MemoryLimit {
  readonly #line: Pick<DataLine, 'budget' | 'readMemory'>
  readonly #policy: () => Policy
  /** Infinity before the first check-in. */
  #limitBytes = Infinity
  /** As of the last check-in. */
  #storedBytes = 0
  /** The upstream's memory has been read since the last check-in. */
  #isRead = false

  constructor(line: Pick<DataLine, 'budget' | 'readMemory'>, policy: () => Policy) {
    this.#line = line
    this.#policy = policy
  }

  /** The limits as the scripts take them. */
  get scriptLimits(): readonly string[] {
    const policy = this.#policy()
    const bytes = Math.min(this.#limitBytes, policy.maxMemory)
    return policy.limitsWithin(bytes, bytes !== this.#line.budget.historyBytes(policy.maxMemory))
  }

  /** Takes the result of a check-in. */
  note(storedBytes: number, hasEvicted: boolean): void {
    const { budget } = this.#line
    const { maxMemory } = this.#policy()
    if (hasEvicted && this.#limitBytes < maxMemory)
      budget.noteEviction('history-max-memory', this.#limitBytes)
    this.#storedBytes = storedBytes
    this.#isRead = false
    // The application may need the room sooner than the next regular poll.
    const isLarge = storedBytes > budget.smallHistoryBytes(maxMemory)
    if (!isLarge || this.#limitBytes === Infinity) this.#update(storedBytes)
    if (isLarge) void this.#read()
  }

  /** The application may have taken the room while the history was idle. */
  noteWrite(): void {
    if (this.#line.budget.smallHistoryBytes(this.#policy().maxMemory) < Infinity) void this.#read()
  }

  async #read(): Promise<void> {
    if (this.#isRead) return
    this.#isRead = true
    const storedBytes = this.#storedBytes
    await this.#line.readMemory()
    this.#update(storedBytes)
  }

  #update(storedBytes: number): void {
    const heldBytes = storedBytes >= this.#limitBytes * FULL ? this.#limitBytes : storedBytes
    const { maxMemory } = this.#policy()
    this.#limitBytes = this.#line.budget.historyLimit(maxMemory, storedBytes, heldBytes)
  }
}
